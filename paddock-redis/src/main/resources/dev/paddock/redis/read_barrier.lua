-- READ_BARRIER: Returns when a tag or a whole cache was last invalidated.
--
-- This is a script so that it runs on the primary. A plain GET might go to a replica that lags
-- behind.
--
-- KEYS[1]    The marker: the key that holds the invalidation time (see marker_rules.lua).
-- KEYS[2]    Not used.
-- Reply      RAISED, the server time, and the invalidation time in ms, or zeros if there is none.
--            The status is always RAISED, so that the reply has the same form as RAISE_BARRIER's.
-- Invariant  The script writes nothing.

--#include common.lua
--#include rules.lua

local marker = read_header()
return status_reply('RAISED') .. ' ' .. (marker and sub(marker.identity, 18, 33) or NO_MILLIS)
