-- SCAN: Runs one step of SCAN on the server that holds a given key.
--
-- KEYS[1]    Any key. It only routes the script to the right server.
-- ARGV[1..5] The arguments of SCAN: the cursor, MATCH and a pattern, and COUNT and a number.
-- Reply      A flat array: the next cursor, followed by the keys that were found.
-- Invariant  The script writes nothing.

local cursor, match_option, pattern, count_option, count =
  ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]

local step = redis.call('SCAN', cursor, match_option, pattern, count_option, count)
local reply = {step[1]}
for i = 1, #step[2] do
  reply[i + 1] = step[2][i]
end
return reply
