-- KEEP_MARKER: Creates a marker if it is missing, extends its TTL, and can log a tag invalidation.
--
-- KEYS[1]    The marker: the key that records when a tag or a cache was last invalidated.
-- KEYS[2]    The log of tag invalidations (see marker_rules.lua).
-- ARGV[1]    Used only if KEYS[1] holds something other than a marker, which counts as an
--            invalidation. The invalidation time is then set this many ms ahead of the server's
--            clock, to allow for clock skew between servers.
-- ARGV[2]    The minimum TTL of the marker in ms, and of the log if an entry is added.
-- ARGV[3]    The entry to add to the log, or empty. It is a hash of the invalidated tag, in 8
--            hexadecimal digits.
-- Reply      DONE, the server time, the marker's version (see marker_rules.lua), its invalidation
--            time or zeros, the number of entries logged so far, and the marker's TTL in ms.
-- Invariant  A newly created marker gets a new version. An existing marker keeps its version and
--            its invalidation time.

--#include common.lua
--#include marker_rules.lua

local ahead_millis, min_ttl, log_entry = parse_number(ARGV[1]), parse_number(ARGV[2]), ARGV[3]

-- The TTL is set to twice the minimum, so that most calls find it long enough and need not extend
-- it.
if not marker then
  if ttl_left ~= -2 then
    -- The key exists but is not a marker. Whatever overwrote it may have erased an invalidation, so
    -- assume that one has just happened.
    invalidated_at = zero_pad(now + ahead_millis, 16)
  end
  version = zero_pad(now, 13) .. zero_pad(clock[2] % 1000, 3)
  ttl_left = 2 * min_ttl
  write('SET', marker_key, 'PDK1 0099 N--- ' .. invalidated_at .. ' ' .. invalidated_at
    .. ' 0000000000 ' .. version .. ' ' .. NO_SEQ .. ' 0000000000\n', 'PX', to_digits(ttl_left))
elseif ttl_left < min_ttl then
  ttl_left = 2 * min_ttl
  write('PEXPIRE', marker_key, to_digits(ttl_left))
end

if log_entry ~= '' then
  if is_error(redis.pcall('STRLEN', log_key)) then
    write('DEL', log_key)
  end
  write('SETRANGE', log_key, to_digits(log_count % LOG_CAPACITY * LOG_ENTRY_BYTES), log_entry)
  write('PEXPIRE', log_key, to_digits(ttl_at_least(min_ttl)))
  log_count = log_count + 1
  write('SETRANGE', marker_key, '77', zero_pad(log_count, 10))
end
return marker_reply()
