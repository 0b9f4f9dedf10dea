-- REDLOCK_STATUS: Returns what a client checks before it relies on this server for locks.
--
-- KEYS[1..3] The voter key, the token counters and the voter key again (see redlock_common.lua).
--            The first is only a placeholder for the lease key of the other Redlock scripts.
-- ARGV[1]    The client's fingerprint: a hash of its Redlock settings. This server may vote (grant
--            locks) only if it has the same fingerprint.
-- Reply      The voting status, the server time, the run ID, the server's mode (such as standalone)
--            and its maxmemory policy. The last three are empty if INFO omits them. The voting
--            status is VOTING if this server may vote, AMNESIA if it may have lost data and has not
--            been readmitted yet, or FOREIGN if it has another fingerprint.
-- Invariant  The script writes nothing.

--#include redlock_start.lua
--#include redlock_common.lua

local fingerprint = ARGV[1]

local memory_info = read('INFO', 'memory')

-- Returns the rest of the line that follows the name in the output of INFO, or '' if the name is
-- absent.
local function info_value(info, name)
  local from, to = find(info, name, 1, true)
  local line_end = from and find(info, '\r', to, true)
  return line_end and sub(info, to + 1, line_end - 1) or ''
end

return {
  voting_status(fingerprint),
  zero_pad(now, 16),
  run_id,
  -- This suffix matches both Redis's redis_mode and Valkey's server_mode.
  info_value(server_info, '_mode:'),
  info_value(memory_info, 'maxmemory_policy:')
}
