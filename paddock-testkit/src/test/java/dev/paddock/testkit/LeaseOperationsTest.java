/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.redis.RedlockBootstrap;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.spi.LeaseStore;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Extension, minimum hold, labels and token epochs on one Redis and on Redlock, in virtual time.
 */
final class LeaseOperationsTest {
  private static final LeaseOptions SHORT =
      LeaseOptions.defaults().leaseTime(Duration.ofSeconds(6));
  private final VirtualEnvironment env = new VirtualEnvironment(5);
  private final InMemoryRedlock group = new InMemoryRedlock(env, 3, Duration.ofSeconds(20));

  enum Store {
    REDIS,
    REDLOCK
  }

  private <T> T done(CompletionStage<T> stage) {
    return env.await(stage, Duration.ofMinutes(1));
  }

  private LeaseLock.Builder on(Store kind) {
    if (kind == Store.REDLOCK) {
      group.bootstrap(RedlockBootstrap.NEW_SERVERS);
    }
    LeaseStore store =
        kind == Store.REDLOCK
            ? group.open()
            : done(
                RedisLeaseStore.openAsync(
                    group.server(0).connect("client", env), env, InMemoryRedlock.options()));
    return LeaseLock.newBuilder().environment(env).store((environment, options) -> store);
  }

  private Lease acquire(LeaseLock lock, LeaseOptions options) {
    return done(lock.tryAcquireAsync("job", options)).orElseThrow();
  }

  private void assertFreeAfter(LeaseLock lock, long seconds) {
    env.advance(Duration.ofSeconds(seconds - 1));
    assertThat(done(lock.tryAcquireAsync("job", SHORT))).isEmpty();
    env.advance(Duration.ofSeconds(2));
    assertThat(done(lock.tryAcquireAsync("job", SHORT))).isPresent();
  }

  @ParameterizedTest
  @EnumSource
  void leaseWithDefaultOptions_isRenewedForAnHour(Store store) {
    LeaseLock lock = on(store).build();
    acquire(lock, LeaseOptions.defaults());
    assertFreeAfter(lock, 3_600);
  }

  @ParameterizedTest
  @EnumSource
  void extend_keepsTheLeaseForTheDurationAndNeverShortensIt(Store store) {
    LeaseLock lock = on(store).build();
    Lease lease = acquire(lock, SHORT);
    assertThat(done(lease.extendAsync(Duration.ofSeconds(60))))
        .isEqualTo(ExtensionOutcome.EXTENDED);
    assertThat(done(lease.extendAsync(Duration.ofMillis(1)))).isEqualTo(ExtensionOutcome.EXTENDED);
    env.advance(Duration.ofSeconds(58));
    assertThat(lease.isValid()).isTrue();
    assertFreeAfter(lock, 2);
    assertThat(done(lease.extendAsync(Duration.ofSeconds(60)))).isEqualTo(ExtensionOutcome.LOST);
  }

  @ParameterizedTest
  @CsvSource({"REDIS,3", "REDIS,200000", "REDLOCK,3", "REDLOCK,90"})
  void holdAtLeast_keepsOthersOutAfterRelease(Store store, long seconds) {
    LeaseLock lock = on(store).build();
    Lease lease = acquire(lock, SHORT.holdAtLeast(Duration.ofSeconds(seconds)));
    assertThat(done(lease.releaseAsync())).isEqualTo(LeaseOutcome.RELEASED);
    assertThat(lease.isValid()).isFalse();
    assertFreeAfter(lock, seconds);
  }

  @Test
  void releaseAfter_holderProcessCloses_lockIsStillFreedOnTime() {
    try (LeaseLock lock = on(Store.REDIS).build()) {
      done(
          acquire(lock, SHORT.leaseTime(Duration.ofHours(1))).releaseAfter(Duration.ofSeconds(10)));
    }
    assertFreeAfter(on(Store.REDIS).build(), 10);
  }

  @ParameterizedTest
  @EnumSource
  void releaseAfter_duringAnOutage_isRetried(Store store) {
    LeaseLock lock = on(store).build();
    Lease lease = acquire(lock, SHORT);
    group.servers().forEach(server -> server.setInterceptor(request -> RequestFate.NOT_SENT));
    assertThat(done(lease.releaseAfter(Duration.ofSeconds(30)))).isEqualTo(LeaseOutcome.UNKNOWN);
    group.servers().forEach(server -> server.setInterceptor(request -> RequestFate.DELIVERED));
    assertFreeAfter(lock, 30);
  }

  @ParameterizedTest
  @EnumSource
  void inspect_showsTheHolderAndItsToken(Store store) {
    LeaseLock lock = on(store).holder("Zürich 1").tokenEpoch(127).build();
    Lease lease = acquire(lock, SHORT);
    assertThat(lease.fencingToken()).isGreaterThan(LeaseLock.tokenFloor(127));
    assertThat(done(lock.inspect("job")).nodes())
        .allMatch(node -> "Zürich 1".equals(node.holder()) && node.token() == lease.fencingToken());
  }

  @Test
  void invalidArguments_areRejectedAndKeepTheLease() {
    Lease lease = acquire(on(Store.REDIS).build(), SHORT);
    assertThatThrownBy(() -> lease.extend(Duration.ZERO)).hasMessageContaining("365 days");
    assertThatThrownBy(() -> done(lease.releaseAfter(Duration.ofSeconds(-1))))
        .hasMessageContaining("delay");
    assertThatThrownBy(() -> LeaseLock.newBuilder().tokenEpoch(128)).hasMessageContaining("127");
    assertThatThrownBy(() -> LeaseLock.newBuilder().holder("a\nb")).hasMessageContaining("control");
    assertThat(lease.isValid()).isTrue();
    assertThat(lease.holder()).endsWith(":" + ProcessHandle.current().pid());
  }

  @Test
  void redlock_rollingRestart_keepsARenewedLease() {
    LeaseLock lock = on(Store.REDLOCK).build();
    Lease lease = acquire(lock, SHORT.renewFor(Duration.ofHours(1)));
    for (InMemoryRedis server : group.servers()) {
      server.restartEmpty();
      env.advance(Duration.ofSeconds(45));
      assertThat(lease.isValid()).isTrue();
      assertThat(done(lock.tryAcquireAsync("job", SHORT))).isEmpty();
    }
    assertThat(done(lease.releaseAsync())).isEqualTo(LeaseOutcome.RELEASED);
    assertThat(acquire(lock, SHORT).fencingToken()).isGreaterThan(lease.fencingToken());
  }

  @Test
  void redlock_extensionRecreatesALeaseOnAFlushedServer_neverLeavesTwoValidHolders() {
    LeaseLock lock = on(Store.REDLOCK).build();
    Lease first = acquire(lock, SHORT.leaseTime(Duration.ofMillis(300)));
    // Server 2 misses an extension, so its copy expires.
    env.advance(Duration.ofMillis(200));
    group.server(2).setInterceptor(request -> RequestFate.NOT_SENT);
    done(first.extendAsync());
    env.advance(Duration.ofMillis(110));
    group.server(2).setInterceptor(request -> RequestFate.DELIVERED);

    // A contender locks server 2, but is slow to reach server 1. Server 2 is then flushed.
    RequestFate slow = RequestFate.DELIVERED.delayed(Duration.ofMillis(400), Duration.ZERO);
    LeaseStore otherStore = group.open();
    LeaseLock other =
        LeaseLock.newBuilder().environment(env).store((environment, options) -> otherStore).build();
    group
        .server(1)
        .setInterceptor(
            request -> request.runs("-- REDLOCK_ACQUIRE:") ? slow : RequestFate.DELIVERED);
    var second = other.tryAcquireAsync("job", SHORT);
    env.advance(Duration.ofMillis(10));
    group.server(2).flushAll();
    assertThat(done(first.extendAsync())).isEqualTo(ExtensionOutcome.EXTENDED);

    // The next extension reaches only server 0 and the restored copy.
    env.advance(Duration.ofMillis(230));
    group.server(1).setInterceptor(request -> RequestFate.NOT_SENT);
    done(first.extendAsync());

    assertThat(done(second).orElseThrow().isValid()).isTrue();
    assertThat(first.isValid()).as("the first holder is still valid").isFalse();
  }

  @ParameterizedTest
  @CsvSource({"REDIS,0", "REDIS,5", "REDLOCK,0", "REDLOCK,5"})
  void holdAtLeast_cancelledAcquire_doesNotBlockOthers(Store store, long waitSeconds) {
    LeaseLock lock = on(store).build();
    LeaseOptions options =
        SHORT.holdAtLeast(Duration.ofHours(1)).waitTime(Duration.ofSeconds(waitSeconds));
    assertThat(lock.tryAcquireAsync("job", options).cancel(false)).isTrue();
    env.advance(Duration.ofSeconds(1));
    assertThat(done(lock.tryAcquireAsync("job", SHORT))).isPresent();
  }

  @Test
  void redlock_leaseLostOnAMajority_isNotRestored() {
    LeaseLock lock = on(Store.REDLOCK).build();
    Lease lease = acquire(lock, SHORT);
    group.server(0).flushAll();
    group.server(1).flushAll();
    assertThat(done(lease.extendAsync())).isEqualTo(ExtensionOutcome.LOST);
    assertThat(done(lock.inspect("job")).nodes())
        .filteredOn(node -> node.owner() != null)
        .hasSize(1);
  }

  @Test
  void redlock_releaseDuringAnExtension_leavesTheLeaseOnNoServer() {
    LeaseLock lock = on(Store.REDLOCK).build();
    Lease lease = acquire(lock, SHORT);
    group.server(0).flushAll();
    var extension = lease.extendAsync();
    done(lease.releaseAsync());
    done(extension);
    env.advance(Duration.ofSeconds(1));
    assertThat(done(lock.inspect("job")).nodes()).allMatch(node -> node.owner() == null);
  }
}
