-- LEASE_RELEASE: Releases a lock and notifies the processes that are waiting for it.
--
-- KEYS[1]    The lock's lease (see lease_common.lua).
-- ARGV[1]    The holder's owner ID.
-- ARGV[2]    P to notify waiting processes with PUBLISH, or S for SPUBLISH.
-- Reply      An array with only the status: RELEASED if the lease was deleted, or NOT_OWNER if this
--            owner does not hold the lock. The server time is left out, which saves a call to TIME.
-- Invariant  Only the owner can release a lock, and the counter of fencing tokens is kept. The
--            script also works when Redis is out of memory.

local lease_key = KEYS[1]
local owner = ARGV[1]

local holder = redis.call('HMGET', lease_key, 'o', 'q')
if holder[1] ~= owner then
  return {'NOT_OWNER'}
end
redis.call('DEL', lease_key)
local queue = holder[2]
if queue and queue ~= '' then
  -- Publish the queue, so that each waiting process learns its position. Errors are ignored,
  -- because those processes also poll, so locks work for a Redis user without pub/sub permissions.
  local publish_mode = ARGV[2]
  if publish_mode == 'S' then
    redis.pcall('SPUBLISH', lease_key, queue)
  else
    redis.pcall('PUBLISH', lease_key, queue)
  end
end
return {'RELEASED'}
