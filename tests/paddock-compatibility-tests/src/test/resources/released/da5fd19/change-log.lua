-- Copyright The Paddock Authors
-- SPDX-License-Identifier: Apache-2.0
--
-- The prelude of each script; the client puts it in front of the script's own text, and rules.lua in
-- place of the line that names it. This part is all that the usual case needs, for a server spends
-- more time on making the rules' functions than that case takes: a script that knows such a case
-- tries it first, and does as if it had not wherever anything is unusual.
--
-- KEYS       1 the value V, 2 its lease record L, which is also the channel of hints. Without the
--            second, L is the last of ARGV: while a slot is on its way to another node of a cluster,
--            the node refuses commands that name several keys of it unless all of them exist.
-- Fields     lease_record.lua names the fields of L, such as OWNER and SEQ.
-- Numbers    decimal digits, 16 of them for milliseconds and 10 for seqs; without leading zeros
--            where a command takes them as they come. Formatted in halves of eight digits: whole
--            numbers of that size look the same in every Lua.
-- Reply      one bulk string, a space between its parts, as many each time: status, server time in
--            seconds and microseconds of the second, then what the script adds
-- Invariant  L has a TTL whenever a script ends, also by an error.

local V, L = KEYS[1], KEYS[2] or ARGV[#ARGV]

local format, sub = string.format, string.sub
local floor = math.floor

-- What the hint says: nothing, or the whole value that was stored, if it is short.
local HINT_MAX = 4096

local function failed(reply)
  return type(reply) == 'table' and reply.err
end

local clock = redis.pcall('TIME')
if failed(clock) then
  error('UNDONE ' .. clock.err, 0)
end
local now = clock[1] * 1000 + floor(clock[2] / 1000)

-- A whole number that is not negative to so many digits, 16 at most.
local function decimal(n, width)
  local low = n % 100000000
  return sub(format('%08d%08d', (n - low) / 100000000, low), 17 - width)
end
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

-- The rules: how the header of V and the lease record L are read, and how both are written. The
-- client puts them in place of the line of a script that names them.

local find = string.find

local FIXED = 99
local NOBODY = '--------------------------------'
local NO_EPOCH = '0000000000000000'
local NO_SEQ = '0000000000'
local NO_MILLIS = NO_EPOCH
local SEQ_MAX = 9999999999
local SCHEMA_MAX = 2147483647

-- Without a limit, a method that deletes its own key would load for as long as callers come.
local MAX_CONFIRMS = 3

local HEADER = '^PDK1 ([0-9]+) ([VN])[C%-][T%-]%- ([0-9]+) ([0-9]+) ([0-9]+) ([0-9a-f]+) ([0-9]+)'
  .. ' ([0-9]+)\n$'
local RECORD = '^([0-9a-f%-]+) ([0-9a-f]+) ([0-9]+) ([0-9]+) ([0-9]+) ([0-9]+) ([01]) '
  .. '([0-9a-f%-]+)'

-- Shared by the cache and lock scripts. ScriptFiles puts this file in place of the line that names
-- it. It needs find, sub, decimal and failed.

-- Parses digits. Returns nil for anything else, including false.
local function number(text)
  if text and #text <= 16 and find(text, '^[0-9]+$') then
    return text + 0
  end
  return nil
end

-- Formats a number for a command, without leading zeros.
local function plain(n)
  local text = decimal(n, 16)
  return sub(text, find(text, '[1-9]') or 16)
end

-- Whether something has been written. Servers word their refusals in many ways, so an error is
-- passed on with a mark that tells the client whether anything has happened.
local wrote = false

local function raise(reply)
  if wrote then
    error('PARTIAL ' .. reply.err, 0)
  end
  error('UNDONE ' .. reply.err, 0)
end

local function read(...)
  local reply = redis.pcall(...)
  if failed(reply) then
    raise(reply)
  end
  return reply
end

local function write(...)
  local reply = redis.pcall(...)
  if failed(reply) then
    raise(reply)
  end
  wrote = true
  return reply
end

local function out_of_memory(reply)
  return find(reply.err, 'OOM ', 1, true)
end

local function wrong_type(reply)
  return find(reply.err, 'WRONGTYPE', 1, true)
end

-- The TTL of a record that exists if it shall be at least so long: never a shorter one than it has.
local function lasting(millis)
  local left = read('PTTL', L)
  return left < millis and millis or left
end

-- The header, from the value's first FIXED bytes and its whole length; nil if it can't be read.
-- The client reads by the same rules: what it takes for unreadable is no hit here.
local function parse(head, length)
  local found, last, own, kind, soft, start, load, epoch, seq, schema = find(head, HEADER)
  if not found or last ~= FIXED or #own ~= 4 or #soft ~= 16 or #start ~= 16 or #load ~= 10
    or #epoch ~= 16 or #seq ~= 10 or #schema ~= 10 then
    return nil
  end
  local header_length = own + 0
  if header_length < FIXED or header_length > length then
    return nil
  end
  if kind == 'N' and length > header_length then
    return nil
  end
  if schema + 0 > SCHEMA_MAX then
    return nil
  end
  return {soft = soft + 0, epoch = epoch, seq = seq + 0, identity = sub(head, 16, 98)}
end

-- The header of what is stored, without its payload; nil if there is none that can be read.
local function stored()
  local head = redis.pcall('GETRANGE', V, '0', '98')
  if failed(head) then
    if wrong_type(head) then
      return nil
    end
    raise(head)
  end
  if #head < FIXED then
    return nil
  end
  return parse(head, read('STRLEN', V))
end

-- The lease record, from what GET has found. What is of another type or form is none of ours and
-- counts as no record; a later version may have appended fields.
local function lease(text)
  if failed(text) then
    if not wrong_type(text) then
      raise(text)
    end
    text = false
  end
  local found, last, owner, epoch, seq, deadline, granted, hold_off, awaited, degraded
  if text then
    found, last, owner, epoch, seq, deadline, granted, hold_off, awaited, degraded =
      find(text, RECORD)
  end
  if not found or #owner ~= 32 or #epoch ~= 16 or #seq ~= 10 or #deadline ~= 16 or #granted ~= 16
    or #hold_off ~= 16 or #degraded ~= 32
    or (#text > last and sub(text, last + 1, last + 1) ~= ' ') then
    return {
      absent = true, text = '', owner = NOBODY, epoch = NO_EPOCH, seq = 0, left = 0, live = false,
      hold_off = 0, awaited = '0', degraded = NOBODY,
    }
  end
  local left = deadline - now
  return {
    absent = false,
    text = text,
    owner = owner,
    epoch = epoch,
    seq = epoch == NO_EPOCH and 0 or seq + 0,
    left = left,
    -- As granted: a clock that stepped back ends the lease, another client's setting doesn't.
    live = epoch ~= NO_EPOCH and left > 0 and left <= granted + 0,
    hold_off = hold_off + 0,
    awaited = awaited,
    degraded = degraded,
  }
end

-- The same as text, with no degraded load.
local function record_of(grant, ends, length, held_off, waiting)
  return grant .. ' ' .. ends .. ' ' .. length .. ' ' .. held_off .. ' ' .. waiting .. ' ' .. NOBODY
end

-- An adopted value has no header, so L names it in two appended fields: its SHA-1, and the seq of
-- the fill that stored it (0 if it is older than the epoch). Nil if L does not name this value.
local function adopted_seq(record, digest)
  return sub(record.text, 148, 187) == digest
    and number(sub(record.text, 189, 198)) or nil
end

-- Until when the adopted value that L names should exist; 0 if L does not say.
local function replaced_expiry(record)
  return number(sub(record.text, 234, 249)) or 0
end

-- For a value that is missing: whether it should still be there. Then another client has deleted
-- it, which ends the epoch.
local function deleted_early(record)
  return now < replaced_expiry(record)
end

-- What releases have added up in this epoch, so that waiters can tell how its loads have ended.
local function tally_of(record)
  return number(sub(record.text, 251, 266)) or 0
end

-- Whether the holder has written its own key, which ends the epoch for all other loads.
local function exclusive(record)
  return sub(record.text, 268, 268) == '1'
end

-- D if the load follows an unseen delete, U if the value that L names comes from such a load, and
-- - for any other key that has had a receipt. Otherwise empty.
local function doubt_of(record)
  return sub(record.text, 270, 270)
end

-- A record's text with an optional field set, and with placeholders for missing fields before it.
local function with_field(fields, first, content)
  local whole = fields .. sub(' ---------------------------------------- 0000000000 ----------------'
    .. ' ---------------- 0000000000000000 0000000000000000 0 - ', #fields - 146 + 1)
  return sub(whole, 1, first - 1) .. content .. sub(fields, first + #content)
end

-- Must be the script's first write. False if it is refused under OOM; nothing has changed then.
local function set_value(bytes, ttl)
  local reply
  if ttl == '0' then
    reply = redis.pcall('SET', V, bytes)
  else
    reply = redis.pcall('SET', V, bytes, 'PX', ttl)
  end
  if failed(reply) then
    if out_of_memory(reply) then
      return false
    end
    raise(reply)
  end
  wrote = true
  return true
end

local function owns(record, owner)
  return owner ~= NOBODY and record.owner == owner
end

local hint = ''

-- The hint, last and without consequence: a user without the right to the channel works by polls.
local function tell(record, channels)
  if record.awaited ~= '1' then
    return
  end
  if channels == 'S' then
    redis.pcall('SPUBLISH', L, hint)
  else
    redis.pcall('PUBLISH', L, hint)
  end
end

-- Notifies near caches and returns the reply. Where PUBLISH is sharded, the channel is in another
-- slot: the notification is then returned with the reply, and the client sends it.
local function notified(reply, changes, message)
  if changes ~= '' and failed(redis.pcall('PUBLISH', changes, message)) then
    return {reply, changes, message}
  end
  return reply
end

-- Replaces the record by the hold-off alone.
local function hold(deadline)
  write('SET', L, record_of(NOBODY .. ' ' .. NO_EPOCH .. ' ' .. NO_SEQ, NO_MILLIS, NO_MILLIS,
    decimal(deadline, 16), '0'), 'PX', plain(deadline - now))
end

local function answer(status)
  return status .. ' ' .. clock[1] .. ' ' .. clock[2]
end
-- Identifies the server's process where scripts may not call INFO, or returns ''. The identity is a
-- hash of an address in the Lua interpreter, which the operating system randomizes at each start.
local function process()
  -- Other interpreters may be created for each call, and would have a new address every time.
  local found, last, address = string.find(tostring(math), '^table: 0x(%x+)$')
  if not address or #address ~= 12 or _VERSION ~= 'Lua 5.1' then
    return ''
  end
  -- Without randomization, Linux puts memory into these ranges.
  if string.find(' 55555 7ffff aaaaa fffff ', string.sub(address, 1, 5), 1, true) then
    return ''
  end
  return redis.sha1hex(address)
end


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
