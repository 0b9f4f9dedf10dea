-- REDLOCK_COMMIT: Stores a lock's final fencing token on this server.
--
-- Each server proposes a token when it grants the lock, and the client picks the greatest one.
--
-- KEYS[1..3] The lock's lease, the token counters and the voter key (see redlock_common.lua).
-- ARGV[1]    The holder's owner ID.
-- ARGV[2]    The final token.
-- ARGV[3]    The bucket of the lock's name, which selects its token counter.
-- ARGV[4]    The client's fingerprint: a hash of its Redlock settings. This server may vote (grant
--            locks) only if it has the same fingerprint.
-- Reply      The status, the server time and the lease's token on this server. The token is zeros
--            unless the status is OK or BEHIND. The status is one of:
--            OK       The lease has the final token, and the counter is at least as high.
--            BEHIND   Nothing changed, because the lease has a greater token on this server.
--            LOST     This owner has no lease on this server.
--            AMNESIA  This server may have lost data, and has not been readmitted yet.
--            FOREIGN  This server has another fingerprint.
-- Invariant  A token is stored only while its owner holds the lease here, and neither the lease's
--            token nor the counter ever decreases. So any lease that this server later grants in
--            the same bucket has a greater token.

--#include redlock_start.lua

local owner, token, bucket, fingerprint = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

-- Fast path: this server may vote, the owner holds the lease, and neither the lease's token nor the
-- counter is above the final token. The length checks make it safe to compare these numbers as
-- strings.
local wrote_counter = false
if voting_group == fingerprint and #token == 16 and find(token, '^[1-9][0-9]+$') then
  local holder = redis.pcall('HMGET', lease_key, 'o', 'g')
  local counter = redis.pcall('HGET', counter_key, bucket)
  local padded_token = '000' .. token
  if holder[1] == owner and holder[2] and #holder[2] == 19 and holder[2] <= padded_token
    and type(counter) == 'string' and #counter == 16 and counter <= token
    and not find(holder[2] .. counter, '[^0-9]') then
    wrote_counter = redis.pcall('HSET', counter_key, bucket, token) == 0
    if wrote_counter and redis.pcall('HSET', lease_key, 'g', padded_token) == 0 then
      return {'OK', time_millis, padded_token}
    end
  end
end

--#include redlock_common.lua

has_written = wrote_counter
token = pad_token(token) or NO_TOKEN

local function status_reply(status, lease_token)
  return {status, zero_pad(now, 16), lease_token}
end

local server_status = voting_status(fingerprint)
if server_status ~= 'VOTING' then
  return status_reply(server_status, NO_TOKEN)
end

local lease = read_lease()
if lease.owner ~= owner then
  return status_reply('LOST', NO_TOKEN)
end
if token < lease.token then
  return status_reply('BEHIND', lease.token)
end
if (pad_token(read('HGET', counter_key, bucket)) or NO_TOKEN) < token then
  write('HSET', counter_key, bucket, unpad_token(token))
end
if lease.token ~= token then
  write('HSET', lease_key, 'g', token)
end
return status_reply('OK', token)
