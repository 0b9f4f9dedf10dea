-- DEFER_PUT: Returns the key's epoch, from which a later PUT can tell whether the key was written
-- in between. If the key has no epoch, one begins without a lease.
--
-- KEYS[1]    The cached value, which is not used.
-- KEYS[2]    Its lease record.
-- ARGV[1]    16 random hexadecimal digits, from which a new epoch is derived if one is needed.
-- ARGV[2]    The minimum TTL of the lease record in ms.
-- Reply      DONE, the server time and the epoch. The epoch is all zeros if Redis is out of memory.
-- Invariant  No lease, hold-off or mark is lost, and no client has to wait because of this script.
-- Fields     Names such as DOUBT.first are not globals. The client replaces them with positions in
--            the lease record (see lease_record.lua).

--#include common.lua
--#include rules.lua

local record_text = redis.pcall('GET', lease_key)
local record = parse_record(record_text)
local record_ttl = to_digits(ttl_at_least(parse_number(ARGV[2])))

if record.epoch ~= NO_EPOCH then
  write('PEXPIRE', lease_key, record_ttl)
  return status_reply('DONE') .. ' ' .. record.epoch
end

-- The epoch is derived as in get_or_acquire.lua. It starts at seq 1, because releasing the first
-- lease of an epoch would delete the record.
local epoch = sub(ARGV[1], 9) .. sub(clock[1], -2) .. sub('000000' .. clock[2], -6)
local new_record = format_record(NO_OWNER .. ' ' .. epoch .. ' 0000000001', NO_MILLIS, NO_MILLIS,
  record.hold_off > now and zero_pad(record.hold_off, 16) or NO_MILLIS, '0')
if record_text == 'E' or record_text == 'S' then
  new_record = with_field(new_record, DOUBT.first, record_text .. ' 0')
end
local reply = redis.pcall('SET', lease_key, new_record, 'PX', record_ttl)
if is_error(reply) then
  if not is_out_of_memory(reply) then
    raise(reply)
  end
  epoch = NO_EPOCH
end
return status_reply('DONE') .. ' ' .. epoch
