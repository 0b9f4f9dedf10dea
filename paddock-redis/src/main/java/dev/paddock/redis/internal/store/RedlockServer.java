/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.internal.StoreFailures;
import dev.paddock.redis.RedisTransport;
import dev.paddock.spi.Environment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

final class RedlockServer {
  private static final byte[] EMPTY_ROUTING_KEY = {};

  private final int index;
  private final String address;
  private final RedisTransport transport;
  private final Environment environment;
  private final AtomicReference<@Nullable ConnectedState> connectedState = new AtomicReference<>();
  private volatile @Nullable String runId;
  private volatile @Nullable String misconfiguration;
  private volatile boolean inOtherGroup;

  /** The helpers that can be created only after the server has reported its time. */
  private record ConnectedState(ServerClocks clocks, ScriptCaller scripts) {}

  RedlockServer(int index, RedlockNode node, Environment environment) {
    this.index = index;
    this.address = node.address();
    this.transport = node.transport();
    this.environment = environment;
  }

  int index() {
    return index;
  }

  RedisTransport transport() {
    return transport;
  }

  /** Returns the script argument that selects PUBLISH or SPUBLISH. */
  byte[] publishMode() {
    return new byte[] {(byte) (transport.shardedChannels() ? 'S' : 'P')};
  }

  /** Returns the last run ID that the server reported, or null before the first check. */
  @Nullable String runId() {
    return runId;
  }

  void setRunId(String run) {
    runId = run;
  }

  /** Returns the misconfiguration that disqualifies the server's votes, or null. */
  @Nullable String misconfiguration() {
    return misconfiguration;
  }

  boolean isInOtherGroup() {
    return inOtherGroup;
  }

  void setMisconfiguration(@Nullable String why, boolean otherGroup) {
    inOtherGroup = otherGroup;
    misconfiguration = why;
  }

  /** Reads the server's time unless it is already known. No script can be called before that. */
  CompletionStage<Void> syncClockOnce() {
    if (connectedState.get() != null) {
      return CompletableFuture.completedFuture(null);
    }
    long sent = environment.nanoTime();
    CompletionStage<Long> reply;
    try {
      reply = transport.timeMicros(EMPTY_ROUTING_KEY);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
    return reply.thenAccept(micros -> {
      if (micros == null || micros < 0) {
        throw StoreFailures.noEffect("unexpected reply to TIME");
      }
      ServerClocks clocks =
          new ServerClocks(
              transport,
              environment,
              EMPTY_ROUTING_KEY,
              ServerClocks.Sample.of(sent, environment.nanoTime(), micros, 1),
              transport.nodeOf(EMPTY_ROUTING_KEY));
      connectedState.compareAndSet(
          null, new ConnectedState(clocks, new ScriptCaller(transport, environment, clocks)));
    });
  }

  /** Estimates the server's time. Uses the local clock until {@link #syncClockOnce} succeeds. */
  long nowMillis(byte[] key) {
    ConnectedState state = connectedState.get();
    return state == null ? environment.wallMillis() : state.clocks.nowMillis(key);
  }

  <T> CompletionStage<T> callUnlessMisconfigured(
      ScriptText script,
      String operation,
      Object subject,
      byte[][] keys,
      byte[][] args,
      LeaseReplies.Decoder<T> decoder) {
    String why = misconfiguration;
    return why == null
        ? callScript(script, operation, subject, keys, args, decoder)
        : CompletableFuture.failedFuture(StoreFailures.noEffect(why));
  }

  /** Calls a script, even on a misconfigured server. Requires {@link #syncClockOnce} first. */
  <T> CompletionStage<T> callScript(
      ScriptText script,
      String operation,
      Object subject,
      byte[][] keys,
      byte[][] args,
      LeaseReplies.Decoder<T> decoder) {
    ConnectedState state = connectedState.get();
    return state == null
        ? CompletableFuture.failedFuture(StoreFailures.noEffect("it has not been reachable yet"))
        : state.scripts.call(
            script,
            operation,
            subject,
            keys,
            args,
            (reply, clock) -> LeaseReplies.decode(reply, clock, decoder));
  }

  void close() {
    ConnectedState state = connectedState.get();
    if (state != null) {
      state.clocks.close();
    }
    transport.close();
  }

  @Override
  public String toString() {
    return address;
  }
}
