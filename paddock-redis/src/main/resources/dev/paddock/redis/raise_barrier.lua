-- RAISE_BARRIER: Invalidates a tag or a whole cache, by moving its invalidation time forward.
--
-- Clients treat a value as outdated if its load began at or before that time, which the Java code
-- calls the barrier.
--
-- KEYS[1]    The marker: the key that holds the invalidation time (see marker_rules.lua).
-- KEYS[2]    Not used.
-- ARGV[1]    How many ms ahead of this server's clock to set the invalidation time. This allows for
--            clock skew, because the values may be on other servers.
-- ARGV[2]    The marker's minimum TTL in ms.
-- ARGV[3]    The channel on which other clients are notified, or empty to notify nobody.
-- ARGV[4]    What that notification names as invalidated: "a" for the whole cache, or "t" followed
--            by the tag.
-- Reply      RAISED, the server time, and the resulting invalidation time in ms. If PUBLISH to
--            ARGV[3] fails, the reply is an array of that string, the channel and the message, and
--            the client publishes the message itself.
-- Invariant  The invalidation time never decreases, and the marker's TTL is never shortened. Each
--            call sets the marker's version to the server time in microseconds. Readers compare it
--            with the version stored in a value, to notice that the marker has changed. A clear
--            also works when Redis is out of memory.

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
if label == 'a' then
  -- A full Redis can refuse only a script's first write, and never refuses a PEXPIRE. Tags do not
  -- get this exception, because each of them would add a key. If PEXPIRE is denied, SET may work.
  redis.pcall('PEXPIRE', marker_key, to_digits(ttl_millis))
end
-- The marker is written as a value's header without a payload, so clients read it like any value.
write('SET', marker_key, 'PDK1 0099 N--- ' .. time_digits .. ' ' .. time_digits .. ' 0000000000 '
  .. version .. ' ' .. NO_SEQ .. ' 0000000000\n', 'PX', to_digits(ttl_millis))
return notify_near_caches(status_reply('RAISED') .. ' ' .. time_digits, change_channel,
  'B' .. time_digits .. label)
