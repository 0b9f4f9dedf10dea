/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.workload;

import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;

/** A way in which Redis becomes unavailable, and the settings of the cache that meets it. */
public enum Outage {
  FROZEN("frozen") {
    @Override
    public void begin(RedisServerProcess server) {
      server.pause();
    }

    @Override
    public void end(RedisServerProcess server) {
      server.resume();
    }
  },
  KILLED("killed") {
    @Override
    public void begin(RedisServerProcess server) {
      server.kill();
    }

    @Override
    public void end(RedisServerProcess server) {
      server.restart();
    }
  },
  REPLICA("read-only") {
    @Override
    public void begin(RedisServerProcess server) {
      server.console().command("REPLICAOF", "127.0.0.1", "1");
    }

    @Override
    public void end(RedisServerProcess server) {
      server.console().command("REPLICAOF", "NO", "ONE");
    }
  },
  OUT_OF_MEMORY("out of memory") {
    @Override
    public void begin(RedisServerProcess server) {
      server.console().command("CONFIG", "SET", "maxmemory", "1");
    }

    @Override
    public void end(RedisServerProcess server) {
      server.console().command("CONFIG", "SET", "maxmemory", "0");
    }
  };

  public static final long LOAD_MILLIS = 100;
  public static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(1);
  public static final Duration OUTAGE_TTL = Duration.ofSeconds(5);

  private final String label;

  Outage(String label) {
    this.label = label;
  }

  public abstract void begin(RedisServerProcess server);

  public abstract void end(RedisServerProcess server);

  public String label() {
    return label;
  }
}
