-- RAISE_BARRIER: Invalidates a tag or a whole cache, by moving its invalidation time forward.
--
-- Clients treat a value as outdated if its load began at or before that time, which the Java code
-- calls the barrier.
--
-- KEYS[1]    The marker: the key that holds the invalidation time (see marker_rules.lua).
-- KEYS[2]    Not used.
-- ARGV[1]    How many ms to add to the current time.
-- ARGV[2]    The marker's TTL in ms.
-- ARGV[3]    The channel on which other clients are notified, or empty.
-- ARGV[4]    What is being invalidated: "a" for the whole cache, or "t" followed by the tag.
-- Reply      RAISED, the server time, and the new invalidation time in ms.
-- Invariant  The invalidation time never decreases, and the marker's TTL is never shortened. The
--            marker gets a new version each time.

--#include common.lua
--#include rules.lua

local marker_key = value_key
local ahead_millis, ttl_millis = parse_number(ARGV[1]), parse_number(ARGV[2])
local change_channel, label = ARGV[3], ARGV[4]

local invalidated_at = now + ahead_millis
local marker = read_header()
if marker then
  local previous = parse_number(sub(marker.identity, 18, 33))
  if previous and previous > invalidated_at then
    invalidated_at = previous
  end
end
local ttl_left = redis.pcall('PTTL', marker_key)
if type(ttl_left) == 'number' and ttl_left > ttl_millis then
  ttl_millis = ttl_left
end
local time_digits = zero_pad(invalidated_at, 16)
local version = zero_pad(now, 13) .. zero_pad(clock[2] % 1000, 3)
-- The marker is written as a value's header without a payload, so clients read it like any value.
write('SET', marker_key, 'PDK1 0099 N--- ' .. time_digits .. ' ' .. time_digits .. ' 0000000000 '
  .. version .. ' ' .. NO_SEQ .. ' 0000000000\n', 'PX', to_digits(ttl_millis))
return notify_near_caches(status_reply('RAISED') .. ' ' .. time_digits, change_channel,
  'B' .. time_digits .. label)
