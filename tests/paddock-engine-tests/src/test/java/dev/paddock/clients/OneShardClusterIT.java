/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.Cache;
import dev.paddock.LeaseLock;
import dev.paddock.Paddock;
import dev.paddock.StoreException;
import dev.paddock.testkit.RedisConsole;
import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests failover in a one-shard cluster, where only a replica can report the new topology. */
@Tag("ci")
final class OneShardClusterIT extends ClientSuite {
  private RedisServerProcess node(String busPort) {
    return closing(
        RedisServerProcess.start(
            "--cluster-enabled",
            "yes",
            "--cluster-port",
            busPort,
            "--repl-diskless-sync-delay",
            "0",
            // Ping the replica often, because CLUSTER SLOTS lists it only after it has received
            // data.
            "--repl-ping-replica-period",
            "1"));
  }

  @Test
  void onlyPrimaryDies_andItsReplicaTakesOver_putsAndLocksSucceedAgain() throws IOException {
    String busPort = freePort();
    RedisServerProcess seed = node(busPort);
    RedisConsole replica = node(freePort()).console();
    seed.console().command("CLUSTER", "ADDSLOTSRANGE", 0, 16383);
    String id = seed.console().text("CLUSTER", "MYID");
    replica.command("CLUSTER", "MEET", "127.0.0.1", seed.port(), busPort);
    until(() -> replica.text("CLUSTER", "NODES").contains(id));
    replica.command("CLUSTER", "REPLICATE", id);
    until(() -> listsAReplica(seed) && seed.console().text("CLUSTER", "INFO").contains("state:ok"));
    Cache<String, String> cache =
        strings(closing(Paddock.newBuilder().store(client.store(seed.uri())).build())).build();
    LeaseLock lock = closing(LeaseLock.newBuilder().store(client.leases(seed.uri())).build());
    assertCaches(cache, "before");

    seed.kill();
    replica.command("CLUSTER", "FAILOVER", "TAKEOVER");

    await()
        .atMost(LIMIT)
        .ignoreExceptionsInstanceOf(StoreException.class)
        .untilAsserted(() -> {
          cache.put("after", "v");
          assertThat(lock.tryAcquire("job", LEASE)).isPresent();
        });
    assertThat(replica.command("EXISTS", "c:after")).isEqualTo(1L);
  }

  private static boolean listsAReplica(RedisServerProcess node) {
    List<?> range = (List<?>) ((List<?>) node.console().command("CLUSTER", "SLOTS")).get(0);
    // A slot range has four elements once it lists the replica: first slot, last slot, primary,
    // replica.
    return range.size() == 4;
  }
}
