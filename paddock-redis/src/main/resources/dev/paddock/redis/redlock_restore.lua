-- REDLOCK_RESTORE: copies a lease that a majority has just extended to a server that lacks it.
--
-- KEYS       1 L
-- ARGV       1 owner, 2 lease ms without leading zeros, 3 token, 4 not after (server ms),
--            5 holder label
-- Reply      status (EXTENDED if restored, else LOST), now
-- Invariant  Never replaces a lease and issues no token. Marks the copy with r.

if now > number(ARGV[4]) or read('PTTL', L) ~= -2 then
  return {'LOST', now_digits()}
end
write('HSET', L, 'o', ARGV[1], 'g', token(ARGV[3]), 'q', '', 'h', ARGV[5], 'r', '1')
write('PEXPIRE', L, ARGV[2])
return {'EXTENDED', now_digits()}
