-- LEASE_EXTEND: Renews a lock's lease, so that it lasts its full duration from now.
--
-- KEYS[1]    The lock's lease (see lease_common.lua).
-- ARGV[1]    The holder's owner ID.
-- ARGV[2]    The duration of the lease in ms.
-- Reply      The status and the server time. The status is EXTENDED if the lease was renewed, or
--            LOST if this owner no longer holds the lock.
-- Invariant  Only the owner can renew a lease. The script never shortens a lease, recreates a
--            deleted one or changes its fencing token. It also works when Redis is out of memory.

--#include lease_common.lua

local owner, lease_millis = ARGV[1], parse_number(ARGV[2])

if read_lease().owner ~= owner then
  return {'LOST', zero_pad(now, 16)}
end
extend_to(lease_millis)
return {'EXTENDED', zero_pad(now, 16)}
