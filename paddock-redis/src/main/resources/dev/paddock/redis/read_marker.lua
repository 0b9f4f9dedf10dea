-- READ_MARKER: Reads a marker on the primary, and optionally the latest logged tag invalidations.
--
-- KEYS[1]    The marker: the key that records when a tag or a cache was last invalidated.
-- KEYS[2]    The log of tag invalidations (see marker_rules.lua).
-- ARGV[1]    How many log entries to skip, counted from the first that was logged for this marker.
--            All later entries are returned. If it is empty, none are.
-- Reply      The same as in keep_marker.lua, with zeros if there is no marker. The requested log
--            entries follow as one part, which is empty if the log has overwritten any of them.
-- Invariant  The script writes nothing.

--#include common.lua
--#include marker_rules.lua

local skipped = parse_number(ARGV[1]) or log_count

local function read_log(first_slot, count)
  local entries = redis.pcall('GETRANGE', log_key, to_digits(first_slot * LOG_ENTRY_BYTES),
    to_digits((first_slot + count) * LOG_ENTRY_BYTES - 1))
  return is_error(entries) and '' or entries
end

local first_slot, count = skipped % LOG_CAPACITY, log_count - skipped
local older, newer = '', ''
if count > 0 and count <= LOG_CAPACITY then
  older = read_log(first_slot, count)
  -- The log is a ring buffer, so entries that run past its end continue at its start.
  if first_slot + count > LOG_CAPACITY then
    newer = read_log(0, first_slot + count - LOG_CAPACITY)
  end
end
return marker_reply() .. ' ' .. older .. newer
