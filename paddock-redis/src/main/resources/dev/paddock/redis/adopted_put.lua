-- ADOPTED_PUT: an application's SET, which also fences the loads of its key.
--
-- KEYS       1 V, then its lease records on one or both routes
-- ARGV       1 the value, 2 TTL ms (0 for no expiry)
-- Reply      STORED
-- Invariant  SET comes first, so that it is refused under OOM as the plain command is.

if ARGV[2] == '0' then
  redis.call('SET', KEYS[1], ARGV[1])
else
  redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
end
redis.call('DEL', unpack(KEYS, 2))
return 'STORED'
