-- REDLOCK_COUNTERS: Returns all of this server's fencing token counters.
--
-- KEYS[1..3] The voter key, the token counters and the voter key again (see redlock_common.lua).
--            The first is only a placeholder for the lease key of the other Redlock scripts.
-- ARGV[1]    The client's fingerprint: a hash of its Redlock settings. This server may vote (grant
--            locks) only if it has the same fingerprint.
-- Reply      The voting status, the server time and the run ID from INFO, followed by pairs of a
--            bucket of lock names and its last token, in any order. The voting status is VOTING if
--            this server may vote, AMNESIA if it may have lost data and has not been readmitted
--            yet, or FOREIGN if it has another fingerprint.
-- Invariant  The script writes nothing.

--#include redlock_start.lua
--#include redlock_common.lua

local fingerprint = ARGV[1]

local reply = {voting_status(fingerprint), zero_pad(now, 16), run_id}
local counters = read('HGETALL', counter_key)
for i = 1, #counters do
  reply[3 + i] = counters[i]
end
return reply
