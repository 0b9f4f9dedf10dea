-- CHANGE_LOG: Records and looks up when keys and caches were last invalidated.
--
-- The transactional outbox uses this log to detect a value that was computed before an invalidation
-- but stored after it. A subject is the ID of a key or a cache, and a writer is the ID of whoever
-- changed it. Both have 16 hexadecimal digits, and all times are in microseconds.
--
-- KEYS[1]    The log, a hash with these fields:
--            since       Changes up to this time may be missing from the log.
--            generation  The server's run ID and replication ID, which reveal a restart or
--                        failover.
--            checked     When those IDs were last compared with INFO.
--            process     The ID from process.lua if INFO is denied, and otherwise empty.
--            SUBJECT     One field per subject, named by its ID: the time of its last change, the
--                        writer of that change, and the time of the last change by another writer.
--            #N          Slot N of a ring buffer that lists the changes in order.
--            position    The slot that was written last.
-- ARGV[i]    One request each, without spaces: R to record a change or Q to query, then the subject
--            and the writer. A writer of all zeros is anonymous, and never counts as the same
--            writer as before. Recording a subject of all zeros counts as a change of every
--            subject.
-- Reply      One string of 16-digit numbers, without a status or spaces: the server time, and then
--            one time for each request. That is the latest time at which another writer may have
--            changed the request's subject, so it is never earlier than "since".
-- Invariant  Every change that the log has lost or dropped happened no later than "since", unless
--            a restart or failover went unnoticed because INFO is denied. The log holds a bounded
--            number of subjects. The script also works when Redis is out of memory.

--#include common.lua
--#include rules.lua
--#include process.lua

local log_key = value_key

local CAPACITY, TTL_MILLIS, CHECK_INTERVAL_MICROS = 16384, 3600000, 250000
local ZERO = '0000000000000000'
local now_micros = clock[1] * 1000000 + clock[2]

-- In this script, sub(x, 1) returns x unchanged. The call is there for the test class ScriptLint,
-- which otherwise cannot tell that x is a string and not a number.
local function read_number(field)
  return parse_number(read('HGET', log_key, sub(field, 1)))
end

local function info_value(info, pattern)
  local matched, match_end, value = find(type(info) == 'string' and info or '', sub(pattern, 1))
  return value or ''
end

-- Begin by deleting a field that does not exist: a full Redis can refuse only a script's first
-- write, and never refuses an HDEL.
write('HDEL', log_key, 'none')
local since, checked, position =
  read_number('since'), read_number('checked'), read_number('position') or 0
local generation = read('HGET', log_key, 'generation')

local function mark_incomplete_until(time)
  since = since and since > time and since or time
  write('HSET', log_key, 'since', zero_pad(since, 16))
end

-- Check for a restart or failover at most every 250 ms, because INFO costs more than the rest of
-- this script. That is often enough, since a failover takes longer.
if not since or not checked or now_micros < checked
  or now_micros - checked >= CHECK_INTERVAL_MICROS then
  local server_info, replication_info =
    redis.pcall('INFO', 'server'), redis.pcall('INFO', 'replication')
  local current_generation = sub(info_value(server_info, '\nrun_id:(%x+)'), 1) .. ' '
    .. sub(info_value(replication_info, '\nmaster_replid:(%x+)'), 1)
  if not since then
    -- The log is missing. It may have been deleted a moment ago, so any earlier change may be lost.
    mark_incomplete_until(now_micros)
  elseif current_generation ~= generation then
    -- After a plain restart, only changes from before the restart can be lost. If the server was
    -- promoted from a replica, changes may be lost right up to now.
    local uptime = parse_number(info_value(server_info, '\nuptime_in_seconds:(%d+)')) or 0
    local never_promoted = find(info_value(replication_info, '\nmaster_replid2:(%x+)'), '^0+$')
    mark_incomplete_until(
      never_promoted and uptime > 0 and (clock[1] - uptime + 1) * 1000000 or now_micros)
  end
  generation = current_generation
  write('HSET', log_key, 'checked', zero_pad(now_micros, 16), 'generation', sub(generation, 1))
  write('PEXPIRE', log_key, to_digits(TTL_MILLIS))
end

-- If INFO is denied, detect a restart by the process ID instead.
local identity = generation == ' ' and sub(process_identity(), 1) or ''
if identity ~= read('HGET', log_key, 'process') then
  mark_incomplete_until(now_micros)
  write('HSET', log_key, 'process', identity)
end

-- Adds a change (a subject and a time) to the ring buffer, where it overwrites the oldest one. If
-- the overwritten change was its subject's latest, that subject is dropped, which bounds the log's
-- size.
local function append_to_ring(change)
  position = (position + 1) % CAPACITY
  local slot = '#' .. to_digits(position)
  local oldest = read('HGET', log_key, slot)
  write('HSET', log_key, slot, sub(change, 1), 'position', to_digits(position))
  local entry = oldest and read('HGET', log_key, sub(oldest, 1, 16))
  if entry and sub(entry, 1, 16) == sub(oldest, 17) then
    mark_incomplete_until(parse_number(sub(entry, 1, 16)))
    write('HDEL', log_key, sub(oldest, 1, 16))
  end
end

local reply = zero_pad(now_micros, 16)
for i = 1, #ARGV do
  local request = ARGV[i]
  local subject, writer = sub(request, 2, 17), sub(request, 18, 33)
  -- An entry has three parts of 16 digits: the time of the last change, its writer, and the time of
  -- the last change by a different writer.
  local entry = read('HGET', log_key, subject) or ZERO .. ZERO .. ZERO
  local same_writer = writer ~= ZERO and sub(entry, 17, 32) == writer
  local last_change, last_change_by_other =
    parse_number(sub(entry, 1, 16)), same_writer and sub(entry, 33) or sub(entry, 1, 16)
  if sub(request, 1, 17) == 'R' .. ZERO then
    mark_incomplete_until(now_micros)
  elseif sub(request, 1, 1) == 'R' then
    local time = zero_pad(last_change > now_micros and last_change or now_micros, 16)
    append_to_ring(subject .. time)
    write('HSET', log_key, subject, time .. writer .. last_change_by_other)
  end
  reply = reply
    .. (parse_number(last_change_by_other) > since and last_change_by_other or zero_pad(since, 16))
end
return reply
