-- ADOPTED_EVICT: One key.
--
-- KEYS[1]    The application's cached value, which this script deletes.
-- KEYS[2]    Its lease record, which gets a mark (see adopted_mark.lua). Later keys are deleted.
-- Reply      An empty string.
-- Invariant  Afterwards, no key is left except the mark, which a full Redis refuses. Each eviction
--            sends this text and its title, so keep both short (see decision 0254).

local err = redis.pcall('SET', KEYS[2], 'E', 'PX', '5000').err
redis.call('DEL', KEYS[1], unpack(KEYS, err and 2 or 3))
return ''
