/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static dev.paddock.testkit.internal.CloudRedisProxy.commandFailingWith;
import static dev.paddock.testkit.internal.CloudRedisProxy.rewriteScript;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Cache;
import dev.paddock.LeaseLock;
import dev.paddock.PaddockException;
import dev.paddock.StoreException;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.spi.StoreKey;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.CloudRedisProxy;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests caches and leases through a proxy that imitates managed Redis services. */
final class ManagedServiceIT extends ClientSuite {
  private static RedisServerProcess server;
  private CloudRedisProxy endpoint;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void reset() throws IOException {
    server.console().command("FLUSHALL");
    endpoint = closing(new CloudRedisProxy(server.port()));
  }

  private void assertWorks(String uri) {
    assertCaches(cache(uri).build(), "k");
    assertLocks(lock(uri), "job");
  }

  /** Counts the calls that fail before one succeeds. */
  private static int failuresOf(Consumer<String> call) {
    for (int failures = 0; failures < 10; failures++) {
      try {
        call.accept("try-" + failures);
        return failures;
      } catch (PaddockException e) {
        assertThat(e).isInstanceOf(StoreException.class);
      }
    }
    return Integer.MAX_VALUE;
  }

  @Test
  void proxyThatDisconnectsOnKeylessScripts_cachingAndLockingStillSucceed() {
    endpoint.commandRewriter =
        words ->
            words.get(0).startsWith("EVAL") && words.get(2).equals("0")
                ? CloudRedisProxy.HANG_UP
                : words;

    assertWorks(endpoint.uri());
  }

  @Test
  @Tag("ci")
  void clusterWithADeadShardAtTheStart_servesTheOtherShards() {
    RedisClusterProcess cluster = closing(RedisClusterProcess.start());
    cluster
        .nodes()
        .forEach(node -> node.console().command("CONFIG", "SET", "cluster-node-timeout", "600000"));
    RedisServerProcess healthy = cluster.masterOf(bytes("{a}"));
    cluster.masterOfSlot(0).kill();

    assertCaches(cache(healthy.uri()).build(), "{a}");
  }

  @Test
  @Tag("ci")
  void demotedPrimary_clientReconnectsAfterAtMostOneFailedWrite() {
    RedisServerProcess old = closing(RedisServerProcess.start());
    endpoint.backendPort = old.port();
    Cache<String, String> cache = cache(endpoint.uri()).build();
    LeaseLock lock = lock(endpoint.uri());
    assertCaches(cache, "k");

    endpoint.backendPort = server.port();
    old.console().command("REPLICAOF", "127.0.0.1", server.port());

    assertThat(failuresOf(key -> cache.put("k", "new"))).isLessThanOrEqualTo(1);
    assertThat(failuresOf(name -> lock.tryAcquire(name, LEASE).orElseThrow().close()))
        .isLessThanOrEqualTo(1);
    assertThat(server.console().text("GET", "c:k")).endsWith("new");
  }

  @Test
  void endpointStillPointingAtAReplica_clientReconnectsAfterTwoSecondsAndWritesSucceed() {
    endpoint.backendPort =
        closing(RedisServerProcess.start("--replicaof", "127.0.0.1", "" + server.port())).port();
    ManualClock clock = closing(new ManualClock());
    FillStore store = client.store(endpoint.uri()).open(clock, new StoreOptions(LIMIT, LIMIT));
    closing(store::close);
    Supplier<Boolean> write =
        () ->
            store
                .invalidate(StoreKey.of(bytes("k")), 0)
                .handle((done, error) -> error == null)
                .toCompletableFuture()
                .join();
    assertThat(List.of(write.get(), write.get())).containsOnly(false);

    endpoint.backendPort = server.port();
    assertThat(List.of(write.get(), write.get())).containsOnly(false);
    clock.advance(Duration.ofSeconds(2));

    assertThat(List.of(write.get(), write.get())).endsWith(true);
  }

  @Test
  @Tag("ci")
  void expiredCredentials_areReplacedByReconnecting() {
    Cache<String, String> cache = cache(endpoint.uri()).build();
    LeaseLock lock = lock(endpoint.uri());
    assertCaches(cache, "k");

    endpoint.expireCredentials();

    assertThat(failuresOf(cache::invalidate)).isLessThanOrEqualTo(1);
    assertThat(failuresOf(name -> lock.tryAcquire(name, LEASE).orElseThrow().close()))
        .isLessThanOrEqualTo(1);
  }

  @Test
  @Tag("ci")
  void connectionsClosedByTheServer_causeNoFailedCalls() {
    Cache<String, String> cache = cache(endpoint.uri()).build();
    LeaseLock lock = lock(endpoint.uri());
    assertCaches(cache, "k");

    endpoint.closeConnections();

    assertCaches(cache, "k");
    assertLocks(lock, "job");
  }

  @Test
  @Tag("ci")
  void silentlyDroppedConnections_areAllReplacedWithinSixTimeouts() {
    Cache<String, String> cache =
        strings(paddock(client.store(endpoint.uri()), Duration.ofSeconds(1)))
            .nearMaxEntries(10)
            .nearTimeToLive(Duration.ofMinutes(5))
            .build();
    LeaseLock lock = lock(client.leases(endpoint.uri()), Duration.ofSeconds(1));
    // Run many concurrent calls to fill the connection pool, if the client has one.
    IntStream.range(0, 500)
        .mapToObj(i -> cache.getAsync("k" + i, key -> "v"))
        .toList()
        .forEach(CompletableFuture::join);
    until(() -> cache.get("k", key -> "v") != null && !subscribers().isEmpty());
    List<String> dropped = subscribers();

    endpoint.blackHoleConnections();

    CompletableFuture<Integer> leases =
        CompletableFuture.supplyAsync(() -> timeoutsOf(name -> lock.tryAcquire(name, LEASE)));
    assertThat(timeoutsOf(cache::invalidate)).isLessThanOrEqualTo(6);
    assertThat(leases.join()).isLessThanOrEqualTo(6);
    until(() -> !dropped.containsAll(subscribers()));
  }

  /** Counts unanswered calls until one succeeds, but not those refused during a slow reconnect. */
  private static int timeoutsOf(Consumer<String> call) {
    AtomicInteger timeouts = new AtomicInteger();
    until(() -> {
      try {
        call.accept("try-" + timeouts);
        return true;
      } catch (StoreException e) {
        timeouts.addAndGet(e.mayHaveHappened() ? 1 : 0);
        return false;
      }
    });
    return timeouts.get();
  }

  private static List<String> subscribers() {
    return server
        .console()
        .text("CLIENT", "LIST", "TYPE", "pubsub")
        .lines()
        .map(line -> line.substring(0, line.indexOf(' ')))
        .toList();
  }

  @Test
  void timeCommandReturningIntegers_isAccepted() {
    endpoint.reportTimeAsIntegers();

    assertWorks(endpoint.uri());
  }

  @Test
  void serverReportingVersion6dot0_isAccepted() {
    endpoint.fakeRedisVersion("6.0");

    assertWorks(endpoint.uri());
  }

  @Test
  void proxyWithoutHelloInfoClientConfigOrSubscribe_cachingAndLockingStillSucceed() {
    Set<String> missing = Set.of("HELLO", "INFO", "CLIENT", "CONFIG", "SUBSCRIBE");
    endpoint.commandRewriter =
        words -> missing.contains(words.get(0)) ? commandFailingWith("ERR unknown command") : words;

    assertWorks(endpoint.uri());
  }

  @Test
  void connect_serverForbidsTimeInScripts_failsNamingTheCause() {
    endpoint.commandRewriter =
        words ->
            words.get(0).equals("EVAL") && words.get(2).equals("0")
                ? commandFailingWith("ERR scripts need a key")
                : rewriteScript(words, lua -> lua.replace("('TIME')", "('MULTI')"));

    assertRefused(endpoint.uri(), "refuses TIME in scripts");
  }

  @Test
  void connect_scriptingDisabled_failsNamingTheCause() {
    endpoint.commandRewriter =
        words ->
            words.get(0).startsWith("EVAL") ? commandFailingWith("ERR unknown command") : words;

    assertRefused(endpoint.uri(), "does not support EVAL");
  }

  private void assertRefused(String uri, String cause) {
    assertThatThrownBy(() -> cache(uri))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining(cause);
    assertThatThrownBy(() -> lock(uri))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining(cause);
  }

  @Test
  @Tag("ci")
  void serverThatShardsPublishBySlot_stillInvalidatesNearCaches() {
    String sharded =
        """
        local real = redis
        local function sharded(call)
          return function(name, ...)
            local channel = ...
            if name == 'PUBLISH' and channel ~= KEYS[1] and channel ~= KEYS[2] then
              return {err = 'ERR keys do not hash to the same slot'}
            end
            return call(name, ...)
          end
        end
        local redis = {call = sharded(real.call), pcall = sharded(real.pcall)}
        """;
    endpoint.commandRewriter = words -> rewriteScript(words, lua -> sharded + lua);
    until(() -> subscribers().isEmpty());
    Cache<String, String> writer = cache(endpoint.uri()).build();
    Cache<String, String> reader =
        cache(endpoint.uri()).nearMaxEntries(10).nearTimeToLive(Duration.ofMinutes(5)).build();
    assertThat(reader.get("k", key -> "first")).isEqualTo("first");
    until(() -> reader.getIfPresent("k") != null && !subscribers().isEmpty());

    for (String value : List.of("second", "third")) {
      writer.put("k", value);
      until(() -> value.equals(reader.getIfPresent("k")));
    }
    writer.invalidate("k");
    until(() -> reader.getIfPresent("k") == null);
  }

  @Test
  void uri_withoutSchemeOrWithWhitespace_connects() {
    assertWorks("127.0.0.1:" + server.port());
    assertWorks(" valkey://127.0.0.1:" + server.port() + "/2\n");
  }

  @Test
  void uri_valkeyAndIpv6FormsAreParsed_andMistakesAreExplained() {
    assertThat(client.store("valkeys://localhost")).isNotNull();
    assertThat(client.store("redis-sentinel://[::1]:26379,[::1]:26380/0#main")).isNotNull();
    assertThatThrownBy(() -> client.store("localhost:70000")).hasMessageContaining("port must be");
    assertThatThrownBy(() -> client.store("redis://::1:6379")).hasMessageContaining("in brackets");
  }
}
