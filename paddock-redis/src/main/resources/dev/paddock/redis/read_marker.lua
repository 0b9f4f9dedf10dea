-- READ_MARKER: reads a marker on the primary, and optionally the end of its log.
--
-- KEYS       1 V, the marker, 2 L, its log
-- ARGV       1 number of log entries to skip, or empty to read none
-- Reply      status (DONE), now, version, timestamp, log length, TTL ms, the entries still stored
-- Invariant  Writes nothing.

-- rules.lua

local function log_range(first, count)
  local range = redis.pcall('GETRANGE', L, plain(first * LOG_ENTRY),
    plain((first + count) * LOG_ENTRY - 1))
  return failed(range) and '' or range
end

local from = number(ARGV[1]) or logged
local first, count = from % LOG_ENTRIES, logged - from
local older, newer = '', ''
if count > 0 and count <= LOG_ENTRIES then
  older = log_range(first, count)
  if first + count > LOG_ENTRIES then
    newer = log_range(0, first + count - LOG_ENTRIES)
  end
end
return marker_reply() .. ' ' .. older .. newer
