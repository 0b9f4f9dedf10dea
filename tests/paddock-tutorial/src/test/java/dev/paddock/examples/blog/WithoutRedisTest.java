/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.blog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

@SpringBootTest(properties = {"spring.cache.type=simple", "paddock.enabled=false"})
class WithoutRedisTest {
  @Autowired Posts posts;
  @Autowired ReportJob job;
  @MockitoBean Database database;
  @MockitoBean Reports reports;

  @Test
  void find_calledTwice_isCachedInMemory() {
    when(database.findPost(42)).thenReturn("first", "second");

    assertThat(posts.find(42)).isEqualTo("first");
    assertThat(posts.find(42)).isEqualTo("first");
  }

  @Test
  void reportJob_withNoLockConfigured_stillWritesTheReport() {
    job.report();

    verify(reports).write();
  }
}
