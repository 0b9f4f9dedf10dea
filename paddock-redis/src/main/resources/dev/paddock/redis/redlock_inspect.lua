-- REDLOCK_INSPECT: Returns who holds a lock on this server, and whether the server may vote.
--
-- KEYS[1..3] The lock's lease, the token counters and the voter key (see redlock_common.lua).
-- ARGV[1]    The fingerprint of the client's server group.
-- Reply      The same as in lease_inspect.lua, followed by VOTING, AMNESIA or FOREIGN.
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
