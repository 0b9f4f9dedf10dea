-- Copyright The Paddock Authors
-- SPDX-License-Identifier: Apache-2.0

-- Times are milliseconds since 1970 by the database's clock.
-- The constraint provides the index: a separate statement would block writers even if it exists.
CREATE TABLE IF NOT EXISTS paddock_outbox (
  id BYTEA NOT NULL PRIMARY KEY,
  outbox_name VARCHAR(100) NOT NULL,
  cache_name VARCHAR(100) NOT NULL,
  payload BYTEA NOT NULL,
  state BIGINT NOT NULL,
  created_at BIGINT NOT NULL,
  due_at BIGINT NOT NULL,
  CONSTRAINT paddock_outbox_due UNIQUE (outbox_name, state, due_at, id)
);
