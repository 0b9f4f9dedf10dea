-- Copyright The Paddock Authors
-- SPDX-License-Identifier: Apache-2.0

-- Times are milliseconds since 1970 by the database's clock.
CREATE TABLE IF NOT EXISTS paddock_outbox (
  id BINARY(16) NOT NULL PRIMARY KEY,
  outbox_name VARCHAR(100) NOT NULL,
  cache_name VARCHAR(100) NOT NULL,
  payload LONGBLOB NOT NULL,
  state BIGINT NOT NULL,
  created_at BIGINT NOT NULL,
  due_at BIGINT NOT NULL,
  INDEX paddock_outbox_due (outbox_name, state, due_at)
) ENGINE = InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
