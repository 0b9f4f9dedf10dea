-- SCAN: one step of SCAN on the server that has a key.
--
-- KEYS       1 any key, which only selects the server
-- ARGV       the five arguments of SCAN
-- Reply      the next cursor, followed by the keys
-- Invariant  Writes nothing.

local step = redis.call('SCAN', ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5])
local reply = {step[1]}
for i = 1, #step[2] do
  reply[i + 1] = step[2][i]
end
return reply
