/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.blog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.AdditionalAnswers.answersWithDelay;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

class PostsTest extends WithRedis {
  @Autowired Posts posts;
  @MockitoBean Database database;

  @Test
  void find_calledConcurrently_queriesOnce() throws Exception {
    when(database.findPost(42)).then(answersWithDelay(200, call -> "Hello"));
    Callable<String> request = () -> posts.find(42);

    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (Future<String> answer : threads.invokeAll(Collections.nCopies(10, request))) {
        assertThat(answer.get()).isEqualTo("Hello");
      }
    } finally {
      threads.shutdown();
    }

    verify(database, times(1)).findPost(42);
  }
}
