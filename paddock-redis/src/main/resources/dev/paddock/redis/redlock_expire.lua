-- REDLOCK_EXPIRE: Sets a lock's remaining time on this server (see lease_expire.lua).
--
-- KEYS[1..3] The lock's lease, the token counters and the voter key (see redlock_common.lua).
-- ARGV[1]    The holder's owner ID.
-- ARGV[2]    The new TTL in ms, without leading zeros.
-- ARGV[3]    P to notify waiting processes with PUBLISH, or S for SPUBLISH.
-- ARGV[4]    The client's fingerprint: a hash of its Redlock settings. This server may vote (grant
--            locks) only if it has the same fingerprint.
-- Reply      The status, the server time and a fencing token. The status is one of:
--            RELEASED   The TTL is set, and the token is the lease's. Despite the name, the lock
--                       stays held until that TTL runs out or the holder releases it.
--            NOT_OWNER  This server does not count toward the majority, and the token is zeros.
--                       Either this owner has no lease here and nothing changed, or the TTL is set
--                       but the lease is a copy (see redlock_restore.lua) on a server that may not
--                       vote.
-- Invariant  Only the owner can change the TTL, and nothing else changes. The script also works
--            when Redis is out of memory.

--#include redlock_start.lua
--#include redlock_common.lua

local owner, ttl_digits, publish_mode, fingerprint = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

local lease = read_lease()
if lease.owner ~= owner then
  return {'NOT_OWNER', now_digits(), NO_TOKEN}
end
local shortens = read('PTTL', lease_key) > parse_number(ttl_digits)
write('PEXPIRE', lease_key, ttl_digits)
if shortens and lease.awaited then
  if publish_mode == 'S' then
    redis.pcall('SPUBLISH', lease_key, lease.queue)
  else
    redis.pcall('PUBLISH', lease_key, lease.queue)
  end
end
-- A lease that was copied to this server does not count toward the majority until the server may
-- vote again. redlock_extend.lua explains why.
if voting_status(fingerprint) ~= 'VOTING' and read('HGET', lease_key, 'r') then
  return {'NOT_OWNER', now_digits(), NO_TOKEN}
end
return {'RELEASED', now_digits(), lease.token}
