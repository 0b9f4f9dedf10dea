/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.ConnectErrors;
import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.internal.RedisAddress.HostPort;
import dev.paddock.redis.internal.SentinelWatch;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.VirtualEnvironment;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which primary the clients follow, and how soon, with fake Sentinels in virtual time. */
final class SentinelWatchTest {
  private static final Duration POLL = Duration.ofMillis(250);
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final String PASSWORD = "s3cret";

  private final VirtualEnvironment environment = new VirtualEnvironment(1);
  private final Scripted one = new Scripted();
  private final Scripted two = new Scripted();
  private final Scripted three = new Scripted();
  private final List<Scripted> all = List.of(one, two, three);
  private final Redactor secrets = Redactor.of(List.of(PASSWORD));
  private final ConnectErrors failures =
      new ConnectErrors("Redis", 0, false, secrets, new StoreOptions(MINUTE, SECOND), any -> false);
  private final SentinelWatch watch =
      new SentinelWatch(environment, "main", all, failures, secrets);
  private final List<String> moves = new ArrayList<>();
  private boolean refusing;
  private int refusedMoves;

  private static final class Scripted implements SentinelWatch.SentinelClient {
    String primary = "a";
    long epoch;
    boolean hidesEpoch;
    boolean hangs;
    Exception failure;
    int questions;
    boolean closed;

    void name(String primary, long epoch) {
      this.primary = primary;
      this.epoch = epoch;
    }

    @Override
    public String address() {
      return "sentinel:26379";
    }

    @Override
    public CompletionStage<List<byte[]>> sendCommand(String subcommand, String name) {
      questions++;
      if (hangs) {
        return new CompletableFuture<>();
      }
      if (failure != null) {
        return CompletableFuture.failedFuture(failure);
      }
      if (!subcommand.equals("MASTER")) {
        return primary == null ? reply("") : reply(primary, "6379");
      }
      return hidesEpoch
          ? CompletableFuture.failedFuture(new RedisReplyException("NOPERM"))
          : reply("name", name, "config-epoch", Long.toString(epoch));
    }

    private static CompletionStage<List<byte[]>> reply(String... words) {
      return CompletableFuture.completedFuture(Stream.of(words).map(ClientSuite::bytes).toList());
    }

    @Override
    public void close() {
      closed = true;
    }
  }

  private String open() {
    HostPort first = environment.await(watch.start(), SECOND);
    watch.setPrimaryChangeCallback(host -> {
      if (refusing) {
        refusedMoves++;
        return CompletableFuture.failedFuture(new IOException("it is a replica"));
      }
      moves.add(host.name());
      return CompletableFuture.completedFuture(true);
    });
    return first.name();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void failover_thatOneSentinelKnows_isFollowedAtTheNextPoll_andNeverUndone(boolean hidesEpoch) {
    all.forEach(each -> each.hidesEpoch = hidesEpoch);
    assertThat(open()).isEqualTo("a");
    one.hangs = true;

    three.name("b", 1);
    environment.advance(POLL);
    assertThat(moves).containsExactly("b");
    environment.advance(MINUTE);

    assertThat(moves).containsExactly("b");
  }

  @Test
  void start_whileSentinelsDisagreeOrHang_usesPrimaryWithHighestEpoch() {
    two.hangs = true;
    three.name("b", 1);

    assertThat(open()).isEqualTo("b");
  }

  @Test
  void sentinelThatLearnsOfAnEarlierFailoverLate_isNotFollowed() {
    open();
    one.name("c", 2);
    environment.advance(POLL);

    two.name("b", 1);
    environment.advance(MINUTE);

    assertThat(moves).containsExactly("c");
  }

  @Test
  void failover_whileNoSentinelWasReachable_isFollowedWithinASecondOfTheirReturn() {
    open();
    all.forEach(each -> each.failure = new IOException("reset"));
    environment.advance(MINUTE);
    assertThat(moves).isEmpty();

    two.name("b", 1);
    two.failure = null;
    environment.advance(SECOND);

    assertThat(moves).containsExactly("b");
  }

  @Test
  void onlyUpToDateSentinel_failsBriefly_clientStaysOnTheNewPrimary() {
    open();
    one.name("b", 1);
    environment.advance(POLL);

    one.failure = new IOException("reset");
    environment.advance(Duration.ofSeconds(5));

    assertThat(moves).containsExactly("b");
  }

  @Test
  void failover_afterTheSentinelsWereResetToALowerConfigEpoch_stillSwitchesPrimary() {
    all.forEach(each -> each.name("a", 7));
    open();
    all.forEach(each -> each.failure = new IOException("reset"));
    environment.advance(MINUTE);
    for (Scripted each : List.of(two, three)) {
      each.name("a", 0);
      each.failure = null;
    }
    environment.advance(SECOND);

    three.name("b", 1);
    environment.advance(POLL);

    assertThat(moves).containsExactly("b");
  }

  @Test
  void failedSwitchToNewPrimary_isLoggedOnceAndRetried() {
    open();
    refusing = true;
    try (Warnings warnings = new Warnings()) {
      one.name("b", 1);
      environment.advance(MINUTE);
      assertThat(warnings.lines()).singleElement().asString().contains("b:6379", "it is a replica");
    }

    refusing = false;
    environment.advance(SECOND);

    assertThat(moves).containsExactly("b");
  }

  @Test
  void sentinelThatKeepsFailing_isReportedOnce_withoutThePassword() {
    open();
    try (Warnings warnings = new Warnings()) {
      two.failure = new RedisReplyException("ERR unknown command AUTH " + PASSWORD);
      environment.advance(MINUTE);

      assertThat(warnings.lines())
          .singleElement()
          .asString()
          .contains("sentinel:26379")
          .doesNotContain(PASSWORD);
    }
  }

  @Test
  void start_allSentinelsRejectTheCredentials_reportsAuthenticationFailure() {
    all.forEach(each -> each.failure = new RedisReplyException("NOAUTH Authentication required"));

    assertThat(failures.translate((Exception) catchThrowable(watch.start()::join)))
        .hasMessageContainingAll("authentication with a Sentinel failed", "NOAUTH");
  }

  @Test
  void start_oneSentinelNeedsAPasswordAndOthersAreDown_reportsAuthFailure() {
    all.forEach(each -> each.failure = new IOException("refused"));
    one.failure = new RedisReplyException("NOAUTH Authentication required");

    assertThat(failures.translate((Exception) catchThrowable(watch.start()::join)))
        .hasMessageContainingAll("authentication with a Sentinel failed", "NOAUTH");
  }

  @Test
  void start_onlyReachableSentinelDoesNotKnowThePrimary_reportsUnknownName() {
    all.forEach(each -> each.failure = new IOException("refused"));
    one.failure = null;
    one.primary = null;

    assertThat(catchThrowable(watch.start()::join)).hasMessageContaining("no primary of that name");
  }

  @Test
  void connects_thatKeepFailing_backOff() {
    open();
    refusing = true;
    one.name("b", 1);
    two.failure = new IOException("connection refused");
    two.questions = 0;
    environment.advance(MINUTE);

    assertThat(two.questions).isBetween(60, 100);
    assertThat(refusedMoves).isBetween(60, 110);
  }

  @Test
  void polling_withoutFailover_sendsEachSentinelFourCommandsPerSecondUntilClosed() {
    open();
    all.forEach(each -> each.questions = 0);
    environment.advance(SECOND);
    watch.close();
    environment.advance(MINUTE);

    assertThat(all).allMatch(each -> each.questions == 4 && each.closed);
    assertThat(environment.pendingTimers()).isZero();
  }
}
