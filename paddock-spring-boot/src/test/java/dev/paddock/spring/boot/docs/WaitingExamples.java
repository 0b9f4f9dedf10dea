/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.docs;

import dev.paddock.FillTimeoutException;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;

/** The examples of the guides to refresh, waiting and load limits. They only have to compile. */
final class WaitingExamples {
  interface Database {
    String findHeadline(String topic);
  }

  private final Database database;

  WaitingExamples(Database database) {
    this.database = database;
  }

  @Cacheable("headlines")
  public String headline(String topic) {
    return database.findHeadline(topic);
  }

  @ExceptionHandler(FillTimeoutException.class)
  ResponseEntity<String> stillLoading() {
    return ResponseEntity.status(503).body("Still loading. Please try again.");
  }
}
