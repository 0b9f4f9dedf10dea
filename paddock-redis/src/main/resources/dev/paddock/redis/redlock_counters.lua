-- REDLOCK_COUNTERS: Returns all of this server's fencing token counters.
--
-- KEYS[1..3] The voter key, the token counters and the voter key again (see redlock_common.lua).
-- ARGV[1]    The fingerprint of the client's server group.
-- Reply      Whether this server may vote (VOTING, AMNESIA or FOREIGN), the server time and the run
--            ID, followed by pairs of a bucket and its last token, in any order.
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
