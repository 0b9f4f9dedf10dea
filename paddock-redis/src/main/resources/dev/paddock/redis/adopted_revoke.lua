-- ADOPTED_REVOKE: Lets a load evict or write its own key, and stops all other loads from storing.
--
-- Evicting or writing a key normally deletes its lease record, so that no running load can store
-- its result. If a load evicts or writes its own key and must still store its result afterwards,
-- the client runs this script instead of deleting the record.
--
-- KEYS[1]    The lease record.
-- ARGV[1]    The owner ID of that load.
-- ARGV[2]    The SHA-1 of the value that the load is writing, or empty for an eviction.
-- ARGV[3]    The epoch of that load (see common.lua).
-- Reply      KEPT if the record has this epoch and seq 1, and now accepts only this load's result.
--            Otherwise DELETED: the record is gone, and no running load can store its result.
-- Invariant  A record that is kept is marked as exclusive. The mark stops clients that did not wait
--            for the lease, and are loading with the holder's epoch and seq.
-- Fields     Names such as EPOCH.first are not globals. The client replaces them with positions in
--            the lease record (see lease_record.lua).

-- These are placeholders for the lease record's optional fields, from DIGEST to TALLY.
local EMPTY_FIELDS = ' ---------------------------------------- 0000000000'
  .. ' ---------------- ---------------- 0000000000000000 0000000000000000'

local lease_key, sub = KEYS[1], string.sub
local owner, put_digest, epoch = ARGV[1], ARGV[2], ARGV[3]

local record_text = redis.pcall('GET', lease_key)
if type(record_text) == 'string' and sub(record_text, EPOCH.first, EPOCH.last) == epoch
  and sub(record_text, SEQ.first, SEQ.last) == '0000000001' then
  -- Restore the owner, because the load may have released its lease while it waited for a database
  -- commit. Then set the EXCLUSIVE field, so that only this owner can store a value.
  redis.call('SETRANGE', lease_key, OWNER.offset, owner)
  redis.call('SETRANGE', lease_key, OPTIONAL.offset, sub(record_text, OPTIONAL.first, TALLY.last)
    .. sub(EMPTY_FIELDS, #record_text - REQUIRED.last + 1) .. ' 1')
  if put_digest ~= '' then
    redis.call('SETRANGE', lease_key, OPTIONAL.offset, ' ' .. put_digest .. ' 0000000000')
    -- The record now describes a value that the application wrote explicitly. Such a value does not
    -- have to be confirmed by another load, so clear the U (unconfirmed) mark.
    if sub(record_text, DOUBT.first, DOUBT.last) == 'U' then
      redis.call('SETRANGE', lease_key, DOUBT.offset, '-')
    end
  end
  -- Clear the value's expected expiry. Otherwise ADOPTED_FILL would mistake this load's own
  -- eviction for another client's delete, and refuse the result.
  redis.call('SETRANGE', lease_key, EXPIRY.offset, '0000000000000000')
  return 'KEPT'
end
redis.call('DEL', lease_key)
return 'DELETED'
