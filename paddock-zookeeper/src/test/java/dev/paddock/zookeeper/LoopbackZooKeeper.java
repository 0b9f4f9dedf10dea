/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import dev.paddock.testkit.internal.Ports;
import java.util.Map;
import org.apache.curator.test.InstanceSpec;
import org.apache.curator.test.TestingServer;

/** Starts test servers on the loopback interface. By default, they listen on every address. */
final class LoopbackZooKeeper {
  private static final String HOST = "127.0.0.1";
  private static final int DEFAULT = -1;

  private LoopbackZooKeeper() {}

  static TestingServer start() throws Exception {
    return start(DEFAULT);
  }

  static TestingServer start(int tickMillis) throws Exception {
    Map<String, Object> settings = Map.of("clientPortAddress", HOST);
    return new TestingServer(
        new InstanceSpec(
            null, Ports.reserve(), DEFAULT, DEFAULT, true, 1, tickMillis, DEFAULT, settings, HOST),
        true);
  }
}
