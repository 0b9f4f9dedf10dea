-- Copyright The Paddock Authors
-- SPDX-License-Identifier: Apache-2.0
--
-- This file defines the helpers that the Redlock scripts share. It must follow redlock_start.lua.
--
-- With Redlock, a client holds a lock once a majority of independent servers have each granted it a
-- lease. One server's grant is called a vote. A server that has restarted or been flushed may have
-- forgotten its votes, so it must not vote again until redlock_readmit.lua has readmitted it. That
-- holds even if it has restored its data from disk, which may lack the latest writes.
--
-- The lease key is as in lease_common.lua, except that its field q is just 1 if a process is
-- waiting, and that its field r marks a copy made by redlock_restore.lua.
--
-- The counter key is a hash without a TTL. It maps each bucket of lock names to its last fencing
-- token, without leading zeros.
--
-- The voter key is a hash without a TTL. The server may vote if the field r equals its current run
-- ID, and the field f equals the fingerprint that the client sends.
--   r  The server's run ID from INFO, which changes at every restart.
--   f  The fingerprint of the server's group, which is the set of servers that vote together. It is
--      a hash of their configured names and the longest allowed lease. All clients must agree on
--      those.
--   w  When the server began to wait for readmission, in ms.

--#include lease_common.lua

if is_error(server_info) then
  raise(server_info)
end
if is_error(voter) then
  raise(voter)
end

local run_id = voting_group and voter[1]
if not run_id then
  local from, to = find(server_info, 'run_id:[0-9a-f]+')
  run_id = from and sub(server_info, from + 7, to) or ''
end

-- Returns VOTING if this server may vote in the given group, FOREIGN if it belongs to another
-- group, or AMNESIA if it may have lost data and has not been readmitted yet.
local function voting_status(fingerprint)
  if voter[2] and voter[2] ~= fingerprint then
    return 'FOREIGN'
  end
  if run_id == '' or voter[1] ~= run_id or not voter[2] then
    return 'AMNESIA'
  end
  return 'VOTING'
end

-- Removes a token's leading zeros, because HINCRBY rejects a counter that has any.
local function unpad_token(token)
  return sub(token, find(token, '[1-9]') or TOKEN_DIGITS)
end
