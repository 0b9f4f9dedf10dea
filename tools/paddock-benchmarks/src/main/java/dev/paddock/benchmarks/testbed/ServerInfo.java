/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.testbed;

import dev.paddock.benchmarks.BenchmarkException;
import dev.paddock.redis.internal.InfoReply;
import dev.paddock.testkit.RedisConsole;
import java.util.Map;

/** One reply to Redis's {@code INFO} command. */
public record ServerInfo(Map<String, String> fields) {
  public static ServerInfo of(RedisConsole redis, String section) {
    return new ServerInfo(InfoReply.parse(redis.text("INFO", section)));
  }

  public double number(String field) {
    String value = fields.get(field);
    if (value == null) {
      throw new BenchmarkException("Redis does not report " + field, null);
    }
    return Double.parseDouble(value);
  }

  public double cpuSeconds() {
    return number("used_cpu_sys") + number("used_cpu_user");
  }
}
