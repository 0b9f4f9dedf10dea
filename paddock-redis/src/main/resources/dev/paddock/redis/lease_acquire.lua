-- LEASE_ACQUIRE: grants a lease that nobody holds, with a new fencing token.
--
-- KEYS       1 L, 2 C
-- ARGV       1 owner, 2 lease ms without leading zeros, 3 not after (server ms), 4 who waits
--            (NOBODY, REQUESTER if refused, OTHERS in any case), 5 the requester's place, 6 the line
--            from its place on if its turn has come, else empty, 7 holder label, 8 predecessor: an
--            owner that is done with the lease, or empty, 9 the lowest acceptable token, 19 digits
-- Reply      status (GRANTED, HELD, TOO_LATE), now, token (the holder's if held, zeros if too late),
--            ms left (zeros unless held), and HANDED_OVER if the predecessor's lease was replaced
-- Invariant  The token is greater than each granted before in the bucket, and no less than the
--            server's time in microseconds and the requester's lowest acceptable token. So a lost
--            counter restarts above every token that the requester has seen, and above all others if
--            the clocks differ by less than the loss takes. The counter comes first: a server out of
--            memory refuses it, and nothing has happened then. A replay gets the same token.

local owner, lease_digits, waiting, place, turn = ARGV[1], ARGV[2], ARGV[4], ARGV[5], ARGV[6]
local label, predecessor, lowest = ARGV[7] or '', ARGV[8] or '', ARGV[9] or ''

-- Whose turn it was takes those behind it along.
local line = sub(turn, 10)

-- A handover keeps the line, without this process.
local holder = predecessor ~= '' and redis.pcall('HMGET', L, 'o', 'q')
local handover = holder and holder[1] == predecessor
if handover then
  line = holder[2] or ''
  local from, to = string.find(line, place, 1, true)
  if from then
    line = sub(line, 1, from - 1) .. sub(line, to + 1)
  end
end
if waiting == 'OTHERS' then
  line = line .. place
end

-- The usual case: nobody holds it, and the clock is ahead of the counter and the requester's tokens.
local counted = false
if time_millis ~= '' and time_millis <= ARGV[3] and lowest <= '000' .. time_micros
  and (handover or redis.pcall('PTTL', L) == -2) then
  local last = redis.pcall('GET', C)
  if not last or (type(last) == 'string' and #last == #time_micros and last < time_micros) then
    counted = not redis.pcall('SET', C, time_micros).err
    local granted = '000' .. time_micros
    if counted and type(redis.pcall('HSET', L, 'o', owner, 'g', granted, 'q', line, 'h', label)) == 'number'
      and redis.pcall('PEXPIRE', L, lease_digits) == 1 then
      if handover then
        return {'GRANTED', time_millis, granted, '0000000000000000', 'HANDED_OVER'}
      end
      return {'GRANTED', time_millis, granted, '0000000000000000'}
    end
  end
end

-- rules.lua

wrote = counted
local lease_millis, not_after = number(lease_digits), number(ARGV[3])

local function answer(status, granted, millis)
  return {status, now_digits(), granted, decimal(millis, 16)}
end

if now > not_after then
  return answer('TOO_LATE', ZEROS, 0)
end

local PLACE = 9
-- About a hundred processes; those beyond find out by themselves.
local LINE_MAX = 900

-- A line with those of another behind it who are not in it yet.
local function joined(front, behind)
  for i = 1, #behind, PLACE do
    local one = sub(behind, i, i + PLACE - 1)
    if #front < LINE_MAX and not find(front, one, 1, true) then
      front = front .. one
    end
  end
  return front
end

local held = lease()
if held.owner == owner then
  keep(lease_millis)
  return answer('GRANTED', held.token, 0)
end
if read('PTTL', L) ~= -2 then
  if waiting ~= 'NOBODY' then
    -- Those whose turn had come before somebody overtook them stay in front.
    -- A requester that is already in the line was not overtaken, and keeps its position.
    local now_waiting = find(held.line, place, 1, true) and joined(held.line, turn)
      or joined(joined(turn, held.line), place)
    if now_waiting ~= held.line then
      write('HSET', L, 'q', now_waiting)
    end
  end
  return answer('HELD', held.token, left(lease_millis))
end

write('INCR', C)
local granted = token(read('GET', C))
local least = token(micros())
if least < lowest then
  least = lowest
end
if not granted or granted < least then
  granted = least
  write('SET', C, sub(least, find(least, '[1-9]') or TOKEN_DIGITS))
end
write('HSET', L, 'o', owner, 'g', granted, 'q', line, 'h', label)
write('PEXPIRE', L, lease_digits)
return answer('GRANTED', granted, 0)
