/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.outages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.Paddock;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.PaddockLockProvider;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.testkit.RedisClusterProcess;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;

/** The caches and locks that an application can keep on a Cluster. */
enum ClusterFeature {
  ADOPTED_CACHE("books::", "spring.cache.type=redis"),
  OWN_MANAGER("books:", ""),
  PLAIN_CACHE("books:", "spring.cache.type=none"),
  LEASED("job:", "spring.cache.type=none"),
  SHEDLOCK("job:", "spring.cache.type=none"),
  PLAIN_LOCK("job:", "spring.cache.type=none");

  final String property;
  private final String prefix;

  /**
   * {@code call} runs a query on a miss or under a lock, and returns its value. A lock must also be
   * renewable afterwards. {@code evict} is null for a lock.
   */
  record Calls(BiFunction<String, Library.Query, String> call, Consumer<String> evict) {}

  static class Job {
    @Leased(value = "job", key = "#p0", whenHeld = Leased.WhenHeld.FAIL)
    public String run(String id, Library.Query work) {
      return runAndRenew(work, CurrentLease.get().orElseThrow());
    }
  }

  ClusterFeature(String prefix, String property) {
    this.property = property;
    this.prefix = prefix;
  }

  boolean isLock() {
    return compareTo(LEASED) >= 0;
  }

  int slotOf(String id) {
    int slot = RedisClusterProcess.slotOf((prefix + id).getBytes(UTF_8));
    // Locks are spread over 1,024 of the slots.
    return isLock() ? slot % 1024 * 16 : slot;
  }

  Calls open(Instance app) {
    return switch (this) {
      case ADOPTED_CACHE, OWN_MANAGER -> new Calls(app.library::find, app.cache("books")::evict);
      case PLAIN_CACHE -> {
        Cache<String, String> cache =
            app.context
                .getBean(Paddock.class)
                .cache("books", Codecs.string())
                .timeToLive(Duration.ofHours(1))
                .build();
        yield new Calls((id, query) -> cache.get(id, key -> query.get()), cache::invalidate);
      }
      case LEASED -> new Calls(app.context.getBean(Job.class)::run, null);
      case SHEDLOCK -> {
        LockProvider provider = new PaddockLockProvider(app.context.getBean(LeaseLock.class));
        yield new Calls((id, work) -> runLocked(provider, prefix + id, work), null);
      }
      case PLAIN_LOCK -> {
        LeaseLock locks = app.context.getBean(LeaseLock.class);
        LeaseOptions renewed = LeaseOptions.defaults().renewFor(Duration.ofHours(1));
        yield new Calls(
            (id, work) ->
                locks
                    .callIfAcquired(prefix + id, renewed, lease -> runAndRenew(work, lease))
                    .value(),
            null);
      }
    };
  }

  private static String runAndRenew(Library.Query work, Lease lease) {
    String value = work.get();
    assertThat(lease.extend()).isEqualTo(ExtensionOutcome.EXTENDED);
    return value;
  }

  private static String runLocked(LockProvider provider, String name, Library.Query work) {
    var limits = new LockConfiguration(Instant.now(), name, Duration.ofHours(1), Duration.ZERO);
    SimpleLock lock = provider.lock(limits).orElseThrow();
    try {
      return runAndRenew(work, CurrentLease.get().orElseThrow());
    } finally {
      lock.unlock();
    }
  }
}
