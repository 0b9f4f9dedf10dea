-- Copyright The Paddock Authors
-- SPDX-License-Identifier: Apache-2.0
--
-- This file defines the little that the fast paths of the lock scripts need. Those scripts include
-- lease_common.lua only after their fast path, because running it takes as long as that path
-- itself. That file also describes the keys.

local lease_key, counter_key = KEYS[1], KEYS[2] or ARGV[#ARGV]

local sub = string.sub

-- Format the server's time as 16 digits, in both microseconds and milliseconds. Both stay empty,
-- which disables the fast paths, if TIME is refused or its seconds do not have ten digits (after
-- 2286).
local clock = redis.pcall('TIME')
local time_micros, time_millis = '', ''
if clock[1] and #(clock[1] .. '') == 10 then
  time_micros = clock[1] .. sub('000000' .. clock[2], -6)
  time_millis = '000' .. sub(time_micros, 1, 13)
end
