-- PROBE: Tries each data command of the cache scripts, so that a missing permission shows early.
--
-- KEYS[1]    A value key that the application does not use.
-- KEYS[2]    Its lease key, on which the commands are tried.
-- Reply      DONE and the server time. If a command is refused, the script fails with its error.
-- Invariant  The value key is never written. The lease key is deleted afterwards, or expires within
--            a second if a command fails.

--#include common.lua
--#include rules.lua

-- Run SET first, so that the probe fails if Redis is out of memory. Redis checks its memory limit
-- only for a script's first write.
write('SET', lease_key, '-', 'PX', '1000')
write('SETRANGE', lease_key, '0', '-')
write('PEXPIRE', lease_key, '1000')
read('PTTL', lease_key)
read('GETRANGE', lease_key, '0', '0')
read('STRLEN', lease_key)
read('GET', lease_key)
write('DEL', lease_key)
return status_reply('DONE')
