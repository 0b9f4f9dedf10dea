-- Shared by the cache and lock scripts. ScriptFiles puts this file in place of the line that names
-- it. It needs find, sub, decimal and failed.

-- Parses digits. Returns nil for anything else, including false.
local function number(text)
  if text and #text <= 16 and find(text, '^[0-9]+$') then
    return text + 0
  end
  return nil
end

-- Formats a number for a command, without leading zeros.
local function plain(n)
  local text = decimal(n, 16)
  return sub(text, find(text, '[1-9]') or 16)
end

-- Whether something has been written. Servers word their refusals in many ways, so an error is
-- passed on with a mark that tells the client whether anything has happened.
local wrote = false

local function raise(reply)
  if wrote then
    error('PARTIAL ' .. reply.err, 0)
  end
  error('UNDONE ' .. reply.err, 0)
end

local function read(...)
  local reply = redis.pcall(...)
  if failed(reply) then
    raise(reply)
  end
  return reply
end

local function write(...)
  local reply = redis.pcall(...)
  if failed(reply) then
    raise(reply)
  end
  wrote = true
  return reply
end
