/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.StoreException;
import dev.paddock.internal.PermissionDeniedException;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.redis.internal.store.RedlockReplies.CommitReply;
import dev.paddock.redis.internal.store.RedlockReplies.CommitStatus;
import dev.paddock.redis.internal.store.RedlockReplies.Vote;
import dev.paddock.redis.internal.store.RedlockReplies.VoteStatus;
import dev.paddock.spi.LeaseReply;
import dev.paddock.spi.LeaseRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One attempt to acquire a lease on a majority of the servers. */
final class RedlockAcquire {
  /*
   * The attempt first asks every server for a vote, which carries a fencing token. If a majority
   * votes with the same token, the lease is granted. If the tokens differ, the attempt commits the
   * greatest one, and needs an OK from a majority. A server that voted a greater token answers
   * BEHIND, and the commit is repeated with that token.
   *
   * Without a majority, the lease is released on every server that may hold it. If another owner
   * has a majority, the attempt is refused. If too few servers voted, it fails. Otherwise the vote
   * is split, and SplitVoteResolver decides.
   *
   * Why tokens increase: take two granted attempts A and B, and a server n in both their final
   * majorities. A lease on n has one owner at a time, so say A came first, and n voted for B after
   * A's lease was gone. By then n's counter was at least A's token, so its vote for B was greater.
   * B's token is at least that vote, because n refuses to commit a lower one. So the tokens differ.
   * If A returned before B began, n cannot have seen B first, so A's token is the smaller. This
   * needs no clock, but n must remember its counter. A server that has lost its data notices that
   * from its epoch record (see RedlockKeys), and answers AMNESIA.
   *
   * Only a server whose vote was still pending when the token was chosen can answer BEHIND. Such
   * servers get the COMMIT too, after their ACQUIRE, but the attempt does not wait for them. So a
   * slow server costs at most one timeout, and only while its vote could be decisive.
   *
   * The engine measures the lease's validity from before the first request.
   */
  private static final LeaseReply CONTESTED_REPLY =
      new LeaseReply(LeaseReply.Status.HELD, 0, 0, false, true);

  private final RedlockGroup group;
  private final RedlockMonitor monitor;
  private final ReleaseRetrier retrier;
  private final LeaseRequest request;
  private final byte[][] keys;
  private final byte[] counterBucket;
  private final String errorSubject;
  private final long startNanos;
  private final SerialExecutor serial = new SerialExecutor(RedlockGroup::logTaskFailure);
  private final CompletableFuture<LeaseReply> result = new CompletableFuture<>();

  private final @Nullable Vote[] votes;
  private final @Nullable StoreException[] voteFailures;
  private final boolean[] voteAnswered;
  private final @Nullable CommitReply[] commitReplies;
  private final boolean[] commitAnswered;
  private final @Nullable StoreException[] commitFailures;
  private @Nullable RedlockRound<Vote> voteRound;
  private @Nullable RedlockRound<CommitReply> commitRound;
  private long commitDeadlineNanos;
  private long commitToken;
  private long lastVoteNanos;
  private boolean finished;
  private boolean granted;

  private RedlockAcquire(
      RedlockGroup group, RedlockMonitor monitor, ReleaseRetrier retrier, LeaseRequest request) {
    this.group = group;
    this.monitor = monitor;
    this.retrier = retrier;
    this.request = request;
    this.keys = RedlockKeys.forLock(request.name());
    this.counterBucket = RedlockKeys.counterBucket(request.name());
    this.errorSubject = "the lease " + request.name();
    this.startNanos = group.environment().nanoTime();
    this.votes = new Vote[group.size()];
    this.voteFailures = new StoreException[group.size()];
    this.voteAnswered = new boolean[group.size()];
    this.commitReplies = new CommitReply[group.size()];
    this.commitAnswered = new boolean[group.size()];
    this.commitFailures = new StoreException[group.size()];
  }

  static CompletionStage<LeaseReply> start(
      RedlockGroup group, RedlockMonitor monitor, ReleaseRetrier retrier, LeaseRequest request) {
    RedlockAcquire attempt = new RedlockAcquire(group, monitor, retrier, request);
    attempt.serial.execute(attempt::startVoteRound);
    return attempt.result;
  }

  private void startVoteRound() {
    RedlockRound<Vote> round =
        new RedlockRound<>(
            serial,
            group.environment(),
            group.servers(),
            group.size(),
            group.commandTimeoutNanos(),
            this::requestVote,
            new RedlockRound.Listener<>() {
              @Override
              public void onResult(
                  RedlockServer server, @Nullable Vote vote, @Nullable StoreException error) {
                onVote(server, vote, error);
              }

              @Override
              public void onLateReply(RedlockServer server, Vote vote) {
                onLateVote(server, vote);
              }
            });
    voteRound = round;
    round.start();
  }

  private CompletionStage<Vote> requestVote(RedlockServer server) {
    CompletableFuture<Vote> vote = new CompletableFuture<>();
    // Have the server refuse a request that arrives after this round has timed out.
    long validForMillis =
        Math.min(
            request.validForMillis(),
            Math.max(1, TimeUnit.NANOSECONDS.toMillis(group.commandTimeoutNanos())));
    requestVote(server, validForMillis, true, vote);
    return vote;
  }

  private void requestVote(
      RedlockServer server, long validForMillis, boolean mayRetry, CompletableFuture<Vote> result) {
    byte[][] args = {
      RedlockGroup.ascii(request.owner()),
      ScriptArguments.unpaddedMillis(request.leaseMillis()),
      ScriptArguments.paddedMillis(
          server.nowMillis(keys[0])
              + Math.min(validForMillis, ScriptArguments.MAX_DURATION_MILLIS)),
      RedlockGroup.ascii(request.waiting().name()),
      counterBucket,
      group.configFingerprint(),
      request.holder().getBytes(UTF_8)
    };
    server
        .callUnlessMisconfigured(
            RedlockScript.REDLOCK_ACQUIRE.text(),
            "ACQUIRE",
            errorSubject,
            keys,
            args,
            RedlockReplies::decodeVote)
        .whenComplete((vote, error) -> {
          long left =
              validForMillis
                  - TimeUnit.NANOSECONDS.toMillis(group.environment().nanoTime() - startNanos);
          if (error != null) {
            result.completeExceptionally(error);
          } else if (vote.status() == VoteStatus.TOO_LATE && mayRetry && left > 0) {
            // Retry once, because the deadline may have come from a wrong estimate of the
            // server's clock. This reply has updated that estimate.
            requestVote(server, left, false, result);
          } else {
            result.complete(vote);
          }
        });
  }

  private void onVote(RedlockServer server, @Nullable Vote vote, @Nullable StoreException error) {
    int index = server.index();
    voteAnswered[index] = true;
    votes[index] = vote;
    voteFailures[index] = error;
    if (vote != null) {
      lastVoteNanos = group.environment().nanoTime();
    }
    if (vote != null && vote.status() == VoteStatus.AMNESIA) {
      monitor.requestCheck(server);
    }
    evaluateReplies();
  }

  private void onLateVote(RedlockServer server, Vote vote) {
    if (vote.status() != VoteStatus.GRANTED || granted) {
      return;
    }
    if (finished) {
      retrier.release(List.of(server), request.name(), request.owner(), request.leaseMillis());
      return;
    }
    votes[server.index()] = vote;
    evaluateReplies();
  }

  private boolean isGrantedBy(int index) {
    Vote vote = votes[index];
    return vote != null && vote.status() == VoteStatus.GRANTED;
  }

  private boolean isHeldByOther(int index) {
    Vote vote = votes[index];
    return vote != null && vote.status() == VoteStatus.HELD;
  }

  private void evaluateReplies() {
    if (finished) {
      return;
    }
    if (commitRound != null) {
      evaluateCommitReplies();
      return;
    }
    int grants = 0;
    int held = 0;
    int pending = 0;
    long greatest = 0;
    for (int i = 0; i < group.size(); i++) {
      Vote vote = votes[i];
      if (isGrantedBy(i)) {
        grants++;
        greatest = Math.max(greatest, requireNonNull(vote).token());
      } else if (isHeldByOther(i)) {
        held++;
      } else if (!voteAnswered[i]) {
        pending++;
      }
    }
    if (grants >= group.majority()) {
      int same = 0;
      for (int i = 0; i < group.size(); i++) {
        same += isGrantedBy(i) && requireNonNull(votes[i]).token() == greatest ? 1 : 0;
      }
      if (same >= group.majority()) {
        completeAsGranted(greatest);
      } else {
        commitDeadlineNanos = group.environment().nanoTime() + group.commandTimeoutNanos();
        startCommitRound(greatest);
      }
    } else if (grants + pending < group.majority()) {
      if (otherOwnerHasMajority()) {
        completeAsHeld();
      } else if (grants + held + pending < group.majority()) {
        fail("too few servers voted");
      } else if (pending == 0) {
        resolveSplitVote();
      }
    }
  }

  private boolean otherOwnerHasMajority() {
    Map<String, Integer> owners = new HashMap<>();
    for (int i = 0; i < group.size(); i++) {
      if (isHeldByOther(i)
          && owners.merge(requireNonNull(votes[i]).owner(), 1, Integer::sum) >= group.majority()) {
        return true;
      }
    }
    return false;
  }

  private void startCommitRound(long token) {
    Arrays.fill(commitReplies, null);
    Arrays.fill(commitAnswered, false);
    List<RedlockServer> asked = new ArrayList<>();
    for (RedlockServer server : group.servers()) {
      if (isGrantedBy(server.index()) || !voteAnswered[server.index()]) {
        asked.add(server);
      } else {
        commitAnswered[server.index()] = true;
      }
    }
    byte[][] args = {
      RedlockGroup.ascii(request.owner()),
      RedlockGroup.ascii(Long.toString(token)),
      counterBucket,
      group.configFingerprint()
    };
    if (commitRound != null) {
      commitRound.stopWaiting();
    }
    RedlockRound<CommitReply> round =
        new RedlockRound<>(
            serial,
            group.environment(),
            asked,
            group.size(),
            commitDeadlineNanos - group.environment().nanoTime(),
            server ->
                server.callUnlessMisconfigured(
                    RedlockScript.REDLOCK_COMMIT.text(),
                    "COMMIT",
                    errorSubject,
                    keys,
                    args,
                    RedlockReplies::decodeCommit),
            (server, commit, error) -> {
              commitAnswered[server.index()] = true;
              commitReplies[server.index()] = commit;
              commitFailures[server.index()] = error;
              if (commit != null && commit.status() == CommitStatus.AMNESIA) {
                monitor.requestCheck(server);
              }
              evaluateReplies();
            });
    commitRound = round;
    commitToken = token;
    round.start();
  }

  private void evaluateCommitReplies() {
    int ok = 0;
    int behind = 0;
    int lost = 0;
    int awaited = 0;
    long greatest = commitToken;
    for (int i = 0; i < group.size(); i++) {
      CommitReply commit = commitReplies[i];
      if (commit == null) {
        // Wait for a commit reply only from servers that have granted the lease.
        awaited += isGrantedBy(i) && !commitAnswered[i] ? 1 : 0;
        continue;
      }
      switch (commit.status()) {
        case OK -> ok++;
        case BEHIND -> {
          behind++;
          greatest = Math.max(greatest, commit.token());
        }
        case LOST -> lost++;
        case AMNESIA, FOREIGN -> {}
      }
    }
    if (ok >= group.majority()) {
      completeAsGranted(commitToken);
    } else if (ok + awaited < group.majority()) {
      if (behind > 0
          && ok + awaited + behind >= group.majority()
          && commitDeadlineNanos - group.environment().nanoTime() > 0) {
        startCommitRound(greatest);
      } else if (ok + behind + lost >= group.majority()) {
        // Too few servers still hold this lease. Release it and let the caller retry, because the
        // lock may be free.
        abortAndRelease();
        result.complete(CONTESTED_REPLY);
      } else {
        fail("too few servers committed the token " + commitToken);
      }
    }
  }

  private void endRounds() {
    finished = true;
    if (voteRound != null) {
      voteRound.stopWaiting();
    }
    if (commitRound != null) {
      commitRound.stopWaiting();
    }
  }

  private void completeAsGranted(long token) {
    granted = true;
    endRounds();
    result.complete(
        new LeaseReply(
            LeaseReply.Status.GRANTED,
            token,
            RedisLeaseStore.minusDriftAllowance(request.leaseMillis())));
  }

  private void completeAsHeld() {
    abortAndRelease();
    result.complete(buildHeldReply());
  }

  private void resolveSplitVote() {
    endRounds();
    List<RedlockServer> unsure = serversThatMayHoldLease();
    unsure.removeIf(server -> isGrantedBy(server.index()));
    retrier.release(unsure, request.name(), request.owner(), request.leaseMillis());
    LeaseReply held = buildHeldReply();
    new SplitVoteResolver(
            group, retrier, request, votes, startNanos + 2 * group.commandTimeoutNanos())
        .releaseAndCheckHeld(lastVoteNanos - startNanos)
        .thenAccept(isHeld -> result.complete(isHeld ? held : CONTESTED_REPLY));
  }

  /** Builds a HELD reply with the time until the lock is free on a majority of the servers. */
  private LeaseReply buildHeldReply() {
    List<Long> ends = new ArrayList<>();
    for (int i = 0; i < group.size(); i++) {
      if (isHeldByOther(i) || isGrantedBy(i)) {
        ends.add(requireNonNull(votes[i]).remainingMillis());
      }
    }
    ends.sort(null);
    return new LeaseReply(LeaseReply.Status.HELD, 0, ends.get(group.majority() - 1));
  }

  private void fail(String why) {
    boolean mayHold = abortAndRelease();
    List<String> each = new ArrayList<>();
    int forgetful = 0;
    int denied = 0;
    for (RedlockServer server : group.servers()) {
      int i = server.index();
      Vote vote = votes[i];
      CommitReply commit = commitReplies[i];
      StoreException failure = commitFailures[i] == null ? voteFailures[i] : commitFailures[i];
      boolean amnesia =
          (vote != null && vote.status() == VoteStatus.AMNESIA)
              || (commit != null && commit.status() == CommitStatus.AMNESIA);
      forgetful += amnesia ? 1 : 0;
      denied += StoreErrors.isForbidden(failure) ? 1 : 0;
      each.add(
          server
              + ": "
              + (amnesia
                  ? "may not vote, it lost its data or was never bootstrapped"
                  : failure != null
                      ? failure.getMessage()
                      : commit != null
                          ? commit.status().toString()
                          : vote != null ? vote.status().toString() : "not waited for"));
    }
    StoreException error =
        new StoreException(
            "ACQUIRE of "
                + errorSubject
                + ": "
                + why
                + ", "
                + group.majority()
                + " of "
                + group.size()
                + " are needed: "
                + String.join("; ", each)
                + (forgetful > group.size() - group.majority()
                    ? ". The group cannot recover by itself: if this is the first start of these"
                        + " servers, or too many of them restarted together, bootstrap the group"
                        + " with 'paddock lease bootstrap' or LettuceRedis.redlock(...).bootstrap(...)"
                    : ""),
            null,
            mayHold);
    result.completeExceptionally(
        PermissionDeniedException.markIf(denied > group.size() - group.majority(), error));
  }

  /** Ends the attempt and starts releasing its lease. Returns whether any server may hold it. */
  private boolean abortAndRelease() {
    endRounds();
    List<RedlockServer> mayHold = serversThatMayHoldLease();
    retrier.release(mayHold, request.name(), request.owner(), request.leaseMillis());
    return !mayHold.isEmpty();
  }

  private List<RedlockServer> serversThatMayHoldLease() {
    List<RedlockServer> mayHold = new ArrayList<>();
    for (RedlockServer server : group.servers()) {
      Vote vote = votes[server.index()];
      StoreException failure = voteFailures[server.index()];
      // A server cannot hold this lease if it refused the request or certainly never ran it.
      boolean ruledOut =
          vote != null
              ? vote.status() != VoteStatus.GRANTED
              : failure != null && !failure.mayHaveHappened();
      if (!ruledOut) {
        mayHold.add(server);
      }
    }
    return mayHold;
  }
}
