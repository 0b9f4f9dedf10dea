-- KEEP_MARKER: creates a missing marker, extends its TTL, and optionally logs a tag invalidation.
--
-- KEYS       1 V, the marker, 2 L, its log
-- ARGV       1 how far ahead of now (ms), 2 minimum TTL ms, 3 log entry, or empty
-- Reply      status (DONE), now, version, timestamp, log length, TTL ms
-- Invariant  A created marker has a new version. An existing one keeps its version and timestamp.

-- rules.lua

local ahead, minimum, entry = number(ARGV[1]), number(ARGV[2]), ARGV[3]

-- Twice the minimum, so that most calls write nothing.
if not marker then
  if ttl_left ~= -2 then
    -- Foreign data may have replaced an invalidation.
    barrier = decimal(now + ahead, 16)
  end
  version = decimal(now, 13) .. decimal(clock[2] % 1000, 3)
  ttl_left = 2 * minimum
  write('SET', V, 'PDK1 0099 N--- ' .. barrier .. ' ' .. barrier .. ' 0000000000 ' .. version .. ' '
    .. NO_SEQ .. ' 0000000000\n', 'PX', plain(ttl_left))
elseif ttl_left < minimum then
  ttl_left = 2 * minimum
  write('PEXPIRE', V, plain(ttl_left))
end

if entry ~= '' then
  if failed(redis.pcall('STRLEN', L)) then
    write('DEL', L)
  end
  write('SETRANGE', L, plain(logged % LOG_ENTRIES * LOG_ENTRY), entry)
  write('PEXPIRE', L, plain(lasting(minimum)))
  logged = logged + 1
  write('SETRANGE', V, '77', decimal(logged, 10))
end
return marker_reply()
