-- Identifies the server's process where scripts may not call INFO, or returns ''. The identity is a
-- hash of an address in the Lua interpreter, which the operating system randomizes at each start.
local function process()
  -- Other interpreters may be created for each call, and would have a new address every time.
  local found, last, address = string.find(tostring(math), '^table: 0x(%x+)$')
  if not address or #address ~= 12 or _VERSION ~= 'Lua 5.1' then
    return ''
  end
  -- Without randomization, Linux puts memory into these ranges.
  if string.find(' 55555 7ffff aaaaa fffff ', string.sub(address, 1, 5), 1, true) then
    return ''
  end
  return redis.sha1hex(address)
end

