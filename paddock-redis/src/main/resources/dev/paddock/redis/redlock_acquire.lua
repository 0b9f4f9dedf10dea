-- REDLOCK_ACQUIRE: Grants a lock on this server, unless another owner holds it here.
--
-- KEYS[1..3] The lock's lease, the token counters and the voter key (see redlock_common.lua).
-- ARGV[1]    The owner ID of this attempt.
-- ARGV[2]    The duration of the lease in ms, without leading zeros.
-- ARGV[3]    The client's deadline in server time. A request that arrives later does nothing.
-- ARGV[4]    Which callers in the requesting process will wait for the lock. NOBODY means none.
--            REQUESTER means this caller, if it is refused. OTHERS means that further callers will
--            wait even if this one gets the lock. If any will wait, the release is published.
-- ARGV[5]    The bucket of the lock's name, which selects its token counter.
-- ARGV[6]    The client's fingerprint: a hash of its Redlock settings. This server may vote (grant
--            locks) only if it has the same fingerprint.
-- ARGV[7]    A label that describes the holder.
-- Reply      The status, the server time, a token, the ms left and an owner ID. Parts that do not
--            apply are zeros or empty. The status is one of:
--            GRANTED   This owner has the lease here. The token is this server's proposal for the
--                      final one (see redlock_commit.lua).
--            HELD      Another owner has the lease here. The ms left and the ID are that owner's.
--            TOO_LATE  The deadline in ARGV[3] has passed.
--            AMNESIA   This server grants nothing, because it may have lost data and has not been
--                      readmitted yet.
--            FOREIGN   This server grants nothing, because it has another fingerprint.
-- Invariant  As long as this server keeps its data, a new token is greater than all that it has
--            granted or committed in the same bucket. A missing counter starts at the server's time
--            in microseconds. A repeated request gets the same token and never shortens the lease.
--            The counter is written first, so if Redis is out of memory, nothing is granted.

--#include redlock_start.lua

local owner, lease_digits, not_after_digits, who_waits = ARGV[1], ARGV[2], ARGV[3], ARGV[4]
local bucket, fingerprint, label = ARGV[5], ARGV[6], ARGV[7] or ''

-- Fast path: this server may vote, the lock is free, and the counter has 16 digits and will still
-- have 16 after the increment. Counters start at the time in microseconds, so that holds until
-- about 2255.
local wrote_counter = false
if voting_group == fingerprint and time_millis <= not_after_digits
  and redis.pcall('PTTL', lease_key) == -2 then
  local counter = redis.pcall('HGET', counter_key, bucket)
  if type(counter) == 'string' and #counter == 16 and counter < '9' then
    local incremented = redis.pcall('HINCRBY', counter_key, bucket, '1')
    wrote_counter = type(incremented) == 'number'
    local token = wrote_counter and redis.pcall('HGET', counter_key, bucket)
    if type(token) == 'string' and #token == 16 and incremented > 0 then
      token = '000' .. token
      if redis.pcall('HSET', lease_key, 'o', owner, 'g', token,
          'q', who_waits == 'OTHERS' and '1' or '', 'h', label) == 4
        and redis.pcall('PEXPIRE', lease_key, lease_digits) == 1 then
        return {'GRANTED', time_millis, token, '0000000000000000', ''}
      end
    end
  end
end

--#include redlock_common.lua

has_written = wrote_counter
local lease_millis, not_after = parse_number(lease_digits), parse_number(not_after_digits)

local function status_reply(status, token, millis_left, holder)
  return {status, zero_pad(now, 16), token, zero_pad(millis_left, 16), holder}
end

local server_status = voting_status(fingerprint)
if server_status ~= 'VOTING' then
  return status_reply(server_status, NO_TOKEN, 0, '')
end
if now > not_after then
  return status_reply('TOO_LATE', NO_TOKEN, 0, '')
end

local lease = read_lease()
if lease.owner == owner then
  extend_to(lease_millis)
  return status_reply('GRANTED', lease.token, 0, '')
end
if read('PTTL', lease_key) ~= -2 then
  if who_waits ~= 'NOBODY' and not lease.awaited then
    write('HSET', lease_key, 'q', '1')
  end
  return status_reply('HELD', NO_TOKEN, remaining_millis(lease_millis), lease.owner)
end

if pad_token(read('HGET', counter_key, bucket)) then
  write('HINCRBY', counter_key, bucket, '1')
else
  write('HSET', counter_key, bucket, now_micros_digits())
end
local token = pad_token(read('HGET', counter_key, bucket))
write('HSET', lease_key, 'o', owner, 'g', token,
  'q', who_waits == 'OTHERS' and '1' or '', 'h', label)
write('PEXPIRE', lease_key, to_digits(lease_millis))
return status_reply('GRANTED', token, 0, '')
