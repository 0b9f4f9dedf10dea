/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.LeaseInspection;
import dev.paddock.redis.internal.store.RedisLeaseStore;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.spi.LeaseReply;
import dev.paddock.spi.LeaseReply.Status;
import dev.paddock.spi.LeaseRequest;
import dev.paddock.spi.StoreOptions;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests how the lock scripts treat a remembered holder on a real server. The Redis user has only
 * the commands that locks need, without INFO. A lease is ended by shortening its key's TTL.
 */
final class RememberedHolderIT {
  private static final long MINUTE = 60_000;
  private static final long LEASE = 10 * MINUTE;
  private static final long COUNTDOWN = 5 * MINUTE;
  private static final long RETAINED = 60 * MINUTE;
  private static final String HOLDER = "a".repeat(32);
  private static final String RIVAL = "b".repeat(32);
  private static final byte[] KEY = StoredForm.leaseKey("job");

  @AutoClose private final RedisServerProcess server = RedisServerProcess.start();
  @AutoClose private final RealTimeEnvironment environment = RealTimeEnvironment.create();
  private RedisLeaseStore store;
  private long token;

  @BeforeEach
  void rememberHolder() {
    openStore();
    token = await(store.acquire(request(HOLDER, ""))).token();
    assertThat(renew()).isTrue();
  }

  @AfterEach
  void closeStore() {
    store.close();
  }

  private void openStore() {
    String setUser =
        "ACL SETUSER default -@all +eval +evalsha +time +ping +get +set +incr +hmget +hset +del"
            + " +pttl +pexpire +publish +save +config";
    server.console().command((Object[]) setUser.split(" ", -1));
    Duration timeout = Duration.ofMinutes(1);
    store =
        RedisLeaseStore.open(
            new SocketRedisTransport(server.port()),
            environment,
            new StoreOptions(timeout, timeout));
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private static LeaseRequest request(String owner, String predecessor) {
    return new LeaseRequest(
        "job", owner, LEASE, MINUTE, LeaseRequest.Waiting.NOBODY, "", predecessor);
  }

  private boolean renew() {
    return await(store.extendAndRetain("job", HOLDER, LEASE, RETAINED, COUNTDOWN)).extended();
  }

  private void endLease() {
    server.console().command("PEXPIRE", KEY, RETAINED - 1);
  }

  private void assertHeld(String owner, long millis) {
    LeaseInspection.Node node = await(store.inspect("job")).nodes().get(0);
    assertThat(node.owner()).isEqualTo(owner);
    assertThat(node.remaining().toMillis()).isBetween(millis - MINUTE, millis);
  }

  private static void assertRefused(CompletionStage<LeaseReply> request, long millis) {
    LeaseReply reply = await(request);
    assertThat(reply.status()).isEqualTo(Status.HELD);
    assertThat(reply.millis()).isBetween(millis - MINUTE, millis);
  }

  private void assertGranted(CompletionStage<LeaseReply> request) {
    assertThat(await(request).token()).isGreaterThan(token);
    assertHeld(RIVAL, LEASE);
    assertThat((Long) server.console().command("PTTL", KEY)).isLessThanOrEqualTo(LEASE);
  }

  @Test
  void remainingTime_excludesTheTimeForWhichTheHolderIsRemembered() {
    assertThat((Long) server.console().command("PTTL", KEY)).isGreaterThan(RETAINED);
    assertHeld(HOLDER, LEASE);
    assertRefused(store.acquireAfterOutage(request(RIVAL, "")), LEASE);
  }

  @Test
  void endedLease_withoutAnOutage_isFreeAndItsHolderCannotComeBackLater() {
    endLease();

    assertThat(await(store.inspect("job")).verdict()).isEqualTo(LeaseInspection.Verdict.FREE);
    assertGranted(store.acquire(request(RIVAL, "")));
    assertThat(renew()).isFalse();
  }

  @Test
  void endedLease_afterARestart_getsOneCountdown() {
    endLease();
    server.console().command("SAVE");
    store.close();
    server.restart();
    openStore();

    assertHeld(HOLDER, COUNTDOWN);
    assertRefused(store.acquire(request(RIVAL, "")), COUNTDOWN);
    endLease();
    assertGranted(store.acquireAfterOutage(request(RIVAL, "")));
  }

  @Test
  void holder_thatComesBack_getsACountdownInTheNextOutageToo() {
    for (int outage = 0; outage < 2; outage++) {
      endLease();
      assertRefused(store.acquireAfterOutage(request(RIVAL, "")), COUNTDOWN);
      assertThat(renew()).isTrue();
      assertHeld(HOLDER, LEASE);
    }
  }

  @Test
  void fullRedis_stillRestartsTheCountdownAndRenews() {
    endLease();
    server.console().command("CONFIG", "SET", "maxmemory", "1");

    assertRefused(store.acquireAfterOutage(request(RIVAL, "")), COUNTDOWN);
    assertThat(renew()).isTrue();
    assertHeld(HOLDER, LEASE);
  }

  @Test
  void extensions_neverShortenTheLease() {
    await(store.extend("job", HOLDER, token, 2 * LEASE));
    assertHeld(HOLDER, 2 * LEASE);
    renew();
    assertHeld(HOLDER, 2 * LEASE);
  }

  @Test
  void release_forgetsTheHolder() {
    endLease();

    assertThat(await(store.release("job", HOLDER))).isTrue();
    assertThat(renew()).isFalse();
    assertGranted(store.acquireAfterOutage(request(RIVAL, "")));
  }

  @Test
  void handover_givesAnOrdinaryLease() {
    assertGranted(store.acquire(request(RIVAL, HOLDER)));
  }

  @Test
  void minimumHold_endsWithItsKey() {
    await(store.expireAfter("job", HOLDER, 2 * MINUTE));

    assertHeld(HOLDER, 2 * MINUTE);
    assertThat((Long) server.console().command("PTTL", KEY)).isLessThanOrEqualTo(2 * MINUTE);
  }

  @Test
  void renewal_thatArrivesDuringTheMinimumHold_leavesItsEndAlone() {
    await(store.expireAfter("job", HOLDER, 2 * MINUTE));

    assertThat(renew()).isFalse();
    assertThat(await(store.extend("job", HOLDER, token, LEASE)).extended()).isFalse();

    assertHeld(HOLDER, 2 * MINUTE);
    assertThat((Long) server.console().command("PTTL", KEY)).isLessThanOrEqualTo(2 * MINUTE);
    assertThat(await(store.expireAfter("job", HOLDER, 3 * MINUTE))).isTrue();
  }

  @Test
  void leaseWithoutATtl_getsOneAndStaysHeld() {
    server.console().command("DEL", KEY);
    server.console().command("HSET", KEY, "o", HOLDER, "k", RETAINED, "c", COUNTDOWN);

    assertRefused(store.acquire(request(RIVAL, "")), LEASE);
    assertHeld(HOLDER, LEASE);
  }
}
