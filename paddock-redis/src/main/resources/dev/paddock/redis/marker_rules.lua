-- This file reads a marker for keep_marker.lua and read_marker.lua. A marker is a key that records
-- when a tag or a whole cache was last invalidated. It also has a version: the server time in
-- microseconds at which it was created or last invalidated. A cached value can store the versions
-- of its markers, so that a reader notices if Redis has evicted a marker since the value was
-- loaded.
--
-- A cache's marker comes with a second key, which logs recent tag invalidations in a ring buffer of
-- fixed-width entries. The marker counts those entries, so readers also notice if the log is lost.

--#include rules.lua

local marker_key, log_key = value_key, lease_key

local LOG_CAPACITY, LOG_ENTRY_BYTES = 4096, 8

-- A marker has the format of a value's header. The epoch field holds its version, the load start
-- holds the invalidation time, and the seq field counts the log entries.
local version, invalidated_at, log_count = NO_EPOCH, NO_MILLIS, 0
local marker = read_header()
if marker then
  version, invalidated_at, log_count = marker.epoch, sub(marker.identity, 18, 33), marker.seq
end
local ttl_left = read('PTTL', marker_key)

local function marker_reply()
  return status_reply('DONE') .. ' ' .. version .. ' ' .. invalidated_at .. ' '
    .. zero_pad(log_count, 10) .. ' ' .. zero_pad(ttl_left > 0 and ttl_left or 0, 16)
end
