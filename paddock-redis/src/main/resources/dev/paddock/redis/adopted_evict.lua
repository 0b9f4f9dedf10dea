-- ADOPTED_EVICT: Evicts a key.
--
-- KEYS[1]    The application's cached value.
-- KEYS[2]    Its lease record, which gets a mark (see adopted_mark.lua). Later keys are deleted.
-- Reply      None.
-- Invariant  Afterwards, no key is left except the mark, which a full Redis refuses. Each eviction
--            sends this text, so keep it short: after NOSCRIPT, the retry of an EVALSHA would run
--            behind the application's next write of the key, and delete it.

local mark = redis.pcall('SET', KEYS[2], 'E', 'PX', '5000')
redis.call('DEL', KEYS[1], unpack(KEYS, mark.err and 2 or 3))
