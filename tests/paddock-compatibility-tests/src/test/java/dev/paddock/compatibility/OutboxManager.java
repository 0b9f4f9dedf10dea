/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import javax.sql.DataSource;
import org.springframework.boot.builder.SpringApplicationBuilder;

/** The kinds of Spring cache manager, each of which writes its own kinds of outbox row. */
enum OutboxManager {
  ADOPTED,
  CUSTOM_WRITER,
  OWN_MANAGER;

  AdoptedApplication start(String redisUri, DataSource database) {
    SpringApplicationBuilder builder =
        switch (this) {
          case ADOPTED -> AdoptedApplication.on(redisUri);
          case CUSTOM_WRITER -> Front.CUSTOM_WRITER.on(redisUri);
          case OWN_MANAGER -> AdoptedApplication.withoutCacheType(redisUri);
        };
    return new AdoptedApplication(AdoptedApplication.withOutbox(builder, database));
  }
}
