/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.blog;

import org.springframework.cache.annotation.Cacheable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

@RestController
class Posts {
  private final Database database;

  Posts(Database database) {
    this.database = database;
  }

  @GetMapping("/posts/{id}")
  @Cacheable("posts")
  public String find(@PathVariable long id) {
    return database.findPost(id);
  }
}
