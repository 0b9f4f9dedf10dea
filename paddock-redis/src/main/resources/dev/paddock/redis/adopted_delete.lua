-- ADOPTED_DELETE: replays a put whose outcome is unknown.
--
-- KEYS       1 V
-- ARGV       1 the SHA-1 of the value that was put
-- Reply      KEPT or DELETED
-- Invariant  Afterwards V holds that value or none. Never refused under OOM.

local V = KEYS[1]
local found = redis.pcall('GET', V)
if type(found) == 'string' and redis.sha1hex(found) == ARGV[1] then
  return 'KEPT'
end
redis.call('DEL', V)
return 'DELETED'
