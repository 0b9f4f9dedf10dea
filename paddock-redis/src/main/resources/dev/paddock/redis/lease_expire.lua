-- LEASE_EXPIRE: sets when a lease ends, after its holder has finished.
--
-- KEYS       1 L
-- ARGV       1 owner, 2 ms without leading zeros, 3 channels (P plain, S sharded)
-- Reply      status (RELEASED, NOT_OWNER), now, token (zeros unless released)
-- Invariant  Changes only the TTL of the owner's own lease. Never refused under OOM. If the TTL gets
--            shorter, waiters are notified so that they read the new one: expiry notifies nobody.

local held = lease()
if held.owner ~= ARGV[1] then
  return {'NOT_OWNER', now_digits(), ZEROS}
end
local shortens = read('PTTL', L) > number(ARGV[2])
write('PEXPIRE', L, ARGV[2])
if shortens and held.awaited then
  if ARGV[3] == 'S' then
    redis.pcall('SPUBLISH', L, held.line)
  else
    redis.pcall('PUBLISH', L, held.line)
  end
end
return {'RELEASED', now_digits(), held.token}
