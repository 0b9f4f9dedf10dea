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

-- commands.lua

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
  return sub(record.text, DIGEST.first, DIGEST.last) == digest
    and number(sub(record.text, FILLED_BY.first, FILLED_BY.last)) or nil
end

-- Until when the adopted value that L names should exist; 0 if L does not say.
local function replaced_expiry(record)
  return number(sub(record.text, EXPIRY.first, EXPIRY.last)) or 0
end

-- For a value that is missing: whether it should still be there. Then another client has deleted
-- it, which ends the epoch.
local function deleted_early(record)
  return now < replaced_expiry(record)
end

-- What releases have added up in this epoch, so that waiters can tell how its loads have ended.
local function tally_of(record)
  return number(sub(record.text, TALLY.first, TALLY.last)) or 0
end

-- Whether the holder has written its own key, which ends the epoch for all other loads.
local function exclusive(record)
  return sub(record.text, EXCLUSIVE.first, EXCLUSIVE.last) == '1'
end

-- D if the load follows an unseen delete, U if the value that L names comes from such a load, and
-- - for any other key that has had a receipt. Otherwise empty.
local function doubt_of(record)
  return sub(record.text, DOUBT.first, DOUBT.last)
end

-- A record's text with an optional field set, and with placeholders for missing fields before it.
local function with_field(fields, first, content)
  local whole = fields .. sub(' ---------------------------------------- 0000000000 ----------------'
    .. ' ---------------- 0000000000000000 0000000000000000 0 - ', #fields - REQUIRED.last + 1)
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
