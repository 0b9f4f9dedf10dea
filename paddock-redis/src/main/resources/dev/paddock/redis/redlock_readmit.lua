-- REDLOCK_READMIT: Lets a new, restarted or flushed server vote on locks, once that is safe.
--
-- The client first asks whether the server has waited long enough for any forgotten leases to
-- expire. It then collects the token counters of the other servers, and sends them in a second
-- call.
--
-- KEYS[1..3] The voter key, the token counters and the voter key again (see redlock_common.lua).
--            The first is only a placeholder for the lease key of the other Redlock scripts.
-- ARGV[1]    The client's fingerprint: a hash of its Redlock settings, which identifies the group
--            of servers. It is stored when the server is readmitted.
-- ARGV[2]    The required wait: for how many ms the server must have granted no locks, so that all
--            leases that it may have forgotten have expired.
-- ARGV[3]    The step, which is one of:
--            ASK        Checks the wait, and starts it if necessary.
--            REPAIR     Does the same. If the wait is over, it also raises the counters and
--                       readmits the server.
--            FOUND_ASK  Like ASK, but for setting up (founding) a group. It also takes a server out
--                       of another group.
--            FOUND      Like REPAIR, but also takes a server out of another group.
--            NEW        Like REPAIR, but without the wait, for a server that never granted a lock.
-- ARGV[4]    The run ID that this server had before the counters were collected, which reveals a
--            restart since then. It is empty for ASK and FOUND_ASK.
-- ARGV[5..]  Pairs of a bucket and the lowest value that its counter must have.
-- Reply      The status, the server time, the run ID, and the ms still to wait. The status is one
--            of:
--            VOTING     The server may vote.
--            WAITING    The wait is not over yet.
--            READY      The wait is over, so the client can collect and send the counters.
--            OTHER_RUN  INFO reports no run ID, or one that differs from ARGV[4].
--            FOREIGN    The server belongs to another group, and the step does not take it over.
-- Invariant  The fingerprint, which lets the server vote, is stored only after the counters have
--            been raised. So once the server may vote, every lease that it has forgotten has
--            expired, and every counter is at least as high as the client asked.

--#include redlock_start.lua
--#include redlock_common.lua

local fingerprint, required_wait = ARGV[1], parse_number(ARGV[2])
local step, expected_run_id = ARGV[3], ARGV[4]
local only_asks = step == 'ASK' or step == 'FOUND_ASK'
local sets_up_group = step == 'FOUND' or step == 'FOUND_ASK'

local function status_reply(status, millis_to_wait)
  return {status, zero_pad(now, 16), run_id, zero_pad(millis_to_wait, 16)}
end

local server_status = voting_status(fingerprint)
if server_status == 'FOREIGN' and not sets_up_group then
  return status_reply(server_status, 0)
end
if run_id == '' or (not only_asks and expected_run_id ~= run_id) then
  return status_reply('OTHER_RUN', 0)
end

-- Returns for how many ms this server has certainly granted no locks. After a restart, that is its
-- uptime. If the voter key is missing, as after FLUSHALL, or belongs to another group, the server
-- may have granted a lock a moment ago. This function then records that the wait starts now, and
-- later calls count from that time.
local function millis_waited()
  local from, to = find(server_info, 'uptime_in_seconds:[0-9]+')
  -- Subtract a second, because Redis computes its uptime from whole seconds and may round it up.
  local uptime = ((from and parse_number(sub(server_info, from + 18, to)) or 0) - 1) * 1000
  if server_status == 'FOREIGN' or not voter[1] or (voter[1] == run_id and not voter[3]) then
    write('HSET', voter_key, 'r', run_id, 'w', zero_pad(now, 16))
    write('HDEL', voter_key, 'f')
    return 0
  end
  local waited = voter[1] == run_id and now - (parse_number(voter[3]) or now) or uptime
  return waited < uptime and waited or uptime
end

if server_status ~= 'VOTING' and step ~= 'NEW' then
  local millis = millis_waited()
  millis = required_wait - (millis < 0 and 0 or millis)
  if millis > 0 then
    return status_reply('WAITING', millis)
  end
end
if only_asks then
  return status_reply(server_status == 'VOTING' and server_status or 'READY', 0)
end

for i = 5, #ARGV, 2 do
  local bucket, collected = ARGV[i], ARGV[i + 1]
  local counter = read('HGET', counter_key, bucket)
  -- There can be 1,024 counters, so skip the slower comparison for those that are already equal.
  if counter ~= collected then
    local min_token = pad_token(collected) or NO_TOKEN
    if (pad_token(counter) or NO_TOKEN) < min_token then
      write('HSET', counter_key, bucket, unpad_token(min_token))
    end
  end
end
if server_status ~= 'VOTING' then
  write('HSET', voter_key, 'r', run_id, 'f', fingerprint)
  write('HDEL', voter_key, 'w')
end
return status_reply('VOTING', 0)
