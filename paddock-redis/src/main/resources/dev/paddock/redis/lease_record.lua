-- Copyright The Paddock Authors
-- SPDX-License-Identifier: Apache-2.0
--
-- A cache's lease record is one string of fixed-width fields, separated by spaces. This file gives
-- each field's position, and docs/internals/protocol.md its format. Scripts use the names like
-- this:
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
-- which are filled with placeholders if they are unused.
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
