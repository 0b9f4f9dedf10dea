-- Copyright The Paddock Authors
-- SPDX-License-Identifier: Apache-2.0
--
-- Most Redlock scripts begin with this file. It reads what is needed to decide whether this server
-- may vote on who gets a lock. redlock_common.lua explains that decision and describes the keys.

--#include lease_start.lua

local voter_key = KEYS[3]

local find = string.find

local server_info = redis.pcall('INFO', 'server')
local voter = redis.pcall('HMGET', voter_key, 'r', 'f', 'w')

-- voting_group is the fingerprint stored in the voter key: a hash of the Redlock settings that a
-- client must have for this server to grant it locks. It is false or nil if the server has no
-- fingerprint, has restarted since it was admitted, or if this quick check cannot tell. The stored
-- run ID must have all 40 digits, because find would also match a prefix.
local voting_group = time_millis ~= '' and type(server_info) == 'string' and voter[1]
  and #voter[1] == 40 and find(server_info, '\nrun_id:' .. voter[1], 1, true) and voter[2]
