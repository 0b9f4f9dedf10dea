/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.docs;

import org.springframework.boot.cache.autoconfigure.RedisCacheManagerBuilderCustomizer;
import org.springframework.context.annotation.Bean;

/** The example of the guide to evictions. It only has to compile. */
class EvictionExamples {
  @Bean
  RedisCacheManagerBuilderCustomizer evictAfterCommit() {
    return builder -> builder.transactionAware();
  }
}
