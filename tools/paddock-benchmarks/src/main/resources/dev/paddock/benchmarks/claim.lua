-- Copyright The Paddock Authors
-- SPDX-License-Identifier: Apache-2.0
--
-- Returns the cached value, or tries to take a lock for loading it. Benchmarks use this script as the
-- simplest alternative to Paddock's GET_OR_ACQUIRE.
--
-- KEYS[1]  The cached value.
-- KEYS[2]  The lock.
-- ARGV[1]  An ID for the lock's owner.
-- ARGV[2]  The lock's TTL in ms.
-- ARGV[3]  Padding, which the script ignores.
-- Reply    HIT and the value, or GRANTED or WAIT and an empty string.

local value_key, lock_key = KEYS[1], KEYS[2]
local owner, lock_ttl = ARGV[1], ARGV[2]

local value = redis.call('GET', value_key)
if value then
  return {'HIT', value}
end
if redis.call('SET', lock_key, owner, 'NX', 'PX', lock_ttl) then
  return {'GRANTED', ''}
end
return {'WAIT', ''}
