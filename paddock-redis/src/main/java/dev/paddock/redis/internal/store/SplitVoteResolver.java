/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.redis.internal.store.RedlockReplies.Vote;
import dev.paddock.redis.internal.store.RedlockReplies.VoteStatus;
import dev.paddock.spi.LeaseRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a split Redlock vote: a majority of the servers voted, but no owner won a majority.
 *
 * <p>Unless another owner appears to hold the lock, the acquire's reply is marked {@code
 * contested}, and the engine retries. A plain HELD would make a scheduled job skip its run although
 * the lock is free. The servers cannot say whether an owner has won, because they are never told
 * the result of a vote. Telling them would cost every acquire another round trip.
 */
final class SplitVoteResolver {
  /*
   * The other owners that got votes are usually contenders, which also release their votes. The
   * lock is then free, and the contenders retry one at a time, ordered by owner ID.
   *
   * But another owner may really hold the lock, through servers that did not vote this time. A
   * holder keeps its votes. So this attempt releases its own votes first, and then recounts the
   * other owner's. If that owner may still have a majority, the attempt is refused. A slow
   * contender can be mistaken for a holder, but the last contender to release finds no other votes,
   * and retries. A refused attempt could not have won anyway: without the other owner's servers,
   * too few voting servers remain for a majority.
   *
   * The engine retries under a new owner ID. With the same ID, a delayed release from this attempt
   * could delete a vote of the next one.
   */
  private static final long MIN_RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final RedlockGroup group;
  private final ReleaseRetrier retrier;
  private final LeaseRequest request;
  private final long deadlineNanos;
  private final List<RedlockServer> grantingServers = new ArrayList<>();
  private final Map<String, List<RedlockServer>> votersByOtherOwner = new TreeMap<>();
  private int unknownVoteCount;

  SplitVoteResolver(
      RedlockGroup group,
      ReleaseRetrier retrier,
      LeaseRequest request,
      @Nullable Vote[] votes,
      long deadlineNanos) {
    this.group = group;
    this.retrier = retrier;
    this.request = request;
    this.deadlineNanos = deadlineNanos;
    for (RedlockServer server : group.servers()) {
      Vote vote = votes[server.index()];
      if (vote != null && vote.status() == VoteStatus.GRANTED) {
        grantingServers.add(server);
      } else if (vote != null && vote.status() == VoteStatus.HELD) {
        votersByOtherOwner.computeIfAbsent(vote.owner(), owner -> new ArrayList<>()).add(server);
      } else {
        unknownVoteCount++;
      }
    }
  }

  /**
   * Releases this attempt's votes, and then checks whether another owner holds the lock.
   *
   * @param roundTripNanos how long the slowest vote took
   * @return true if another owner appears to hold the lock. If no holder is found, or a release
   *     failed, the result is false and arrives after the retry delay. The stage never fails.
   */
  CompletionStage<Boolean> releaseAndCheckHeld(long roundTripNanos) {
    long retryNanos = group.environment().nanoTime() + retryDelayNanos(roundTripNanos);
    return countMatching(grantingServers, this::releaseVote)
        .thenCompose(released ->
            released == grantingServers.size() ? checkForOtherHolder() : completed(false))
        .thenCompose(held -> held ? completed(true) : pauseUntil(retryNanos));
  }

  /**
   * Returns a delay that makes contenders retry in order of owner ID. It allows two round trips for
   * each earlier contender: one to release its votes, and one to ask again.
   */
  private long retryDelayNanos(long roundTripNanos) {
    long ahead =
        votersByOtherOwner.keySet().stream()
            .filter(owner -> grantingServers.isEmpty() || owner.compareTo(request.owner()) < 0)
            .count();
    return (long)
        ((MIN_RETRY_DELAY_NANOS + 2 * roundTripNanos) * (1 + ahead + group.randomFraction() / 2));
  }

  private CompletionStage<Boolean> releaseVote(RedlockServer server) {
    return withDeadline(server, RedlockRelease.send(server, request.name(), request.owner()))
        .handle((wasMine, error) -> {
          if (error != null) {
            retrier.release(
                List.of(server), request.name(), request.owner(), request.leaseMillis());
          }
          return error == null;
        });
  }

  private CompletionStage<Boolean> checkForOtherHolder() {
    CompletionStage<Boolean> found = completed(false);
    for (Map.Entry<String, List<RedlockServer>> other : votersByOtherOwner.entrySet()) {
      if (mayBeMajority(other.getValue().size())) {
        found =
            found.thenCombine(
                countMatching(other.getValue(), server -> stillVotesFor(server, other.getKey())),
                (before, votes) -> before || mayBeMajority(votes));
      }
    }
    return found;
  }

  private boolean mayBeMajority(int votes) {
    return votes + unknownVoteCount >= group.majority();
  }

  private CompletionStage<Boolean> stillVotesFor(RedlockServer server, String owner) {
    return withDeadline(server, group.inspectLease(server, request.name()))
        .handle((reply, error) -> error == null && owner.equals(reply.lease().owner()));
  }

  private CompletionStage<Boolean> pauseUntil(long nanos) {
    long now = group.environment().nanoTime();
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    long pause = Math.max(0, Math.min(nanos - now, deadlineNanos - now));
    return group.schedule(() -> over.complete(false), pause) == null ? completed(false) : over;
  }

  private <T> CompletionStage<T> withDeadline(RedlockServer server, CompletionStage<T> stage) {
    return group.withTimeout(deadlineNanos - group.environment().nanoTime(), server, stage);
  }

  private static CompletionStage<Integer> countMatching(
      List<RedlockServer> servers, Function<RedlockServer, CompletionStage<Boolean>> ask) {
    CompletionStage<Integer> sum = completed(0);
    for (RedlockServer server : servers) {
      sum = sum.thenCombine(ask.apply(server), (before, yes) -> yes ? before + 1 : before);
    }
    return sum;
  }

  private static <T> CompletionStage<T> completed(T value) {
    return CompletableFuture.completedFuture(value);
  }
}
