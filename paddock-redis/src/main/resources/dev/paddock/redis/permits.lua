-- PERMITS: Records a process's demand for permits, and returns how many loads it may run.
--
-- A load limit is a fixed number of permits that several application processes share. A process
-- needs one permit for each load that it runs. Foreground loads, for which a caller is waiting, get
-- permits before background refreshes.
--
-- KEYS[1]    The limit's record. Its name is also the channel on which processes are notified.
-- ARGV[1]    The process's report, with spaces between these parts: its ID, the report's sequence
--            number, for how many ms the report is valid, the size of the limit, the permits that
--            it holds, those it needs for foreground loads, those it needs in total, and a list of
--            what its callers are waiting for (see BlockedCalls.java).
-- ARGV[2]    The number of processes in the last reply or notification that it got, or 0 if it is
--            joining. If the record was lost, this tells the script how many reports to wait for.
-- ARGV[3]    For how many ms it should be counted as a member (a process that shares the limit), or
--            0 if it is leaving.
-- ARGV[4]    P to notify other processes with PUBLISH, or S for SPUBLISH.
-- Record     The first line is "PDL1 created expected rejoined roster". The three numbers serve the
--            recovery from a lost record: when this record was created, how many processes should
--            report again, and how many have. The roster has "id:expiry," for each member, with the
--            latest to report last. Then comes one line for each process that holds permits, needs
--            some or has waiting callers, holders first. A line has the process's report, the time
--            of that report, the start of its turn (see turn_millis below), the permits that it
--            holds, and a code for its latest answer.
-- Reply      PERMITS, the server time, the number of permits that the process may use, the size of
--            the limit, the number of processes, the ms until it should report again, a letter, and
--            what the callers in other processes are waiting for. The numbers are not padded. The
--            letter is one of:
--            F  Another process lacks permits for foreground loads.
--            R  Another process lacks permits for refreshes, or this one must give up a permit.
--            N  Neither is the case.
-- Invariant  A process gets only permits that no other process holds according to the record. It
--            keeps them until it reports that it holds fewer, or its report expires. The script
--            also works when Redis is out of memory.

--#include common.lua
--#include rules.lua

local limit_key = value_key
local report, known_processes, membership_millis = ARGV[1], ARGV[2] + 0, ARGV[3] + 0
local publish_mode = ARGV[4]

local REPORT_PATTERN =
  '^(([0-9a-f]+) ([0-9]+) ([0-9]+) ([0-9]+) ([0-9]+) ([0-9]+) ([0-9]+) ([^ ]*))'
local STATE_PATTERN = '^ ([0-9]+) ([0-9]+) ([0-9]+) ([0-9]+)\n'
local ROSTER_ENTRY_BYTES, TYPICAL_LINE_BYTES, INFINITY = 34, 70, 1000000000
local SUSPECTED_LOSS_MILLIS, CONFIRMED_LOSS_MILLIS, REMEMBER_COUNT_MILLIS = 250, 1500, 60000
local MAX_TURN_MILLIS, ROUND_MILLIS = 250, 1000

local function min(a, b)
  return a < b and a or b
end

local function max(a, b)
  return a > b and a or b
end

-- Publishes a message and returns the number of subscribers that got it, or 0 if publishing failed.
local function publish(message)
  local receivers
  if publish_mode == 'S' then
    receivers = redis.pcall('SPUBLISH', limit_key, message)
  else
    receivers = redis.pcall('PUBLISH', limit_key, message)
  end
  return type(receivers) == 'number' and receivers or 0
end

-- Parses the report that starts at the given position. Returns a table that describes the process,
-- and the position where the report ends.
local function parse_report(text, from)
  local matched, match_end, line, id, seq, valid_millis, size, held, foreground, wanted, waits =
    find(text, REPORT_PATTERN, from)
  return matched and {
    report = line, id = id, seq = seq + 0, valid_millis = valid_millis + 0, size = size + 0,
    held = held + 0, foreground = foreground + 0, wanted = wanted + 0, waits = waits,
    reported_at = now, turn_start = now, text = '', last_answer = 0, obtainable = 0, fair_share = 0,
    allowed = 0, contention = 1,
  }, match_end
end

local requester = parse_report(report, 1)
local record = read('GET', limit_key) or ''
local exists, parsed_to, created, expected, rejoined, old_roster =
  find(record, '^PDL1 ([0-9]+) ([0-9]+) ([0-9]+) ([^\n]*)\n')
if exists then
  created, expected, rejoined = created + 0, expected + 0, rejoined + 0
else
  -- The record may have been flushed or evicted while processes still hold permits. Their
  -- subscriptions survive that, so publish "0 *", which asks every process to report, and expect
  -- one report from each subscriber.
  record, parsed_to, created, expected, rejoined, old_roster = '', 0, now, publish('0 *'), 0, ''
end

-- Drop expired members from the front of the roster. Then move the requester to the end, or remove
-- it if it is leaving.
local first_unexpired = 1
while first_unexpired < #old_roster
  and sub(old_roster, first_unexpired + 17, first_unexpired + 32) + 0 <= now do
  first_unexpired = first_unexpired + ROSTER_ENTRY_BYTES
end
local roster = sub(old_roster, first_unexpired)
local own_entry = find(roster, requester.id .. ':', 1, true)
if own_entry then
  roster = sub(roster, 1, own_entry - 1) .. sub(roster, own_entry + ROSTER_ENTRY_BYTES)
elseif known_processes > 0 then
  expected, rejoined = max(expected, known_processes), rejoined + 1
end
if membership_millis > 0 then
  -- In this script, sub(x, 1) returns x unchanged. The call is there for the test class ScriptLint,
  -- which otherwise cannot tell that x is a string and not a number.
  roster = sub(roster, 1) .. requester.id .. ':' .. zero_pad(now + membership_millis, 16) .. ','
end

-- After the record was lost, grant no new permits until all expected processes have reported again
-- or a short time has passed. The pause is longer once a former member has returned and confirmed
-- the loss.
local millis_since_loss = rejoined < expected and now >= created and now - created or INFINITY
local pause_left =
  (rejoined > 0 and CONFIRMED_LOSS_MILLIS or SUSPECTED_LOSS_MILLIS) - millis_since_loss
local process_count = max(#roster / ROSTER_ENTRY_BYTES,
  rejoined > 0 and millis_since_loss < REMEMBER_COUNT_MILLIS and expected or 1)

-- Parses the record's line that starts at the given position. Returns nil if there is no valid
-- line.
local function parse_line(from)
  local process, report_end = parse_report(record, from)
  if not process then
    return nil
  end
  local matched, line_end, reported_at, turn_start, held, last_answer =
    find(record, STATE_PATTERN, report_end + 1)
  if not matched then
    return nil
  end
  process.reported_at, process.turn_start, process.held, process.last_answer =
    min(reported_at + 0, now), min(turn_start + 0, now), held + 0, last_answer + 0
  process.text = sub(record, from, line_end)
  return process
end

local own_line_at = find(record, '\n' .. requester.id, 1, true)
local previous = own_line_at and parse_line(own_line_at + 1)
local previous_is_valid = previous and previous.reported_at + previous.valid_millis > now
if previous_is_valid and previous.seq >= requester.seq then
  -- This report is a duplicate or arrived out of order. Use the stored one instead, because the old
  -- report would give back permits that have been granted since.
  requester = previous
end
-- The order of the record's lines decides who gets a free permit first. The requester keeps its
-- position and its turn, unless it gives back a permit or has no unexpired report. In those cases
-- it comes last among the processes that this call considers. Its line is then written after the
-- other holders if it holds a permit. If it holds none, the line goes to the end of the record, or
-- keeps its position if that is in the part that is not parsed below.
local keeps_position = previous_is_valid and requester.held >= previous.held
requester.turn_start = keeps_position and previous.turn_start or now
local has_new_waits = requester.waits ~= ''
  and not (previous_is_valid and previous.waits == requester.waits)
-- Each item in the list of waits begins with a letter. N and B mean that a load is blocked while it
-- holds a permit (see BlockedCalls.java).
local holder_is_blocked = has_new_waits and find(requester.waits, '[NB]')

-- Parse the queue only until more processes are waiting for their first foreground permit than the
-- limit has permits. Those further back cannot get one, so skipping them keeps the script fast with
-- many processes. If the requester has just reported a blocked permit holder, parse everything,
-- because that holder may be waiting for any process.
local processes, requester_is_placed, waiting_count = {}, false, 0
while holder_is_blocked or waiting_count <= requester.size do
  local process = parse_line(parsed_to + 1)
  if not process then
    parsed_to = #record
    break
  end
  parsed_to = parsed_to + #process.text
  if process.id == requester.id then
    if keeps_position then
      processes[#processes + 1], requester_is_placed = requester, true
    end
  elseif process.reported_at + process.valid_millis > now then
    processes[#processes + 1] = process
    waiting_count = waiting_count + (process.held == 0 and process.foreground > 0 and 1 or 0)
  end
end
-- The unparsed lines are written back unchanged. If the requester's old line is among them, split
-- them there, so that its new line can take the same position.
local unparsed_before, unparsed_after = sub(record, parsed_to + 1), ''
if previous and own_line_at >= parsed_to then
  unparsed_before, unparsed_after =
    sub(record, parsed_to + 1, own_line_at), sub(record, own_line_at + #previous.text + 1)
end
if not requester_is_placed then
  processes[#processes + 1] = requester
end

-- If the processes are configured with different sizes for the limit, the smallest size among the
-- requester and the parsed lines applies.
local size = requester.size
for i = 1, #processes do
  size = min(size, processes[i].size)
end
local free = size
for i = 1, #processes do
  local process = processes[i]
  process.obtainable = process.held
  free = free - process.held
end

-- Returns how many permits it would take to raise every process's share to the given level, without
-- giving any process more than it asks for. The arguments share and demand are field names.
local function permits_to_reach(share, demand, level)
  local sum = 0
  for i = 1, #processes do
    local process = processes[i]
    local missing = (process[demand] < level and process[demand] or level) - process[share]
    sum = missing > 0 and sum + missing or sum
  end
  return sum
end

-- Distributes permits by raising the smallest shares first (max-min fairness), and returns how many
-- are left. If the last permits do not divide evenly, they go to the processes at the front of the
-- queue. With round_up, every process that competes for those last permits gets one, so the result
-- can be negative.
local function distribute(permits, share, demand, round_up)
  if permits <= 0 then
    return 0
  end
  local low, high = 0, size
  while low < high do
    local middle = floor((low + high + 1) / 2)
    if permits_to_reach(share, demand, middle) <= permits then
      low = middle
    else
      high = middle - 1
    end
  end
  local remainder = permits - permits_to_reach(share, demand, low)
  local rounds_up = round_up and remainder > 0
  for i = 1, #processes do
    local process = processes[i]
    process[share] = max(process[share], min(process[demand], low))
    if (remainder > 0 or rounds_up) and process[share] == low and process[demand] > low then
      process[share], remainder = low + 1, remainder - 1
    end
  end
  return remainder
end

-- Compute two numbers for each process, serving foreground loads first. "obtainable" is what it
-- holds plus its part of the free permits. "fair_share" is its part of the whole limit, ignoring
-- who holds what.
distribute(distribute(pause_left > 0 and 0 or free, 'obtainable', 'foreground'),
  'obtainable', 'wanted')
distribute(distribute(size, 'fair_share', 'foreground', true), 'fair_share', 'wanted', true)

-- Returns how many processes get fewer permits than they ask for, and the fewest that any of them
-- gets.
local function shortage(demand)
  local count, fewest = 0, INFINITY
  for i = 1, #processes do
    local process = processes[i]
    if process.obtainable < process[demand] then
      count, fewest = count + 1, min(fewest, process.obtainable)
    end
  end
  return count, fewest
end

local foreground_short_count, foreground_fewest = shortage('foreground')
local short_count, fewest = shortage('wanted')
-- A turn is how long a process may keep all its permits while others lack some. It gets shorter as
-- the queue grows, with the aim of serving the whole queue about once a second.
local queue_length = #processes + (#unparsed_before + #unparsed_after) / TYPICAL_LINE_BYTES
local turn_millis = min(MAX_TURN_MILLIS, floor(ROUND_MILLIS * size / queue_length) + 1)
if min(requester.obtainable, requester.fair_share) > requester.held then
  requester.held, requester.turn_start = min(requester.obtainable, requester.fair_share), now
end

local next_report_millis = pause_left > 0 and pause_left or requester.valid_millis
local ttl = #roster > 0 and sub(roster, -17, -2) - now or 0
if parsed_to < #record then
  ttl = max(ttl, read('PTTL', limit_key))
end
local holder_lines, waiter_lines, requeued_line = {text = ''}, {text = ''}, {text = ''}
local others = {waits = '', ids_to_notify = ''}
for i = 1, #processes do
  local process = processes[i]
  process.allowed = min(process.obtainable, process.fair_share)
  -- When its turn is over, a process must give up one permit if another process has fewer permits
  -- and lacks some. If it needs all its permits for foreground loads, only a lack for foreground
  -- loads counts. Every holder must also give one up if more are held than the limit allows.
  local owes_permit = pause_left <= 0
    and (process.held > process.foreground and fewest or foreground_fewest) < process.held
  if free < 0 or (owes_permit and now - process.turn_start >= turn_millis) then
    process.allowed = max(0, min(process.allowed, process.held - 1))
  elseif owes_permit and process == requester then
    next_report_millis = min(next_report_millis, process.turn_start + turn_millis - now)
  end
  -- The contention levels 1, 2 and 3 stand for the letters N, R and F in the reply.
  process.contention = 1
  if foreground_short_count > (process.obtainable < process.foreground and 1 or 0) then
    process.contention = 3
  elseif short_count > (process.obtainable < process.wanted and 1 or 0)
    or process.allowed < process.held then
    process.contention = 2
  end
  -- Encode the answer that this process would get as one number. Another process is notified if its
  -- number has changed, or if the requester has new waits that may concern it. It then reports
  -- again and receives its answer.
  local answer = process.allowed * 8 + (process.held > 0 and process.contention or 0)
    + (owes_permit and 4 or 0)
  if process ~= requester then
    if answer ~= process.last_answer
      or (has_new_waits and process.wanted > (holder_is_blocked and 0 or process.foreground)) then
      others.ids_to_notify = others.ids_to_notify .. ' ' .. process.id
    end
    others.waits = others.waits .. process.waits
    if requester.obtainable < requester.wanted then
      next_report_millis = min(next_report_millis, process.reported_at + process.valid_millis - now)
    end
  end
  if process.held > 0 or process.wanted > 0 or process.waits ~= '' then
    ttl = max(ttl, process.reported_at + process.valid_millis - now)
    if process.reported_at == now or process == requester or answer ~= process.last_answer then
      process.text = process.report .. ' ' .. to_digits(process.reported_at) .. ' '
        .. to_digits(process.turn_start) .. ' ' .. to_digits(process.held) .. ' '
        .. to_digits(answer) .. '\n'
    end
    local section = process.held > 0 and holder_lines
      or (process == requester and not requester_is_placed and requeued_line or waiter_lines)
    section.text = section.text .. process.text
  end
end

if ttl > 0 then
  -- Run PEXPIRE before SET: a full Redis can refuse only a script's first write, and never refuses
  -- a PEXPIRE.
  write('PEXPIRE', limit_key, to_digits(ttl))
  write('SET', limit_key, 'PDL1 ' .. to_digits(created) .. ' ' .. to_digits(expected) .. ' '
    .. to_digits(rejoined) .. ' ' .. sub(roster, 1) .. '\n' .. holder_lines.text
    .. waiter_lines.text .. sub(unparsed_before, 1) .. requeued_line.text .. sub(unparsed_after, 1),
    'PX', to_digits(ttl))
else
  write('DEL', limit_key)
end
if others.ids_to_notify ~= '' or #roster ~= #old_roster then
  publish(to_digits(process_count) .. others.ids_to_notify)
end
return status_reply('PERMITS') .. ' ' .. to_digits(requester.allowed) .. ' ' .. to_digits(size)
  .. ' ' .. to_digits(process_count) .. ' ' .. to_digits(next_report_millis) .. ' '
  .. sub('NRF', requester.contention, requester.contention) .. ' ' .. others.waits
