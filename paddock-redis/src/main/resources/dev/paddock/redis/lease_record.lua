-- Copyright The Paddock Authors
-- SPDX-License-Identifier: Apache-2.0
--
-- A cache's lease record is one string of fixed-width fields, separated by spaces. This file gives
-- each field's position and format. Numbers are decimal, times are milliseconds on the server's
-- clock, and IDs are in lower-case hexadecimal. An owner of dashes stands for none, and so does an
-- epoch or a time of zeros. Scripts use the names like this:
--
--   sub(text, NOTE.first, NOTE.last)                  Lua counts bytes from 1.
--   write('SETRANGE', lease_key, NOTE.offset, note)   Redis counts from 0, and takes a string.
--
-- This file is never sent to Redis, which would have to build these tables on every call. Instead,
-- the Java class ScriptFiles replaces each name with its number when it reads a script.

local OWNER     = {offset =   0, length =  32}
local EPOCH     = {offset =  33, length =  16}
local SEQ       = {offset =  50, length =  10} -- The sequence number of the latest load.
local DEADLINE  = {offset =  61, length =  16}
local DURATION  = {offset =  78, length =  16} -- How many milliseconds the lease was granted for.
local HOLD_OFF  = {offset =  95, length =  16} -- No lease is granted before this time.
local AWAITED   = {offset = 112, length =   1} -- 1 if a client is waiting for the load to end.
local DEGRADED  = {offset = 114, length =  32} -- Who runs an extra load beside the lease holder's.

-- The remaining fields are optional. A record that has one of them also has all the earlier ones,
-- which are filled with dashes or zeros if they are unused.
--
-- NOTE has 13 digits for the usual load time in ms (0 if unknown), 2 for the number of earlier
-- hedges, and 1 for the phase: 1 queued for a permit, 2 running without a database connection,
-- 3 running with one, and 4 waiting for a commit. NOTED_AT is when it was written.
--
-- TALLY has a 0 and then three counts of five digits (see rules.lua). FILLED_BY is 0 if the stored
-- value is older than the epoch. CONFIRMS counts up to 3, and 4 means that the next delete gets no
-- confirming load either.
local DIGEST    = {offset = 147, length =  40} -- The SHA-1 of a stored value that has no header.
local FILLED_BY = {offset = 188, length =  10} -- The sequence number of the load that stored it.
local NOTED_AT  = {offset = 199, length =  16}
local NOTE      = {offset = 216, length =  16} -- The holder's progress report for waiting clients.
local EXPIRY    = {offset = 233, length =  16} -- The stored value should exist until this time.
local TALLY     = {offset = 250, length =  16} -- Counts the loads that ended but stored nothing.
local EXCLUSIVE = {offset = 267, length =   1} -- 1 if only the lease holder may store a value.
local DOUBT     = {offset = 269, length =   1} -- Tracks evictions and deletes (see rules.lua).
local CONFIRMS  = {offset = 271, length =   1} -- Counts consecutive reloads that confirm a value.

-- These names each cover several adjacent fields.
local GRANT     = {offset =   0, length =  60} -- OWNER, EPOCH and SEQ, as clients send them.
local REQUIRED  = {offset =   0, length = 146} -- OWNER to DEGRADED, which every record has.
local OPTIONAL  = {offset = 146, length = 126} -- All optional fields, with the space before them.
