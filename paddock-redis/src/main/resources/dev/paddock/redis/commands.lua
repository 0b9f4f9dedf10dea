-- These helpers parse numbers and run Redis commands for both the cache and the lock scripts. The
-- file that includes them must first define find, sub, zero_pad and is_error.

-- Parses up to 16 decimal digits. Returns nil for anything else, such as the false of a missing
-- key.
local function parse_number(text)
  if text and #text <= 16 and find(text, '^[0-9]+$') then
    return text + 0
  end
  return nil
end

-- Formats a number without leading zeros, because Redis commands reject numbers that have them.
local function to_digits(n)
  local text = zero_pad(n, 16)
  return sub(text, find(text, '[1-9]') or 16)
end

local has_written = false

-- Ends the script with the error of a failed command. The prefix tells the client whether the
-- script had already written something (PARTIAL) or has changed nothing (UNDONE).
local function raise(reply)
  if has_written then
    error('PARTIAL ' .. reply.err, 0)
  end
  error('UNDONE ' .. reply.err, 0)
end

local function read(...)
  local reply = redis.pcall(...)
  if is_error(reply) then
    raise(reply)
  end
  return reply
end

local function write(...)
  local reply = redis.pcall(...)
  if is_error(reply) then
    raise(reply)
  end
  has_written = true
  return reply
end
