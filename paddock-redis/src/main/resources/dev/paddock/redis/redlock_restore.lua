-- REDLOCK_RESTORE: Copies a lease to a server that lacks it, after a majority has renewed it.
--
-- KEYS[1]    The lock's lease (see redlock_common.lua).
-- ARGV[1]    The holder's owner ID.
-- ARGV[2]    The duration of the lease in ms, without leading zeros.
-- ARGV[3]    The lease's fencing token.
-- ARGV[4]    The client's deadline in server time. A request that arrives later does nothing.
-- ARGV[5]    A label that describes the holder.
-- Reply      The status and the server time. The status is EXTENDED if the lease was copied, or
--            LOST if the deadline has passed or this server already has a lease for the lock, even
--            this owner's.
-- Invariant  The script never replaces an existing lease, and never issues a new token. It sets the
--            field r, so that other scripts can tell the copy from a lease that this server
--            granted.

--#include lease_common.lua

local owner, lease_digits, token = ARGV[1], ARGV[2], ARGV[3]
local not_after, label = parse_number(ARGV[4]), ARGV[5]

if now > not_after or read('PTTL', lease_key) ~= -2 then
  return {'LOST', now_digits()}
end
write('HSET', lease_key, 'o', owner, 'g', pad_token(token), 'q', '', 'h', label, 'r', '1')
write('PEXPIRE', lease_key, lease_digits)
return {'EXTENDED', now_digits()}
