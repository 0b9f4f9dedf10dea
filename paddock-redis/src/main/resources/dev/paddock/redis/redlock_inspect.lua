-- REDLOCK_INSPECT: Returns who holds a lock on this server, and whether the server may vote.
--
-- KEYS[1..3] The lock's lease, the token counters and the voter key (see redlock_common.lua).
-- ARGV[1]    The client's fingerprint: a hash of its Redlock settings. This server may vote (grant
--            locks) only if it has the same fingerprint.
-- Reply      The same as in lease_inspect.lua, followed by the voting status. The voting status is
--            VOTING if this server may vote, AMNESIA if it may have lost data and has not been
--            readmitted yet, or FOREIGN if it has another fingerprint.
-- Invariant  The script writes nothing.

--#include redlock_start.lua
--#include redlock_common.lua

local fingerprint = ARGV[1]

local server_status = voting_status(fingerprint)
local lease = read_lease()
local ttl = read('PTTL', lease_key)
if ttl == -2 then
  return {'FREE', zero_pad(now, 16), '', NO_TOKEN, zero_pad(0, 16), '', server_status}
end
local millis_left = (ttl < 0 and 0) or (ttl == 0 and 1) or ttl
return {
  'HELD', zero_pad(now, 16), lease.owner, lease.token, zero_pad(millis_left, 16), lease.label,
  server_status
}
