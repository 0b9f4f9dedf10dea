-- RELEASE: Releases the lease of a load without storing a value.
--
-- KEYS[1]    The cached value, which is not used.
-- KEYS[2]    Its lease record.
-- ARGV[1]    The owner ID of the load.
-- ARGV[2]    The cool-down: for how many ms no new lease is granted after a failed load, or 0.
-- ARGV[3]    The minimum TTL of the lease record in ms, if the record is kept.
-- ARGV[4]    P to notify waiting clients with PUBLISH, or S for SPUBLISH.
-- ARGV[5]    Optional. Either 1, if the load is still running and may store its result later, or
--            the letter T followed by a number to add to the record's tally. The tally tells
--            waiting clients why nothing was stored (see tally_of in rules.lua).
-- Reply      The status and the server time. The status is RELEASED if this call ended the lease,
--            or NOT_OWNER if the record is gone, has another owner or has none.
-- Invariant  Only the owner can release a lease, but a load that has lost its lease still adds to
--            the tally. The record keeps its epoch and seq, so that a slow, earlier load can still
--            store its result. It is deleted only if no other load can need it. The script also
--            works when Redis is out of memory.
-- Fields     Names such as OWNER.first are not globals. The client replaces them with positions in
--            the lease record (see lease_record.lua).

--#include common.lua

-- Only the arguments of the fast path are read here. The others are read after it.
local owner, cool_down_digits, outcome = ARGV[1], ARGV[2], ARGV[5]

local record_text = redis.pcall('GET', lease_key)

-- Fast path: delete the lease record if this was its only load, that load has ended, nobody is
-- waiting, and new leases need not be delayed. The length check keeps a record with a DOUBT field,
-- which the next load needs in order to know about another client's delete.
if type(record_text) == 'string' and sub(record_text, OWNER.first, OWNER.last) == owner
  and sub(record_text, SEQ.first, SEQ.last) == '0000000001'
  and sub(record_text, HOLD_OFF.first, AWAITED.last) == '0000000000000000 0'
  and #record_text < DOUBT.first
  and cool_down_digits + 0 == 0 and outcome ~= '1'
  and not is_error(redis.pcall('DEL', lease_key)) then
  return 'RELEASED ' .. clock[1] .. ' ' .. clock[2]
end

--#include rules.lua

local cool_down_millis, min_record_ttl = parse_number(cool_down_digits), parse_number(ARGV[3])
local publish_mode = ARGV[4]

local record = parse_record(record_text)
local tally_increment = outcome and sub(outcome, 1, 1) == 'T' and parse_number(sub(outcome, 2))

local function add_to_tally()
  -- The tally may wrap around, because waiting clients use only the difference between two
  -- readings. A failed write is ignored: those clients then just do not learn how this load ended.
  local tally = zero_pad((tally_of(record) + tally_increment) % 1000000000000000, 16)
  redis.pcall('SETRANGE', lease_key, OPTIONAL.offset,
    sub(with_field(record.text, TALLY.first, tally), OPTIONAL.first))
end

if not is_owned_by(record, owner) then
  if tally_increment and record.epoch ~= NO_EPOCH then
    add_to_tally()
  end
  if sub(lease_key, 1, 12) == 'pdk:adopted:' then
    -- Evicting an adopted value removes its lease record with a plain DEL, which notifies nobody.
    -- Clients may still be waiting for this load, so always notify them here.
    notify_waiters({awaited = '1'}, publish_mode)
  elseif tally_increment then
    notify_waiters(record, publish_mode)
  end
  return status_reply('NOT_OWNER')
end
-- Set the TTL first: a full Redis can refuse only a script's first write, and never refuses a
-- PEXPIRE.
write('PEXPIRE', lease_key,
  to_digits(ttl_at_least(min_record_ttl > cool_down_millis and min_record_ttl or cool_down_millis)))
-- An exclusive record accepts a value only from its owner (see adopted_revoke.lua). If the load is
-- still running, keep its owner ID in such a record, so that the load can store its result later.
local next_owner = outcome == '1' and is_exclusive(record) and owner or NO_OWNER
-- Use SETRANGE instead of SET, to keep the record's TTL and its optional fields.
write('SETRANGE', lease_key, REQUIRED.offset,
  format_record(next_owner .. ' ' .. record.epoch .. ' ' .. zero_pad(record.seq, 10),
    zero_pad(now + cool_down_millis, 16), zero_pad(cool_down_millis, 16),
    zero_pad(record.hold_off, 16), '0'))
if tally_increment then
  add_to_tally()
end
notify_waiters(record, publish_mode)
return status_reply('RELEASED')
