-- GET_OR_ACQUIRE: the value if it is fresh, else the right to load it, else who has that right.
--
-- KEYS       1 V, 2 L
-- ARGV       1 what a first grant would be (owner, 64 random bits, seq 1), 2 lease ms, 3 grace ms
--            without leading zeros, 4 not after (server ms), 5 mode (NORMAL, REPLACE_STALE,
--            REPLACE_BROKEN, FORCED), 6 degraded (1 or 0), 7 the header seen, from soft expiry to
--            schema version, or empty, 8 channels (P plain, S sharded), 9 optional: A for an
--            adopted value; 7 is then its SHA-1, and the reply has = in front of the value. For an
--            early refresh, 7 is <, a minimum and a maximum in ms: a value with such a TTL counts
--            as seen, the reply has only the =, and a HIT has the TTL that is left (0 for none),
--            10 optional: N, the note to keep with the lease (16 digits) and, to take over a live
--            lease, its epoch and seq
-- Reply      status, now, epoch, seq, ms left, U if something unreadable is stored else -, value or
--            empty. If both the request and the holder have a note, WAIT and STALE append the
--            holder's and its age in ms to U or -. A tally that is not 0 follows as T and 16 digits.
--            For an adopted value, a letter may end this part: D after an unseen delete, X if
--            that has followed too many confirming loads, or C if the value is to be confirmed.
-- Invariant  One live lease for each key, which only a request that names it takes over. One
--            degraded load for each lease. The same owner gets the
--            same answer. Each grant has a seq of its own within the epoch. No request makes the
--            same epoch twice, however often it arrives: what ended an epoch has ended it for good.
--            Only an early refresh is answered with an unconfirmed value.

local grant, lease_digits, grace, not_after = ARGV[1], ARGV[2], ARGV[3], ARGV[4] + 0

local found, text = redis.pcall('GET', V), redis.pcall('GET', L)

-- A new epoch: half of it is the client's random bits, half the moment, to 100 seconds.
local new_epoch = sub(grant, EPOCH.first + 8, EPOCH.last)
  .. sub(clock[1], -2) .. sub('000000' .. clock[2], -6)

-- The note and its time follow the two fields that name an adopted value.
local bid = ARGV[10] and sub(ARGV[10], 1, 1) == 'N' and ARGV[10]
local note, no_value = '', ''
if bid then
  note = ' ' .. decimal(now, 16) .. ' ' .. sub(bid, 2, 17)
  no_value = ' ---------------------------------------- 0000000000'
end

-- The usual case: there is nothing, so whatever was asked the lease is granted.
if not found and not text and now <= not_after then
  local first = ' ' .. new_epoch .. ' 0000000001'
  local reply = redis.pcall('SET', L, sub(grant, OWNER.first, OWNER.last) .. first .. ' '
    .. decimal(now + lease_digits, 16) .. ' ' .. lease_digits
    .. ' 0000000000000000 0 --------------------------------' .. no_value .. note, 'PX', grace)
  if not failed(reply) then
    return 'GRANTED ' .. clock[1] .. ' ' .. clock[2] .. first .. ' 0000000000000000 - '
  end
end

-- rules.lua

local mode, wants_degraded, seen, channels = ARGV[5], ARGV[6] == '1', ARGV[7], ARGV[8]
local owner, adopted = sub(grant, OWNER.first, OWNER.last), ARGV[9] == 'A'

local NO_EXPIRY = 1000000000000000

local unreadable, value, tally, reason = '-', '', 0, ''

local function reply_with(status, epoch, seq, left)
  return answer(status) .. ' ' .. epoch .. ' ' .. decimal(seq, 10) .. ' ' .. decimal(left, 16)
    .. ' ' .. unreadable .. (tally > 0 and 'T' .. decimal(tally, 16) or '') .. reason
    .. ' ' .. value
end

if now > not_after then
  return reply_with('TOO_LATE', NO_EPOCH, 0, 0)
end

local window = adopted and sub(seen, 1, 1) == '<' and number(sub(seen, 18))
local v, digest, ttl_left = nil, '', 0
if failed(found) then
  if not wrong_type(found) then
    raise(found)
  end
  unreadable = 'U'
elseif found then
  if window then
    ttl_left = read('PTTL', V)
    if ttl_left < number(sub(seen, 2, 17)) or ttl_left > window then
      ttl_left = ttl_left < 0 and 0 or ttl_left
    else
      digest = redis.sha1hex(found)
    end
    v, found = {soft = now + 1, identity = digest ~= '' and seen}, ''
  elseif adopted then
    -- Fresh while it exists, so only the other modes can replace it and need its identity.
    digest = mode == 'NORMAL' and '' or redis.sha1hex(found)
    v = {soft = now + 1, identity = digest}
  else
    v = parse(sub(found, 1, FIXED), #found)
  end
  if not v then
    unreadable = 'U'
  elseif mode == 'REPLACE_BROKEN' and v.identity == seen then
    v = nil
  else
    value = adopted and '=' .. found or found
  end
end
local record = lease(text)
-- A value that the caller merely rejects is still there for the loads that are running.
if not v and deleted_early(record) and not adopted_seq(record, digest) then
  -- The load that this record belongs to will be refused, so nobody should wait for it.
  record.epoch, record.owner, record.live = NO_EPOCH, NOBODY, false
end

-- A receipt is one digit in place of the record. It expires before V, and evictions delete both.
local receipt = adopted and type(text) == 'string' and #text == 1 and number(text)
local doubt = receipt and '-' or doubt_of(record)
local confirms = receipt or number(sub(record.text, CONFIRMS.first, CONFIRMS.last)) or 0
if not found and (receipt or doubt == 'D' or deleted_early(record)) then
  doubt, reason = 'D', confirms < MAX_CONFIRMS and 'D' or 'X'
elseif doubt == 'U' and v and not window and adopted_seq(record, redis.sha1hex(found)) then
  -- Only a caller that has missed asks, and it may have come after a further delete.
  digest, v, value, reason = redis.sha1hex(found), nil, '', 'C'
  ttl_left = read('PTTL', V)
  confirms = confirms < MAX_CONFIRMS and confirms + 1 or confirms
elseif doubt ~= '' then
  doubt, confirms = '-', 0
end
local fresh = v and now < v.soft
local mine = owns(record, owner)

if fresh and mode ~= 'FORCED' and not (mode == 'REPLACE_STALE' and v.identity == seen) then
  if mine then
    write('DEL', L)
    tell(record, channels)
  end
  return reply_with('HIT', NO_EPOCH, 0, ttl_left)
end

if record.hold_off > now then
  return reply_with('HOLDOFF', NO_EPOCH, 0, record.hold_off - now)
end

tally = tally_of(record)

-- The degraded load beside the holder took the next seq.
local holder_seq = record.degraded ~= NOBODY and record.seq > 0 and record.seq - 1 or record.seq
local takes_over = bid and not mine and record.owner ~= NOBODY
  and sub(bid, 18) == record.epoch .. decimal(holder_seq, 10)

if record.live and not takes_over then
  if mine then
    return reply_with('MINE', record.epoch, holder_seq, record.left)
  end
  if wants_degraded and record.owner ~= NOBODY then
    local granted = record.degraded == owner
    local seq = record.seq
    if record.degraded == NOBODY and seq < SEQ_MAX then
      seq = seq + 1
      -- From the seq to the end, in one write.
      local reply = redis.pcall('SETRANGE', L, SEQ.offset,
        decimal(seq, 10) .. sub(record.text, SEQ.last + 1, DEGRADED.first - 1) .. owner)
      if not failed(reply) then
        granted = true
      elseif not out_of_memory(reply) then
        raise(reply)
      end
    end
    if granted then
      value = ''
      return reply_with('DEGRADED', record.epoch, seq, 0)
    end
  end
  if fresh then
    return reply_with('FRESH', NO_EPOCH, 0, record.left)
  end
  if record.owner == NOBODY then
    return reply_with('COOLDOWN', record.epoch, 0, record.left)
  end
  if record.awaited ~= '1' then
    -- With a stale value too: it may be too old for who asked. Refused under OOM: then they poll.
    redis.pcall('SETRANGE', L, AWAITED.offset, '1')
  end
  local noted = sub(record.text, NOTE.first, NOTE.last)
  local noted_at = number(sub(record.text, NOTED_AT.first, NOTED_AT.last))
  if bid and noted_at and #noted == 16 and number(noted) then
    unreadable = unreadable .. noted .. decimal(now > noted_at and now - noted_at or 0, 16)
  end
  if v then
    return reply_with('STALE', record.epoch, holder_seq, record.left)
  end
  return reply_with('WAIT', record.epoch, holder_seq, record.left)
end

local epoch, seq = record.epoch, record.seq + 1
-- An adopted value that L does not name was written by another client, which ends the epoch.
if epoch == NO_EPOCH or seq > SEQ_MAX or exclusive(record)
  or (digest ~= '' and not adopted_seq(record, digest)) then
  epoch, seq, tally = new_epoch, 1, 0
end
local grace_millis = number(grace)
local ttl_millis = record.absent and grace_millis or lasting(grace_millis)
local replaces = digest == '' and no_value
  or ' ' .. digest .. ' ' .. decimal(epoch == record.epoch and adopted_seq(record, digest) or 0, 10)
-- Who waited for the last holder waits for this one.
local next_record = record_of(owner .. ' ' .. epoch .. ' ' .. decimal(seq, 10),
  decimal(now + lease_digits, 16), lease_digits, decimal(record.hold_off, 16), record.awaited)
  .. replaces .. note
if (window and v) or reason == 'C' then
  next_record = with_field(next_record, EXPIRY.first,
    decimal(ttl_left < 0 and NO_EXPIRY or now + ttl_left, 16))
elseif digest ~= '' and epoch == record.epoch and deleted_early(record) then
  -- The earlier loads of this epoch must still notice a delete of the value.
  next_record = with_field(next_record, EXPIRY.first, decimal(replaced_expiry(record), 16))
end
if tally > 0 then
  next_record = with_field(next_record, TALLY.first, decimal(tally, 16))
end
if doubt ~= '' then
  next_record = with_field(next_record, DOUBT.first, doubt .. ' ' .. decimal(confirms, 1))
end
local reply = redis.pcall('SET', L, next_record, 'PX', plain(ttl_millis))
if failed(reply) then
  if out_of_memory(reply) then
    return reply_with('NO_LEASE', NO_EPOCH, 0, 0)
  end
  raise(reply)
end
return reply_with(v and 'STALE_GRANTED' or 'GRANTED', epoch, seq, 0)
