/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.Codecs;
import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.Paddock;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreFactory;
import dev.paddock.testkit.internal.Ports;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs a test class once per client, and closes what each test opened. */
@ParameterizedClass
@EnumSource(Client.class)
@Timeout(180)
abstract class ClientSuite {
  static final Duration LIMIT = Duration.ofSeconds(30);
  static final LeaseOptions LEASE = LeaseOptions.defaults().leaseTime(Duration.ofMinutes(5));

  @Parameter Client client;

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();

  @AfterEach
  void closeAll() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
  }

  <T extends AutoCloseable> T closing(T resource) {
    opened.push(resource);
    return resource;
  }

  Paddock paddock(StoreFactory store, Duration timeout) {
    return closing(
        Paddock.newBuilder().store(store).connectTimeout(LIMIT).commandTimeout(timeout).build());
  }

  static CacheBuilder<String, String> strings(Paddock paddock) {
    return paddock.cache("c", Codecs.string());
  }

  CacheBuilder<String, String> cache(String uri) {
    return strings(paddock(client.store(uri), LIMIT));
  }

  LeaseLock lock(LeaseStoreFactory store, Duration timeout) {
    return closing(
        LeaseLock.newBuilder().store(store).connectTimeout(LIMIT).commandTimeout(timeout).build());
  }

  LeaseLock lock(String uri) {
    return lock(client.leases(uri), LIMIT);
  }

  static void assertCaches(Cache<String, String> cache, String key) {
    assertThat(cache.get(key, k -> "loaded")).isEqualTo("loaded");
    assertThat(cache.getIfPresent(key)).isEqualTo("loaded");
    cache.put(key, "put");
    assertThat(cache.getIfPresent(key)).isEqualTo("put");
    cache.invalidate(key);
    assertThat(cache.getIfPresent(key)).isNull();
  }

  static void assertLocks(LeaseLock lock, String name) {
    Lease lease = lock.tryAcquire(name, LEASE).orElseThrow();
    assertThat(lock.tryAcquireAsync(name, LEASE).join()).isEmpty();
    assertThat(lease.extend()).isEqualTo(ExtensionOutcome.EXTENDED);
    lease.close();
    try (Lease next = lock.tryAcquire(name, LEASE).orElseThrow()) {
      assertThat(next.fencingToken()).isGreaterThan(lease.fencingToken());
    }
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  static void until(Callable<Boolean> condition) {
    Awaitility.await().atMost(LIMIT).pollInterval(Duration.ofMillis(10)).until(condition);
  }

  static String freePort() {
    return Integer.toString(Ports.reserve());
  }
}
