/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.lock;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.FenceOutcome;
import dev.paddock.Lease;
import dev.paddock.redis.FencedWrite;
import dev.paddock.simulation.world.Invariant;
import dev.paddock.simulation.world.ProcessConnection;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.simulation.world.World;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.InMemoryRedis;
import dev.paddock.testkit.KeyState;
import dev.paddock.testkit.RedisRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The resource that the simulated lock protects: one value, on a server of its own, that checks
 * fencing tokens. Its reads and writes must be linearizable.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Callbacks check the results.
final class FencedRegister {
  private static final byte[] REGISTER = "register".getBytes(UTF_8);

  /** The register's state: the last accepted token, the ID of its lease, and the value. */
  private record Register(long token, String id, String value) {}

  private final World world;
  private final InMemoryRedis server;
  private final List<Linearizability.Operation<Register>> history = new ArrayList<>();
  private @Nullable StoreKey fenceKey;
  private long lastFenceToken;
  private int writeCount;

  FencedRegister(World world, InMemoryRedis server) {
    this.world = world;
    this.server = server;
  }

  /** Writes a new value with the lease's token, whether or not the lease is still valid. */
  void write(LeaseProcess process, Lease lease) {
    String value = "w" + ++writeCount;
    long began = world.scheduler.now();
    long token = lease.fencingToken();
    String id = lease.uniqueId();
    world.trace.add(process.name, process.machine, () -> "writes " + value + " under " + token);
    int index = history.size();
    history.add(
        new Linearizability.Operation<>(
            process.name + " writes " + value + " under " + token,
            began,
            Long.MAX_VALUE,
            (state, open) -> accepts(state, token, id) ? new Register(token, id, value) : state));
    send(
            process.registerConnection(),
            FencedWrite.set(REGISTER, value.getBytes(UTF_8), null, lease))
        .whenComplete((outcome, error) -> {
          world.trace.add(
              process.name,
              process.machine,
              () -> value + ": " + (error == null ? outcome : error));
          if (error != null) {
            return;
          }
          boolean accepted = outcome.accepted();
          history.set(
              index,
              new Linearizability.Operation<>(
                  process.name
                      + " writes "
                      + value
                      + " under "
                      + token
                      + (accepted ? ", accepted" : ", rejected"),
                  began,
                  world.scheduler.now(),
                  (state, open) ->
                      accepts(state, token, id) != accepted
                          ? null
                          : accepted ? new Register(token, id, value) : state));
        });
  }

  private static boolean accepts(Register state, long token, String id) {
    return token > state.token() || (token == state.token() && id.equals(state.id()));
  }

  /** Sends a fenced write as an application does: with EVALSHA, falling back to EVAL. */
  private static CompletionStage<FenceOutcome> send(ProcessConnection to, FencedWrite write) {
    CompletableFuture<FenceOutcome> result = new CompletableFuture<>();
    to.evalsha(write.sha1(), write.keys(), write.args())
        .whenComplete((reply, error) -> {
          if (error == null) {
            result.complete(write.outcome(reply));
          } else if (String.valueOf(error.getMessage()).contains("NOSCRIPT")) {
            to.eval(write.script(), write.keys(), write.args())
                .whenComplete((again, failure) -> {
                  if (failure == null) {
                    result.complete(write.outcome(again));
                  } else {
                    result.completeExceptionally(failure);
                  }
                });
          } else {
            result.completeExceptionally(error);
          }
        });
    return result;
  }

  void read(LeaseProcess process) {
    long began = world.scheduler.now();
    process
        .registerConnection()
        .get(REGISTER)
        .whenComplete((bytes, error) -> {
          if (error == null) {
            String seen = bytes == null ? "" : new String(bytes, UTF_8);
            history.add(
                new Linearizability.Operation<>(
                    process.name + " reads " + seen,
                    began,
                    world.scheduler.now(),
                    (state, open) -> state.value().equals(seen) ? state : null));
          }
        });
  }

  /** Checks after each fenced write that the highest accepted token has not decreased. */
  void checkFence(RedisRequest request) {
    if (!RedisText.name(request).equals("FENCED_WRITE")) {
      return;
    }
    if (fenceKey == null) {
      fenceKey = StoreKey.of(request.keys().get(1));
    }
    KeyState state = server.state(fenceKey);
    long now = state == null ? 0 : Long.parseLong(state.fields().getOrDefault("t", "0"));
    if (now < lastFenceToken) {
      world.reportViolation(
          Invariant.I4, "the register's fence went from " + lastFenceToken + " to " + now);
    }
    lastFenceToken = now;
  }

  void checkLinearizable() {
    String wrong = Linearizability.check(new Register(0, "", ""), history);
    if (wrong != null) {
      world.reportViolation(Invariant.I4, "the register's history is not linearizable: " + wrong);
    }
  }
}
