-- Returns an ID that changes when the server restarts, for servers that do not let scripts call
-- INFO. The ID is a hash of a memory address in the Lua interpreter, which the operating system
-- randomizes at each start. Returns '' if the address is not suitable for that.
local function process_identity()
  -- Trust only Redis's own Lua 5.1. Other servers may create an interpreter for each call, so the
  -- address would change without a restart.
  local matched, match_end, address = string.find(tostring(math), '^table: 0x(%x+)$')
  if not address or #address ~= 12 or _VERSION ~= 'Lua 5.1' then
    return ''
  end
  -- Linux uses addresses with these prefixes when randomization is off, so they may repeat after a
  -- restart.
  if string.find(' 55555 7ffff aaaaa fffff ', string.sub(address, 1, 5), 1, true) then
    return ''
  end
  return redis.sha1hex(address)
end
