-- ADOPTED_DELETE: After a SET that got no reply, deletes the key unless it holds that SET's value.
--
-- KEYS[1]    The application's cached value.
-- ARGV[1]    The SHA-1 of the value that the SET sent.
-- Reply      KEPT if the key holds that value, and otherwise DELETED.
-- Invariant  Afterwards, the key holds that value or does not exist. The script also works when
--            Redis is out of memory.

local value_key = KEYS[1]
local put_digest = ARGV[1]

local stored = redis.pcall('GET', value_key)
if type(stored) == 'string' and redis.sha1hex(stored) == put_digest then
  return 'KEPT'
end
redis.call('DEL', value_key)
return 'DELETED'
