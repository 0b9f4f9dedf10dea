-- Copyright The Paddock Authors
-- SPDX-License-Identifier: Apache-2.0
--
-- This file defines the few variables that the fast paths of the lock scripts need. Those scripts
-- include lease_common.lua only after their fast path, because defining its helpers takes as long
-- as the fast path itself. lease_common.lua also describes the keys.

local lease_key, counter_key = KEYS[1], KEYS[2] or ARGV[#ARGV]

local sub = string.sub

-- Format the server's time as 16 digits, in both microseconds and milliseconds. If TIME is refused
-- or its seconds do not have ten digits (after the year 2286), both strings stay empty, which
-- disables the fast paths.
local clock = redis.pcall('TIME')
local time_micros, time_millis = '', ''
if clock[1] and #(clock[1] .. '') == 10 then
  time_micros = clock[1] .. sub('000000' .. clock[2], -6)
  time_millis = '000' .. sub(time_micros, 1, 13)
end
