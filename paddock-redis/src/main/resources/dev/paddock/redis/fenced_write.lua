-- Copyright The Paddock Authors
-- SPDX-License-Identifier: Apache-2.0
--
-- FENCED_WRITE: Sets or deletes a value, unless a later holder of the lock has already written it.
--
-- KEYS[1]    The value.
-- KEYS[2]    Its fence, a hash without a TTL. Field t is the last accepted fencing token, and field
--            o is the unique ID of the lease that sent it.
-- ARGV[1]    The writer's fencing token, in 19 digits. Tokens are compared as fixed-width strings,
--            because Lua numbers would lose digits.
-- ARGV[2]    The unique ID of the writer's lease, or "-" for a FLOOR that belongs to no lease. Such
--            a FLOOR makes the fence reject every lease whose token is ARGV[1] or lower.
-- ARGV[3]    The operation: SET, DEL, or FLOOR. FLOOR updates only the fence, which shuts out
--            earlier holders without changing the value.
-- ARGV[4]    For SET, the value.
-- ARGV[5]    For SET, the value's TTL in ms, or 0 for no expiry.
-- Reply      An array of the status and the token that the fence now holds. The status is one of:
--            ACCEPTED  The fence is updated and the operation is done.
--            REJECTED  Nothing changed, because the fence has a greater token, or has the same
--                      token with another ID. A FLOOR with the ID "-" is rejected only by a greater
--                      token.
-- Invariant  The token in the fence never decreases.

local value_key, fence_key = KEYS[1], KEYS[2]
local token, lease_id, operation, value, ttl = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]
-- A FLOOR with the ID "-" comes from no lease. It is accepted even if the fence has the same token,
-- and from then on the lease with that token is rejected too.
local raises_floor = operation == 'FLOOR' and lease_id == '-'

local fence = redis.call('HMGET', fence_key, 't', 'o')
local last_token = fence[1]
if last_token and (token < last_token
  or (token == last_token and fence[2] ~= lease_id and not raises_floor)) then
  return {'REJECTED', last_token}
end
-- Write the fence first: if Redis is out of memory, it refuses this HSET and nothing has changed.
redis.call('HSET', fence_key, 't', token, 'o', lease_id)
if operation == 'SET' and ttl == '0' then
  redis.call('SET', value_key, value)
elseif operation == 'SET' then
  redis.call('SET', value_key, value, 'PX', ttl)
elseif operation == 'DEL' then
  redis.call('DEL', value_key)
end
return {'ACCEPTED', token}
