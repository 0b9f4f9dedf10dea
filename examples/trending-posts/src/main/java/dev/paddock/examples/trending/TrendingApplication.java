/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.trending;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.EnableCaching;

/** The entry point of the example application. */
@SpringBootApplication
@EnableCaching
public class TrendingApplication {
  public static void main(String[] options) {
    SpringApplication.run(TrendingApplication.class, options);
  }
}
