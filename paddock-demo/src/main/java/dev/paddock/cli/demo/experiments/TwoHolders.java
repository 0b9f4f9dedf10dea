/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.FenceOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.cli.demo.coordinator.ExperimentContext;
import dev.paddock.cli.demo.measurement.WaitPercentiles;
import dev.paddock.cli.demo.setup.DemoException;
import dev.paddock.cli.demo.setup.Settings;
import dev.paddock.cli.demo.setup.Strategy;
import dev.paddock.cli.demo.setup.Topology;
import dev.paddock.redis.FencedWrite;
import dev.paddock.redis.lettuce.FencedWrites;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.PrimaryWithReplicas;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An experiment in which a failover loses a lease, so that two clients hold it. Each writes one
 * fenced and one unfenced value, and the fence must reject the old holder.
 *
 * <p>The experiment starts its own servers: a primary and replica for the lease, and a third as the
 * protected resource.
 */
final class TwoHolders implements Experiment {
  private static final Duration LEASE_TIME = Duration.ofMinutes(5);
  private static final Duration CONNECT_TIMEOUT = Duration.ofMinutes(1);
  private static final String FIRST_HOLDER = "first holder";
  private static final String SECOND_HOLDER = "second holder";
  private static final byte[] FENCED_KEY = "fenced".getBytes(UTF_8);
  private static final byte[] UNFENCED_KEY = "unfenced".getBytes(UTF_8);

  @Override
  public String name() {
    return "failover";
  }

  @Override
  public String summary() {
    return "the primary dies before a lease reaches its replica";
  }

  @Override
  public String expectedOutcome(Settings settings) {
    return "2 holders, the second with the greater token; the first one's late write is"
        + " rejected where fenced and accepted where not";
  }

  @Override
  public Set<Topology> topologies() {
    return EnumSet.of(Topology.STANDALONE);
  }

  @Override
  public Set<Strategy> strategies() {
    return EnumSet.noneOf(Strategy.class);
  }

  @Override
  public RunResult run(ExperimentContext context) {
    try (PrimaryWithReplicas servers = PrimaryWithReplicas.start(1);
        RedisServerProcess resource = RedisServerProcess.start();
        ProtectedResource values = new ProtectedResource(resource);
        LeaseLock first = newLeaseLock(servers.primary())) {
      RedisServerProcess replica = servers.replicas().get(0);
      servers.awaitSync();
      // Disconnect the replica, so that it receives neither the lease nor the fencing counter.
      replica.console().command("REPLICAOF", "127.0.0.1", "1");
      Lease old = acquire(first);
      context.addToTimeline(FIRST_HOLDER, "LeaseGranted", describeToken(old));
      servers.primary().kill();
      context.addToTimeline(ExperimentContext.SERVERS_LANE, "Killed", "the primary");
      replica.console().command("REPLICAOF", "NO", "ONE");
      context.addToTimeline(
          ExperimentContext.SERVERS_LANE, "Promoted", "a replica without the lease");
      try (LeaseLock second = newLeaseLock(replica);
          Lease next = acquire(second)) {
        context.addToTimeline(SECOND_HOLDER, "LeaseGranted", describeToken(next));
        boolean both = old.isValid() && next.isValid();
        boolean accepted = values.write(next, "new").accepted();
        context.addToTimeline(
            SECOND_HOLDER, accepted ? "WriteAccepted" : "WriteRefused", describeToken(next));
        FenceOutcome late = values.write(old, "stale");
        context.addToTimeline(
            FIRST_HOLDER, late.accepted() ? "WriteAccepted" : "WriteRefused", describeToken(old));
        return toResult(
            Verdicts.twoHolders(
                both,
                old.fencingToken(),
                next.fencingToken(),
                accepted,
                late,
                values.get(FENCED_KEY),
                values.get(UNFENCED_KEY)));
      }
    }
  }

  private static LeaseLock newLeaseLock(RedisServerProcess server) {
    // Use a long connect timeout, since a local server is slow only when the machine is busy.
    return LeaseLock.newBuilder().store(server.uri()).connectTimeout(CONNECT_TIMEOUT).build();
  }

  private static String describeToken(Lease lease) {
    return "fencing token " + lease.fencingToken();
  }

  private static Lease acquire(LeaseLock lock) {
    Optional<Lease> lease =
        lock.tryAcquire(
            "job", LeaseOptions.defaults().leaseTime(LEASE_TIME).waitTime(Duration.ofSeconds(30)));
    return lease.orElseThrow(() -> new DemoException("the lease could not be acquired"));
  }

  /** Returns the result of a lock experiment, which has no loads or reads to count. */
  static RunResult toResult(Verdict verdict) {
    return new RunResult(0, 0, 0, new WaitPercentiles(0, 0, 0), null, 0, verdict, null, null);
  }

  /** The protected resource: a Redis server with one fenced and one unfenced key. */
  private static final class ProtectedResource implements AutoCloseable {
    private final RedisClient client;
    private final StatefulRedisConnection<byte[], byte[]> connection;

    ProtectedResource(RedisServerProcess server) {
      client = RedisClient.create(server.uri());
      connection = client.connect(ByteArrayCodec.INSTANCE);
    }

    FenceOutcome write(Lease lease, String value) {
      byte[] bytes = value.getBytes(UTF_8);
      connection.sync().set(UNFENCED_KEY, bytes);
      return FencedWrites.send(connection.async(), FencedWrite.set(FENCED_KEY, bytes, null, lease))
          .toCompletableFuture()
          .join();
    }

    String get(byte[] key) {
      byte @Nullable [] value = connection.sync().get(key);
      return value == null ? "nothing" : new String(value, UTF_8);
    }

    @Override
    public void close() {
      connection.close();
      client.shutdown();
    }
  }
}
