-- EXTEND: Renews the lease of a running load, so that it lasts its full duration from now.
--
-- KEYS[1]    The cached value, which is not used.
-- KEYS[2]    Its lease record.
-- ARGV[1]    The owner ID of the load.
-- ARGV[2]    The epoch of the load (see common.lua).
-- ARGV[3]    The duration of the lease in ms.
-- ARGV[4]    The minimum TTL of the lease record in ms. The record outlives the lease, so that a
--            slow load can still store its result.
-- ARGV[5]    Optional. The letter N followed by a note: 16 digits that tell waiting clients how the
--            load is going. It replaces the record's note, and is ignored if the record has no NOTE
--            field.
-- ARGV[6]    Sent only with a note. P to notify waiting clients of the new note with PUBLISH, or S
--            for SPUBLISH.
-- Reply      The status and the server time. The status is one of:
--            EXTENDED     The lease now lasts at least its full duration, even if it had expired.
--            LOST         The record still has this epoch, but has another owner or none.
--            INVALIDATED  The record is gone or has another epoch, so the load cannot store its
--                         result. An invalidation, a put, a fill or a release may have deleted the
--                         record.
-- Invariant  Only the owner can renew a lease. The script never shortens a lease or recreates a
--            deleted one, and it also works when Redis is out of memory.
-- Fields     Names such as DEADLINE.offset are not globals. The client replaces them with positions
--            in the lease record (see lease_record.lua).

--#include common.lua
--#include rules.lua

local owner, epoch = ARGV[1], ARGV[2]
local lease_millis, min_record_ttl = parse_number(ARGV[3]), parse_number(ARGV[4])
local note_argument, publish_mode = ARGV[5], ARGV[6]

local record = parse_record(redis.pcall('GET', lease_key))
if epoch == NO_EPOCH or record.epoch ~= epoch then
  return status_reply('INVALIDATED')
end
if not is_owned_by(record, owner) then
  return status_reply('LOST')
end
-- Set the TTL first: a full Redis can refuse only a script's first write, and never refuses a
-- PEXPIRE.
write('PEXPIRE', lease_key, to_digits(ttl_at_least(min_record_ttl)))
if not (record.live and record.millis_left > lease_millis) then
  write('SETRANGE', lease_key, DEADLINE.offset,
    zero_pad(now + lease_millis, 16) .. ' ' .. zero_pad(lease_millis, 16))
end
if note_argument and sub(note_argument, 1, 1) == 'N' and #record.text >= NOTE.last then
  write('SETRANGE', lease_key, NOTED_AT.offset, zero_pad(now, 16) .. ' ' .. sub(note_argument, 2))
  notify_waiters(record, publish_mode)
end
return status_reply('EXTENDED')
