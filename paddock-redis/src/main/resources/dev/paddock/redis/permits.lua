-- PERMITS: records one process's use of a load limit, and tells it how many loads it may run.
--
-- KEYS       1 V, the limit's record and channel
-- ARGV       1 the report: "id seq lease size holding foreground wanted waits", 2 the number of
--            processes it last saw (0 if it is joining), 3 membership ms (0 to leave), 4 channels
-- Record     "PDL1 created expected returned roster", then one line per process with permits or
--            demand, holders first: "report renewed since held told". The roster is "id:expiry,"
--            for each process, oldest first.
-- Reply      status (PERMITS), now, allowed, size, processes, ms until it should report again,
--            contention (F foreground, R other, N none), the waits of the other processes
-- Invariant  A process gains only permits that nobody holds, and loses them only by its own report
--            or with its lease. Never refused under OOM.

-- rules.lua

local REPORT = '^(([0-9a-f]+) ([0-9]+) ([0-9]+) ([0-9]+) ([0-9]+) ([0-9]+) ([0-9]+) ([^ ]*))'
local STATE = '^ ([0-9]+) ([0-9]+) ([0-9]+) ([0-9]+)\n'
local MEMBER, TYPICAL_LINE, NONE = 34, 70, 1000000000
local SUSPECT_MILLIS, RECOVERY_MILLIS, REMEMBER_MILLIS = 250, 1500, 60000
local TURN_MILLIS, ROUND_MILLIS = 250, 1000

local function min(a, b)
  return a < b and a or b
end

local function max(a, b)
  return a > b and a or b
end

local function publish(message)
  local receivers
  if ARGV[4] == 'S' then
    receivers = redis.pcall('SPUBLISH', V, message)
  else
    receivers = redis.pcall('PUBLISH', V, message)
  end
  return type(receivers) == 'number' and receivers or 0
end

local function report(text, from)
  local found, last, line, owner, seq, length, size, held, foreground, wanted, waits =
    find(text, REPORT, from)
  return found and {
    line = line, owner = owner, seq = seq + 0, lease = length + 0, size = size + 0, held = held + 0,
    foreground = foreground + 0, wanted = wanted + 0, awaited = waits, renewed = now, since = now,
    text = '', told = 0, gets = 0, fair = 0, allowed = 0, contention = 1,
  }, last
end

local me, known, membership = report(ARGV[1], 1), ARGV[2] + 0, ARGV[3] + 0
local record = read('GET', V) or ''
local exists, at, created, expected, returned, listed =
  find(record, '^PDL1 ([0-9]+) ([0-9]+) ([0-9]+) ([^\n]*)\n')
if exists then
  created, expected, returned = created + 0, expected + 0, returned + 0
else
  -- Subscriptions survive a flush or an eviction, so subscribers may still hold permits.
  record, at, created, expected, returned, listed = '', 0, now, publish('0 *'), 0, ''
end

local first = 1
while first < #listed and sub(listed, first + 17, first + 32) + 0 <= now do
  first = first + MEMBER
end
local roster = sub(listed, first)
local entry = find(roster, me.owner .. ':', 1, true)
if entry then
  roster = sub(roster, 1, entry - 1) .. sub(roster, entry + MEMBER)
elseif known > 0 then
  expected, returned = max(expected, known), returned + 1
end
if membership > 0 then
  roster = sub(roster, 1) .. me.owner .. ':' .. decimal(now + membership, 16) .. ','
end
local age = returned < expected and now >= created and now - created or NONE
local recovery = (returned > 0 and RECOVERY_MILLIS or SUSPECT_MILLIS) - age
local processes = max(#roster / MEMBER, returned > 0 and age < REMEMBER_MILLIS and expected or 1)

local function line_at(from)
  local p, last = report(record, from)
  if not p then
    return nil
  end
  local found, stop, renewed, since, held, told = find(record, STATE, last + 1)
  if not found then
    return nil
  end
  p.renewed, p.since, p.held, p.told = min(renewed + 0, now), min(since + 0, now), held + 0, told + 0
  p.text = sub(record, from, stop)
  return p
end

-- The lines are a queue: a process that returns a permit goes to the back.
local own = find(record, '\n' .. me.owner, 1, true)
local before = own and line_at(own + 1)
local live = before and before.renewed + before.lease > now
if live and before.seq >= me.seq then
  -- A repeated or overtaken report must not return permits that were granted since.
  me = before
end
local stays = live and me.held >= before.held
me.since = stays and before.since or now
local new_waits = me.awaited ~= '' and not (live and before.awaited == me.awaited)
local blocked = new_waits and find(me.awaited, '[NB]')

-- Waiters too far back to affect any answer are not parsed, which keeps large fleets cheap.
local all, placed, ahead = {}, false, 0
while blocked or ahead <= me.size do
  local p = line_at(at + 1)
  if not p then
    at = #record
    break
  end
  at = at + #p.text
  if p.owner == me.owner then
    if stays then
      all[#all + 1], placed = me, true
    end
  elseif p.renewed + p.lease > now then
    all[#all + 1] = p
    ahead = ahead + (p.held == 0 and p.foreground > 0 and 1 or 0)
  end
end
local front, back = sub(record, at + 1), ''
if before and own >= at then
  front, back = sub(record, at + 1, own), sub(record, own + #before.text + 1)
end
if not placed then
  all[#all + 1] = me
end

local size = me.size
for i = 1, #all do
  size = min(size, all[i].size)
end
local free = size
for i = 1, #all do
  local p = all[i]
  p.gets = p.held
  free = free - p.held
end

-- How many permits it takes to raise every process's field to a level, within its demand.
local function cost(field, demand, level)
  local sum = 0
  for i = 1, #all do
    local p = all[i]
    local missing = (p[demand] < level and p[demand] or level) - p[field]
    sum = missing > 0 and sum + missing or sum
  end
  return sum
end

-- Divides permits by max-min fairness and returns the rest. Those that do not divide evenly go to
-- the front of the queue, or, when rounding up, count for everybody.
local function divide(permits, field, demand, round_up)
  if permits <= 0 then
    return 0
  end
  local low, high = 0, size
  while low < high do
    local middle = floor((low + high + 1) / 2)
    if cost(field, demand, middle) <= permits then
      low = middle
    else
      high = middle - 1
    end
  end
  local rest = permits - cost(field, demand, low)
  local uneven = round_up and rest > 0
  for i = 1, #all do
    local p = all[i]
    p[field] = max(p[field], min(p[demand], low))
    if (rest > 0 or uneven) and p[field] == low and p[demand] > low then
      p[field], rest = low + 1, rest - 1
    end
  end
  return rest
end

divide(divide(recovery > 0 and 0 or free, 'gets', 'foreground'), 'gets', 'wanted')
divide(divide(size, 'fair', 'foreground', true), 'fair', 'wanted', true)

-- How many processes get less than they ask for, and the least that one of them gets.
local function shortage(demand)
  local count, least = 0, NONE
  for i = 1, #all do
    local p = all[i]
    if p.gets < p[demand] then
      count, least = count + 1, min(least, p.gets)
    end
  end
  return count, least
end

local short_foreground, least_foreground = shortage('foreground')
local short, least = shortage('wanted')
local queue = #all + (#front + #back) / TYPICAL_LINE
local turn = min(TURN_MILLIS, floor(ROUND_MILLIS * size / queue) + 1)
if min(me.gets, me.fair) > me.held then
  me.held, me.since = min(me.gets, me.fair), now
end

local again = recovery > 0 and recovery or me.lease
local ttl = #roster > 0 and sub(roster, -17, -2) - now or 0
if at < #record then
  ttl = max(ttl, read('PTTL', V))
end
local holders, waiters, last = {text = ''}, {text = ''}, {text = ''}
local out = {awaited = '', owner = ''}
for i = 1, #all do
  local p = all[i]
  p.allowed = min(p.gets, p.fair)
  -- After its turn, a process passes one permit on to a process that has fewer.
  local owes = recovery <= 0 and (p.held > p.foreground and least or least_foreground) < p.held
  if free < 0 or (owes and now - p.since >= turn) then
    p.allowed = max(0, min(p.allowed, p.held - 1))
  elseif owes and p == me then
    again = min(again, p.since + turn - now)
  end
  p.contention = 1
  if short_foreground > (p.gets < p.foreground and 1 or 0) then
    p.contention = 3
  elseif short > (p.gets < p.wanted and 1 or 0) or p.allowed < p.held then
    p.contention = 2
  end
  -- A process is notified when the answer that it would get has changed.
  local told = p.allowed * 8 + (p.held > 0 and p.contention or 0) + (owes and 4 or 0)
  if p ~= me then
    if told ~= p.told or (new_waits and p.wanted > (blocked and 0 or p.foreground)) then
      out.owner = out.owner .. ' ' .. p.owner
    end
    out.awaited = out.awaited .. p.awaited
    if me.gets < me.wanted then
      again = min(again, p.renewed + p.lease - now)
    end
  end
  if p.held > 0 or p.wanted > 0 or p.awaited ~= '' then
    ttl = max(ttl, p.renewed + p.lease - now)
    if p.renewed == now or p == me or told ~= p.told then
      p.text = p.line .. ' ' .. plain(p.renewed) .. ' ' .. plain(p.since) .. ' ' .. plain(p.held)
        .. ' ' .. plain(told) .. '\n'
    end
    local part = p.held > 0 and holders or (p == me and not placed and last or waiters)
    part.text = part.text .. p.text
  end
end

if ttl > 0 then
  -- First, because it is never refused under OOM, and then the SET is not either.
  write('PEXPIRE', V, plain(ttl))
  write('SET', V, 'PDL1 ' .. plain(created) .. ' ' .. plain(expected) .. ' ' .. plain(returned)
    .. ' ' .. sub(roster, 1) .. '\n' .. holders.text .. waiters.text .. sub(front, 1)
    .. last.text .. sub(back, 1), 'PX', plain(ttl))
else
  write('DEL', V)
end
if out.owner ~= '' or #roster ~= #listed then
  publish(plain(processes) .. out.owner)
end
return answer('PERMITS') .. ' ' .. plain(me.allowed) .. ' ' .. plain(size) .. ' '
  .. plain(processes) .. ' ' .. plain(again) .. ' ' .. sub('NRF', me.contention, me.contention)
  .. ' ' .. out.awaited
