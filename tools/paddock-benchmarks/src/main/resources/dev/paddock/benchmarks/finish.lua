-- Copyright The Paddock Authors
-- SPDX-License-Identifier: Apache-2.0
--
-- Stores a loaded value, deletes the lock that claim.lua took, and publishes the value to waiting
-- clients. Benchmarks use this script as the simplest alternative to Paddock's FILL.
--
-- KEYS[1]  The cached value.
-- KEYS[2]  The lock.
-- ARGV[1]  The value to store.
-- ARGV[2]  The value's TTL in ms.
-- ARGV[3]  The channel to publish on, or empty to publish nothing.
-- ARGV[4]  Padding, which the script ignores.
-- Reply    OK.

local value_key, lock_key = KEYS[1], KEYS[2]
local value, ttl, channel = ARGV[1], ARGV[2], ARGV[3]

redis.call('SET', value_key, value, 'PX', ttl)
redis.call('DEL', lock_key)
if channel ~= '' then
  redis.call('PUBLISH', channel, value_key .. '\n' .. value)
end
return 'OK'
