-- GENERATION: Returns the IDs that tell a client whether the server has restarted or failed over.
--
-- KEYS[1]    Any key. It only routes the script to the right server.
-- ARGV[1]    Optional. If it is present, the nodes of a cluster are listed too.
-- Reply      One string with the "server" and "replication" sections of INFO. If INFO is denied, it
--            has "process:" and the ID from process.lua instead. The output of CLUSTER NODES
--            follows if it was requested, the server is a cluster node, and the command is
--            permitted.
-- Invariant  The script writes nothing.

--#include process.lua

local wants_nodes = ARGV[1]

local function text_or_empty(reply)
  return type(reply) == 'string' and reply or ''
end

local info = text_or_empty(redis.pcall('INFO', 'server')) .. '\n'
  .. text_or_empty(redis.pcall('INFO', 'replication'))
local info_denied = info == '\n'
if info_denied then
  info = 'process:' .. process_identity()
end
if wants_nodes and (info_denied or string.find(info, '_mode:cluster', 1, true)) then
  return info .. '\n' .. text_or_empty(redis.pcall('CLUSTER', 'NODES'))
end
return info
