-- Follows rules.lua in the marker scripts. V is a marker. For a cache's marker, L is the log of tag
-- invalidations: a ring of fixed-width entries. V counts them, so a lost log is noticed.

local LOG_ENTRIES, LOG_ENTRY = 4096, 8

local version, barrier, logged = NO_EPOCH, NO_MILLIS, 0
local marker = stored()
if marker then
  version, barrier, logged = marker.epoch, sub(marker.identity, 18, 33), marker.seq
end
local ttl_left = read('PTTL', V)

local function marker_reply()
  return answer('DONE') .. ' ' .. version .. ' ' .. barrier .. ' ' .. decimal(logged, 10) .. ' '
    .. decimal(ttl_left > 0 and ttl_left or 0, 16)
end
