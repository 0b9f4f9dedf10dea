-- REDLOCK_EXPIRE: sets when a lease ends on this server, after its holder has finished.
--
-- KEYS       1 L, 2 C, 3 E
-- ARGV       1 owner, 2 ms without leading zeros, 3 channels (P plain, S sharded), 4 fingerprint
-- Reply      status (RELEASED, NOT_OWNER), now, token (zeros unless released)
-- Invariant  As in lease_expire.lua. A restored copy gets the TTL, but counts only while the server
--            votes, as in redlock_extend.lua.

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
if standing(ARGV[4]) ~= 'VOTING' and read('HGET', L, 'r') then
  return {'NOT_OWNER', now_digits(), ZEROS}
end
return {'RELEASED', now_digits(), held.token}
