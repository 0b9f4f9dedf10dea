/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.blog;

import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

/** Stands in for a slow database. Each result says which query produced it. */
@Component
class Database {
  private final AtomicInteger queries = new AtomicInteger();
  private final int port;

  Database(@Value("${server.port:8080}") int port) {
    this.port = port;
  }

  String findPost(long id) {
    int query = queries.incrementAndGet();
    try {
      Thread.sleep(2_000);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("the query was interrupted", e);
    }
    return "Post " + id + ", from query " + query + " of instance " + port + "\n";
  }
}
