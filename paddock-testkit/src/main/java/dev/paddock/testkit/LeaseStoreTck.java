/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.Lease;
import dev.paddock.LeaseEvent;
import dev.paddock.LeaseInspection;
import dev.paddock.LeaseInspection.Verdict;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.LeaseOutcome;
import dev.paddock.StoreException;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.LeaseExpiry;
import dev.paddock.spi.LeaseExtension;
import dev.paddock.spi.LeaseReply;
import dev.paddock.spi.LeaseReply.Status;
import dev.paddock.spi.LeaseRequest;
import dev.paddock.spi.LeaseRequest.Waiting;
import dev.paddock.spi.LeaseStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The conformance tests for a {@link LeaseStore}. To test a store, extend this class and implement
 * {@link #newHarness()}.
 *
 * <p>The tests do not depend on the machine's speed. They use long leases, except for the expiry
 * tests, which poll until the lease has expired.
 *
 * @since 0.1.0
 */
public abstract class LeaseStoreTck {
  private static final int ACQUIRE_ROUNDS = 20;
  private static final int CONTENDERS = 8;

  private final SplittableRandom random = new SplittableRandom(Long.getLong("paddock.tck.seed", 1));
  private final List<LeaseStore> openStores = new ArrayList<>();
  private LeaseStoreHarness harness;
  private LeaseStore store;
  private String lockName;
  private long longLeaseMillis;

  protected LeaseStoreTck() {}

  /**
   * Creates a harness for one test. The suite closes it afterwards. The harness's servers must hold
   * no leases other than those left by earlier tests of this suite.
   */
  protected abstract LeaseStoreHarness newHarness() throws Exception;

  @BeforeEach
  final void setUp() throws Exception {
    harness = newHarness();
    store = open();
    // Use an unseeded random name, because the store may still hold locks from an earlier test.
    lockName = "tck-" + Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
    longLeaseMillis = Math.min(Duration.ofMinutes(10).toMillis(), store.leaseTimeMax().toMillis());
  }

  private LeaseStore open() {
    LeaseStore another = harness.open();
    openStores.add(another);
    return another;
  }

  @AfterEach
  final void tearDown() {
    if (harness != null) {
      openStores.forEach(LeaseStore::close);
      harness.close();
    }
  }

  private static String newOwner() {
    return UUID.randomUUID().toString().replace("-", "");
  }

  private LeaseReply acquire(LeaseStore client, String lease, String owner, long millis) {
    return harness.await(
        client.acquire(new LeaseRequest(lease, owner, millis, longLeaseMillis, Waiting.NOBODY)));
  }

  private LeaseReply acquireOrFail(LeaseStore client, String owner) {
    LeaseReply reply = acquire(client, lockName, owner, longLeaseMillis);
    assertThat(reply.status()).isEqualTo(Status.GRANTED);
    return reply;
  }

  private boolean release(LeaseStore client, String owner) {
    return harness.await(client.release(lockName, owner));
  }

  @Test
  final void acquire_freeLease_isGrantedWithTokenAndValidity() {
    LeaseReply reply = acquire(store, lockName, newOwner(), longLeaseMillis);

    assertThat(reply.status()).isEqualTo(Status.GRANTED);
    assertThat(reply.token()).isPositive();
    assertThat(reply.millis()).isBetween(longLeaseMillis / 2, longLeaseMillis);
  }

  @Test
  final void acquire_heldByAnother_isRefusedAndHolderKeepsIt() {
    String holder = newOwner();
    LeaseReply first = acquireOrFail(store, holder);

    LeaseReply second = acquire(open(), lockName, newOwner(), longLeaseMillis);

    assertThat(second.status()).isEqualTo(Status.HELD);
    assertThat(second.token()).isZero();
    assertThat(second.millis()).isBetween(0L, 2 * longLeaseMillis);
    assertThat(
            harness
                .await(store.extend(lockName, holder, first.token(), longLeaseMillis))
                .extended())
        .isTrue();
  }

  @Test
  final void acquire_heldBySameProcess_isRefused() {
    acquireOrFail(store, newOwner());

    assertThat(acquire(store, lockName, newOwner(), longLeaseMillis).status())
        .isEqualTo(Status.HELD);
  }

  @Test
  final void acquire_replayOfTheSameRequest_isTheSameLeaseAndToken() {
    String owner = newOwner();
    LeaseReply first = acquireOrFail(store, owner);

    assertThat(acquireOrFail(store, owner).token()).isEqualTo(first.token());
  }

  @Test
  final void acquire_concurrently_grantsAtMostOne() {
    for (int round = 0; round < ACQUIRE_ROUNDS; round++) {
      List<String> owners = new ArrayList<>();
      List<CompletionStage<LeaseReply>> replies = new ArrayList<>();
      for (int i = 0; i < CONTENDERS; i++) {
        String owner = newOwner();
        owners.add(owner);
        replies.add(
            store.acquire(
                new LeaseRequest(
                    lockName, owner, longLeaseMillis, longLeaseMillis, Waiting.NOBODY)));
      }
      int grants = 0;
      for (CompletionStage<LeaseReply> reply : replies) {
        grants += harness.await(reply).status() == Status.GRANTED ? 1 : 0;
      }
      assertThat(grants).isLessThanOrEqualTo(1);
      owners.forEach(owner -> release(store, owner));
    }
  }

  @Test
  final void acquire_otherName_isIndependent() {
    acquireOrFail(store, newOwner());

    assertThat(acquire(store, lockName + "-2", newOwner(), longLeaseMillis).status())
        .isEqualTo(Status.GRANTED);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"a", "{a}", "}a", "a}b{c", "/a/b//c", "..", "a b", "ä€𝄞", "%2F", "*?[x]"})
  final void acquire_nameWithSpecialCharacters_locksAndReleases(String name) {
    String owner = newOwner();
    assertThat(acquire(store, name, owner, longLeaseMillis).status()).isEqualTo(Status.GRANTED);
    assertThat(acquire(store, name, newOwner(), longLeaseMillis).status()).isEqualTo(Status.HELD);
    assertThat(harness.await(store.release(name, owner))).isTrue();
    String next = newOwner();
    assertThat(acquire(store, name, next, longLeaseMillis).status()).isEqualTo(Status.GRANTED);
    assertThat(harness.await(store.release(name, next))).isTrue();
  }

  @Test
  final void acquire_longestName_isGranted() {
    String owner = newOwner();
    String longest = "€".repeat(200);
    assertThat(acquire(store, longest, owner, longLeaseMillis).status()).isEqualTo(Status.GRANTED);
    assertThat(harness.await(store.release(longest, owner))).isTrue();
  }

  @Test
  final void token_withEachNewHolder_grows() {
    LeaseStore another = open();
    long last = 0;
    for (int round = 0; round < ACQUIRE_ROUNDS; round++) {
      LeaseStore client = round % 2 == 0 ? store : another;
      String owner = newOwner();
      long token = acquireOrFail(client, owner).token();
      assertThat(token).isGreaterThan(last);
      last = token;
      assertThat(release(client, owner)).isTrue();
    }
  }

  @Test
  final void token_afterExpiry_grows() {
    LeaseReply first = acquire(store, lockName, newOwner(), harness.shortLease().toMillis());
    assertThat(first.status()).isEqualTo(Status.GRANTED);

    assertThat(acquireEventually(open()).token()).isGreaterThan(first.token());
  }

  private record Holder(String owner, long token) {}

  /**
   * Retries until the lease is granted, with a new owner ID for each attempt. A store may clean up
   * a refused attempt with a late release. If the ID were reused, that release could free the lease
   * of a later attempt.
   */
  private Holder acquireEventually(LeaseStore client) {
    Holder[] last = new Holder[1];
    harness.awaitUntil(
        "the lease to run out",
        () -> {
          String owner = newOwner();
          LeaseReply reply = acquire(client, lockName, owner, longLeaseMillis);
          last[0] = new Holder(owner, reply.token());
          return reply.status() == Status.GRANTED;
        });
    return last[0];
  }

  @Test
  final void expiry_notExtended_freesLockOnlyAfterLeaseTime() {
    long millis = harness.shortLease().toMillis();
    long before = System.nanoTime();
    LeaseReply first = acquire(store, lockName, newOwner(), millis);
    assertThat(first.status()).isEqualTo(Status.GRANTED);
    assertThat(first.millis()).isBetween(1L, millis);

    acquireEventually(open());

    if (harness.isRealTime()) {
      assertThat(System.nanoTime() - before).isGreaterThan(first.millis() * 1_000_000L);
    }
  }

  @Test
  final void expiry_formerHolder_cannotExtendOrRelease() {
    String old = newOwner();
    LeaseReply first = acquire(store, lockName, old, harness.shortLease().toMillis());
    LeaseStore another = open();
    Holder second = acquireEventually(another);

    assertThat(harness.await(store.extend(lockName, old, first.token(), longLeaseMillis)))
        .isEqualTo(LeaseExtension.LOST);
    assertThat(release(store, old)).isFalse();
    assertThat(
            harness
                .await(another.extend(lockName, second.owner(), second.token(), longLeaseMillis))
                .extended())
        .isTrue();
  }

  @Test
  final void extend_expiredLease_doesNotRecreateIt() {
    String owner = newOwner();
    LeaseReply first = acquire(store, lockName, owner, harness.shortLease().toMillis());
    harness.awaitUntil(
        "the lease to run out",
        () -> harness.await(store.inspect(lockName)).verdict() == Verdict.FREE);

    assertThat(harness.await(store.extend(lockName, owner, first.token(), longLeaseMillis)))
        .isEqualTo(LeaseExtension.LOST);
    assertThat(acquire(open(), lockName, newOwner(), longLeaseMillis).status())
        .isEqualTo(Status.GRANTED);
  }

  @Test
  final void extend_heldLease_lastsLongerAndKeepsItsToken() {
    assertExtendsBeyond(harness.shortLease());
  }

  private void assertExtendsBeyond(Duration leaseTime) {
    String owner = newOwner();
    long before = System.nanoTime();
    LeaseReply first = acquire(store, lockName, owner, leaseTime.toMillis());

    LeaseExtension shortest =
        harness.await(
            store.extend(lockName, owner, first.token(), store.leaseTimeMin().toMillis()));
    LeaseExtension extension =
        harness.await(store.extend(lockName, owner, first.token(), longLeaseMillis));
    if (harness.isRealTime() && System.nanoTime() - before > leaseTime.toNanos() / 2) {
      // The machine stalled, so the lease may really have expired. Start over with a longer lease.
      release(store, owner);
      lockName += "-again";
      assertExtendsBeyond(leaseTime.multipliedBy(2));
      return;
    }
    assertThat(shortest.extended()).isTrue();
    assertThat(extension.extended()).isTrue();
    assertThat(extension.millis()).isBetween(1L, longLeaseMillis);
    harness.passTime(leaseTime.multipliedBy(2));
    if (extension.millis() > 4 * leaseTime.toMillis()) {
      assertThat(acquire(open(), lockName, newOwner(), longLeaseMillis).status())
          .isEqualTo(Status.HELD);
      assertThat(inspectHolder().token()).isEqualTo(first.token());
    }
  }

  private LeaseInspection.Node inspectHolder() {
    return harness.await(store.inspect(lockName)).nodes().stream()
        .filter(node -> node.owner() != null)
        .findFirst()
        .orElseThrow();
  }

  @Test
  final void extend_withShorterLeaseTime_doesNotShortenLease() {
    String owner = newOwner();
    LeaseReply first = acquireOrFail(store, owner);

    harness.await(store.extend(lockName, owner, first.token(), store.leaseTimeMin().toMillis()));

    harness.passTime(store.leaseTimeMin().multipliedBy(2));
    assertThat(acquire(open(), lockName, newOwner(), longLeaseMillis).status())
        .isEqualTo(Status.HELD);
  }

  @Test
  final void extend_byLessThanTimeLeft_keepsExpiry() {
    String owner = newOwner();
    LeaseReply first = acquireOrFail(store, owner);
    Duration brief = harness.shortLease();
    harness.passTime(brief.multipliedBy(3));
    Duration before = inspectHolder().remaining();

    LeaseExtension extension =
        harness.await(store.extend(lockName, owner, first.token(), brief.toMillis()));

    assertThat(extension.extended()).isTrue();
    assertThat(inspectHolder().remaining()).isLessThanOrEqualTo(before.plus(brief));
    assertThat(inspectHolder().token()).isEqualTo(first.token());
  }

  @Test
  final void extend_byAnotherOwner_isLostAndChangesNothing() {
    String owner = newOwner();
    LeaseReply first = acquireOrFail(store, owner);

    assertThat(harness.await(open().extend(lockName, newOwner(), first.token(), longLeaseMillis)))
        .isEqualTo(LeaseExtension.LOST);
    assertThat(release(store, owner)).isTrue();
  }

  @Test
  final void extend_neverAcquired_isLostAndCreatesNoLease() {
    assertThat(harness.await(store.extend(lockName, newOwner(), 1, longLeaseMillis)))
        .isEqualTo(LeaseExtension.LOST);
    assertThat(harness.await(store.inspect(lockName)).verdict()).isEqualTo(Verdict.FREE);
  }

  @Test
  final void release_twiceByOwner_onlyFirstSucceeds() {
    String owner = newOwner();
    acquireOrFail(store, owner);

    assertThat(release(store, owner)).isTrue();
    assertThat(release(store, owner)).isFalse();
    acquireOrFail(open(), newOwner());
  }

  @Test
  final void release_byAnotherOwner_leavesLockHeld() {
    acquireOrFail(store, newOwner());

    assertThat(release(open(), newOwner())).isFalse();
    assertThat(acquire(store, lockName, newOwner(), longLeaseMillis).status())
        .isEqualTo(Status.HELD);
  }

  @Test
  final void release_neverAcquired_isFalse() {
    assertThat(release(store, newOwner())).isFalse();
  }

  /** A {@link LeaseLock} whose timers run in virtual time, independently of the store's clock. */
  private final class VirtualTimeClient {
    final VirtualEnvironment clock = new VirtualEnvironment(random.nextLong());
    final List<LeaseEvent> events = new CopyOnWriteArrayList<>();
    final LeaseStore own = open();
    final LeaseLock lock;

    VirtualTimeClient() {
      lock =
          LeaseLock.newBuilder()
              .environment(clock)
              .commandTimeout(Duration.ofMinutes(10))
              .store((environment, options) -> own)
              .listener(events::add)
              .build();
    }

    <T> T await(CompletableFuture<T> future) {
      harness.awaitUntil(
          "an answer from the lock",
          () -> {
            clock.run();
            return future.isDone();
          });
      return future.join();
    }

    CompletableFuture<Optional<Lease>> acquire(LeaseOptions options) {
      return lock.tryAcquireAsync(lockName, options.leaseTime(Duration.ofMillis(longLeaseMillis)));
    }

    void acquireAndRelease(Duration hold) {
      Lease lease = await(acquire(LeaseOptions.defaults().holdAtLeast(hold))).orElseThrow();
      assertThat(await(lease.releaseAsync())).isEqualTo(LeaseOutcome.RELEASED);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 60})
  final void release_leaseIsGoneFromTheStore_reportsOneLoss(int delaySeconds) {
    VirtualTimeClient holder = new VirtualTimeClient();
    Lease lease = holder.await(holder.acquire(LeaseOptions.defaults())).orElseThrow();
    assertThat(release(holder.own, lease.uniqueId())).isTrue();

    assertThat(holder.await(lease.releaseAfter(Duration.ofSeconds(delaySeconds))))
        .isEqualTo(LeaseOutcome.LOST);
    // If the store's watch finds the loss first, its thread may still be emitting the event.
    harness.awaitUntil(
        "the loss event", () -> holder.events.stream().anyMatch(LeaseEvent.Lost.class::isInstance));
    assertThat(holder.events).filteredOn(LeaseEvent.Lost.class::isInstance).hasSize(1);
  }

  /**
   * Tests that the holder itself releases the lock when {@code holdAtLeast} ends. The store's own
   * expiry can be late, for example after a failover.
   */
  @Test
  final void holdAtLeast_elapsed_holderReleasesAndWakesTheWaiter() {
    Duration hold = Duration.ofMillis(longLeaseMillis);
    VirtualTimeClient holder = new VirtualTimeClient();
    VirtualTimeClient waiter = new VirtualTimeClient();
    holder.acquireAndRelease(hold);
    var waiting = waiter.acquire(LeaseOptions.defaults().waitTime(hold));

    holder.clock.advance(hold.minusMillis(1));
    assertThat(acquire(store, lockName, newOwner(), longLeaseMillis).status())
        .isEqualTo(Status.HELD);
    holder.clock.advance(Duration.ofMillis(1));

    assertThat(waiter.await(waiting)).isPresent();
  }

  @Test
  final void holdAtLeast_holderExited_lockExpiresAfterHoldTime() {
    Duration hold = harness.shortLease().multipliedBy(3);
    if (!(store instanceof LeaseExpiry)) {
      // This store cannot shorten a lease to holdAtLeast on release, so request a short lease.
      longLeaseMillis = hold.toMillis();
    }
    VirtualTimeClient holder = new VirtualTimeClient();
    long before = System.nanoTime();
    holder.acquireAndRelease(hold);

    // The holder's timers never run, as if its process had exited. Only expiry can free the lock.
    acquireEventually(store);

    if (harness.isRealTime()) {
      assertThat(System.nanoTime() - before).isGreaterThan(hold.toNanos() * 98 / 100);
    }
  }

  @Test
  final void expireAfter_byAnotherOwner_changesNothing() {
    String owner = newOwner();
    acquireOrFail(store, owner);

    if (store instanceof LeaseExpiry expiry) {
      assertThat(harness.await(expiry.expireAfter(lockName, newOwner(), 1))).isFalse();
      assertThat(inspectHolder().remaining()).isGreaterThan(Duration.ofMillis(longLeaseMillis / 2));
    }
    assertThat(release(store, owner)).isTrue();
  }

  @Test
  final void release_withWaiter_notifiesTheWaiter() {
    String owner = newOwner();
    acquireOrFail(store, owner);
    LeaseStore waiter = open();
    AtomicInteger hints = new AtomicInteger();
    HintSubscription subscription = waiter.subscribe(lockName, hints::incrementAndGet);
    assertThat(harness.await(subscription.ready())).isTrue();
    assertThat(
            harness
                .await(
                    waiter.acquire(
                        new LeaseRequest(
                            lockName,
                            newOwner(),
                            longLeaseMillis,
                            longLeaseMillis,
                            Waiting.REQUESTER)))
                .status())
        .isEqualTo(Status.HELD);
    int before = hints.get();

    release(store, owner);

    harness.awaitUntil("a hint", () -> hints.get() > before);
    subscription.close();
    subscription.close();
  }

  @Test
  final void inspect_freeThenHeldThenFree_reportsEachState() {
    assertThat(harness.await(store.inspect(lockName)).verdict()).isEqualTo(Verdict.FREE);
    String owner = newOwner();
    LeaseReply reply = acquireOrFail(store, owner);

    LeaseInspection held = harness.await(open().inspect(lockName));
    assertThat(held.name()).isEqualTo(lockName);
    assertThat(held.verdict()).isEqualTo(Verdict.HELD);
    assertThat(inspectHolder().owner()).isEqualTo(owner);
    assertThat(inspectHolder().token()).isEqualTo(reply.token());
    assertThat(held.nodes()).allMatch(node -> node.error() == null);

    release(store, owner);
    assertThat(harness.await(store.inspect(lockName)).verdict()).isEqualTo(Verdict.FREE);
  }

  @Test
  final void close_thenAnyOperation_failsAsNotExecuted() {
    LeaseStore closed = open();
    closed.close();
    closed.close();

    assertFailsAsClosed(
        closed.acquire(
            new LeaseRequest(
                lockName, newOwner(), longLeaseMillis, longLeaseMillis, Waiting.NOBODY)));
    assertFailsAsClosed(closed.extend(lockName, newOwner(), 1, longLeaseMillis));
    assertFailsAsClosed(closed.release(lockName, newOwner()));
    assertFailsAsClosed(closed.inspect(lockName));
    assertThat(harness.await(closed.subscribe(lockName, () -> {}).ready())).isFalse();
  }

  private void assertFailsAsClosed(CompletionStage<?> stage) {
    assertThatThrownBy(() -> harness.await(stage))
        .isInstanceOf(CompletionException.class)
        .cause()
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("closed")
        .matches(error -> !((StoreException) error).mayHaveHappened());
  }
}
