-- GENERATION: identifies the server process and its replication history.
--
-- KEYS       1 V, which only selects the server
-- Reply      the sections "server" and "replication" of INFO, as far as they are permitted
-- Invariant  Writes nothing.

local server = redis.pcall('INFO', 'server')
local replication = redis.pcall('INFO', 'replication')
return (type(server) == 'string' and server or '') .. '\n'
  .. (type(replication) == 'string' and replication or '')
