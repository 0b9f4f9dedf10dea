-- Copyright The Paddock Authors
-- SPDX-License-Identifier: Apache-2.0
--
-- The prelude of each script of leases; the client puts it in front of the script's own text.
--
-- KEYS       1 the lease L, which is also the channel of hints; 2 the counter C of its bucket
--            (the last argument instead, during slot migration)
-- L          a hash: o owner, g fencing token, q who waits: the line, h holder label (optional).
--            Always with a TTL
-- Line       the places of processes, one behind the other: 8 hexadecimal digits and a comma each;
--            empty if nobody waits. It is sent with the hint, and whoever is first in it takes it
--            along into the next lease. Only who is told first depends on it, so it may be lost
-- C          the last token granted in the bucket, decimal. Never with a TTL
-- Numbers    decimal digits. A token may pass 2^53, above which Lua loses digits: it is never a
--            number here, and compared as text of a fixed width
-- Reply      bulk strings, none nil: status, server time in ms, then what the script adds

local L, C = KEYS[1], KEYS[2] or ARGV[#ARGV]

local find, format, sub = string.find, string.format, string.sub
local floor = math.floor

local TOKEN_DIGITS = 19
local ZEROS = '0000000000000000000'

-- A whole number that is not negative to so many digits, 16 at most.
local function decimal(n, width)
  local low = n % 100000000
  return sub(format('%08d%08d', (n - low) / 100000000, low), 17 - width)
end

-- Digits to a token of fixed width; nil for anything else.
local function token(text)
  if text and #text <= TOKEN_DIGITS and find(text, '^[0-9]+$') then
    return sub(ZEROS, 1 + #text) .. text
  end
  return nil
end

local function failed(reply)
  return type(reply) == 'table' and reply.err
end

-- commands.lua

local clock = read('TIME')
local now = clock[1] * 1000 + floor(clock[2] / 1000)

-- The server's time in microseconds, as digits: the least that a token may be.
local function micros()
  return clock[1] .. sub('000000' .. clock[2], -6)
end

-- The server's time in milliseconds, as replies have it.
local function now_digits()
  return sub(ZEROS, 1, 13 - #(clock[1] .. '')) .. clock[1] .. sub('000000' .. clock[2], -6, -4)
end

local function lease()
  local f = read('HMGET', L, 'o', 'g', 'q', 'h')
  local line = f[3] or ''
  return {
    owner = f[1] or '', token = token(f[2]) or ZEROS, line = line, awaited = line ~= '',
    label = f[4] or ''
  }
end

-- How long L lasts yet. A lease without a TTL would be held for ever: nobody of ours makes one, and
-- one that is found lasts as long as the requester's would. A lease in its last millisecond has 1 left,
-- because 0 means unknown to the client.
local function left(millis)
  local ttl = read('PTTL', L)
  if ttl == -1 then
    write('PEXPIRE', L, plain(millis))
    return millis
  end
  return (ttl < 0 and 0) or (ttl == 0 and 1) or ttl
end

-- Makes L last at least so long; never shortens it.
local function keep(millis)
  if read('PTTL', L) < millis then
    write('PEXPIRE', L, plain(millis))
  end
end
