-- GENERATION: identifies the server process and its replication history.
--
-- KEYS       1 V, which only selects the server
-- ARGV       1 anything, or nothing: whether to list the nodes of a cluster
-- Reply      the sections "server" and "replication" of INFO, or if that is denied a line
--            "process:" with the identity from process.lua; then CLUSTER NODES, if it is permitted
-- Invariant  Writes nothing.

local function text(reply)
  return type(reply) == 'string' and reply or ''
end

local info = text(redis.pcall('INFO', 'server')) .. '\n' .. text(redis.pcall('INFO', 'replication'))
local denied = info == '\n'
if denied then
  info = 'process:' .. process()
end
if ARGV[1] and (denied or string.find(info, '_mode:cluster', 1, true)) then
  return info .. '\n' .. text(redis.pcall('CLUSTER', 'NODES'))
end
return info
