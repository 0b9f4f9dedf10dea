-- CHANGE_LOG: records and reads when keys and caches were last invalidated.
--
-- KEYS       1 V, the log
-- ARGV       one for each request: R to record or Q to query, then a subject and a writer of 16
--            hexadecimal digits each. A writer of zeros is anonymous, and a subject of zeros
--            stands for all subjects.
-- Reply      the server's time, and for each request the time after which no other writer has
--            recorded its subject; in microseconds, 16 digits each
-- Invariant  What the log has lost or forgotten is no later than its field "since". It holds a
--            bounded number of subjects. Never refused under OOM.

-- rules.lua

local CAPACITY, TTL_MILLIS, CHECK_MICROS = 16384, 3600000, 250000
local ZERO = '0000000000000000'
local micros = clock[1] * 1000000 + clock[2]

local function field(name)
  return number(read('HGET', V, sub(name, 1)))
end

local function info_value(info, name)
  local found, last, value = find(type(info) == 'string' and info or '', sub(name, 1))
  return value or ''
end

-- First, for it is never refused under OOM, and then what follows is not either.
write('HDEL', V, 'none')
local since, checked, position = field('since'), field('checked'), field('position') or 0
local generation = read('HGET', V, 'generation')

local function forget_until(time)
  since = since and since > time and since or time
  write('HSET', V, 'since', decimal(since, 16))
end

-- INFO costs more than all the rest, and a failover takes longer than this interval.
if not since or not checked or micros < checked or micros - checked >= CHECK_MICROS then
  local server, replication = redis.pcall('INFO', 'server'), redis.pcall('INFO', 'replication')
  local current = sub(info_value(server, '\nrun_id:(%x+)'), 1) .. ' '
    .. sub(info_value(replication, '\nmaster_replid:(%x+)'), 1)
  if not since then
    -- Anything may have deleted the log, so its absence proves nothing.
    forget_until(micros)
  elseif current ~= generation then
    -- A server that was never promoted has lost nothing since its start.
    local uptime = number(info_value(server, '\nuptime_in_seconds:(%d+)')) or 0
    local original = find(info_value(replication, '\nmaster_replid2:(%x+)'), '^0+$')
    forget_until(original and uptime > 0 and (clock[1] - uptime + 1) * 1000000 or micros)
  end
  generation = current
  write('HSET', V, 'checked', decimal(micros, 16), 'generation', sub(generation, 1))
  write('PEXPIRE', V, plain(TTL_MILLIS))
end

-- Earlier versions lack this field, and date a log that they create back to the server's start.
local identity = generation == ' ' and sub(process(), 1) or ''
if identity ~= read('HGET', V, 'process') then
  forget_until(micros)
  write('HSET', V, 'process', identity)
end

-- A ring names the subjects in the order of their changes, so that the oldest can be forgotten.
local function enqueue(change)
  position = (position + 1) % CAPACITY
  local slot = '#' .. plain(position)
  local oldest = read('HGET', V, slot)
  write('HSET', V, slot, sub(change, 1), 'position', plain(position))
  local entry = oldest and read('HGET', V, sub(oldest, 1, 16))
  if entry and sub(entry, 1, 16) == sub(oldest, 17) then
    forget_until(number(sub(entry, 1, 16)))
    write('HDEL', V, sub(oldest, 1, 16))
  end
end

-- An entry is the time of the last change, its writer, and the time of the last one by another.
local reply = decimal(micros, 16)
for i = 1, #ARGV do
  local subject, writer = sub(ARGV[i], 2, 17), sub(ARGV[i], 18, 33)
  local entry = read('HGET', V, subject) or ZERO .. ZERO .. ZERO
  local own = writer ~= ZERO and sub(entry, 17, 32) == writer
  local last, other = number(sub(entry, 1, 16)), own and sub(entry, 33) or sub(entry, 1, 16)
  if sub(ARGV[i], 1, 17) == 'R' .. ZERO then
    forget_until(micros)
  elseif sub(ARGV[i], 1, 1) == 'R' then
    local time = decimal(last > micros and last or micros, 16)
    enqueue(subject .. time)
    write('HSET', V, subject, time .. writer .. other)
  end
  reply = reply .. (number(other) > since and other or decimal(since, 16))
end
return reply
