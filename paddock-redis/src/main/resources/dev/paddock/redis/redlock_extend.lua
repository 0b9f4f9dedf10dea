-- REDLOCK_EXTEND: Renews a lock's lease on this server for its full duration.
--
-- KEYS[1..3] The lock's lease, the token counters and the voter key (see redlock_common.lua).
-- ARGV[1]    The holder's owner ID.
-- ARGV[2]    The duration of the lease in ms.
-- ARGV[3]    The client's fingerprint: a hash of its Redlock settings. This server may vote (grant
--            locks) only if it has the same fingerprint.
-- Reply      The status and the server time. The status is one of:
--            EXTENDED  The lease is renewed on this server.
--            LOST      This server does not count toward the majority. Either this owner has no
--                      lease here, or the lease is renewed but is a copy (see redlock_restore.lua)
--                      on a server that may not vote.
-- Invariant  Only the owner can renew a lease. The script never shortens a lease or recreates a
--            deleted one, and it also works when Redis is out of memory.

--#include redlock_start.lua
--#include redlock_common.lua

local owner, lease_millis, fingerprint = ARGV[1], parse_number(ARGV[2]), ARGV[3]

if read_lease().owner ~= owner then
  return {'LOST', now_digits()}
end
extend_to(lease_millis)
-- A lease that REDLOCK_RESTORE copied here is renewed, but does not count toward the majority until
-- the server may vote again. Before it lost its data, the server may have granted the lock to
-- another client that still relies on that grant.
if voting_status(fingerprint) ~= 'VOTING' and read('HGET', lease_key, 'r') then
  return {'LOST', now_digits()}
end
return {'EXTENDED', now_digits()}
