/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.claims;

import static dev.paddock.simulation.world.RedisText.bytes;
import static dev.paddock.simulation.world.RedisText.text;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.RedisTransport;
import dev.paddock.redis.internal.RedisDeleter;
import dev.paddock.redis.internal.store.AdoptedForm;
import dev.paddock.simulation.fleet.Pod;
import dev.paddock.simulation.world.Machine;
import dev.paddock.simulation.world.ProcessConnection;
import dev.paddock.simulation.world.RedisText;
import dev.paddock.spi.Environment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An application's own Redis connection. A command that timed out may still run, but before
 * anything sent after it. Background commands take a moment to reach the connection, as they do on
 * a thread pool, so a caller's command can overtake them.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Failures propagate to the caller.
final class AppConnection extends RedisDeleter {
  /** The first argument of a foreground write, by which checks tell it from a background write. */
  static final String CALLER = "caller";

  static final String BACKGROUND = "background";

  private static final byte[] SET =
      bytes(
          """
          -- APP_SET: a plain command
          redis.call('SET', KEYS[1], ARGV[2], 'PX', ARGV[3])
          return 'OK'
          """);
  private static final byte[] DEL =
      bytes(
          """
          -- APP_DEL: a plain command
          redis.call('DEL', unpack(KEYS))
          return 'OK'
          """);
  private static final byte[] PTTL_AND_GET =
      bytes(
          """
          -- APP_PTTL_AND_GET: two plain commands
          return redis.call('PTTL', KEYS[1]) .. ' ' .. (redis.call('GET', KEYS[1]) or '')
          """);
  private static final int SCAN_BATCH = 2;

  private final ClaimWorld world;
  private final Machine machine;
  private final RedisTransport connection;
  private final boolean keepsReceipts;
  private int replayedClears;

  /** Creates a connection. One that follows the application's own deletes keeps receipts. */
  AppConnection(ClaimWorld world, Pod pod, boolean keepsReceipts) {
    super(new ServerState(false));
    this.keepsReceipts = keepsReceipts;
    this.world = world;
    this.machine = pod.machine;
    this.connection = new ProcessConnection(machine, pod.connection());
  }

  CompletableFuture<byte @Nullable []> get(String key) {
    return withTimeout(connection.get(bytes(key)));
  }

  /** A value, or null if there is none, and the reply of {@code PTTL} if that was sent. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  record Stored(byte @Nullable [] value, long millisLeft) {}

  /** Reads a key as the application's cache does. */
  CompletableFuture<Stored> read(String key) {
    if (world.staleFor.isZero()) {
      return get(key).thenApply(value -> new Stored(value, -1));
    }
    return send(PTTL_AND_GET, bytes(key))
        .thenApply(reply -> {
          List<String> words = RedisText.words(reply.getFirst());
          long millisLeft = Long.parseLong(words.getFirst());
          return new Stored(millisLeft == -2 ? null : bytes(words.get(1)), millisLeft);
        });
  }

  CompletableFuture<?> set(String sender, String key, String value) {
    return send(SET, bytes(key), bytes(sender), bytes(value), bytes("" + world.ttl.toMillis()));
  }

  /** Evicts a key or clears a pattern with the application's own commands. */
  CompletableFuture<?> remove(KeyRange range) {
    return range.isPattern()
        ? scan(CALLER, range, 0, new ClearGuard() {})
        : send(DEL, range.bytes(), bytes(CALLER));
  }

  CompletableFuture<?> inBackground(Supplier<CompletableFuture<?>> command) {
    CompletableFuture<Boolean> taken = new CompletableFuture<>();
    machine.schedule(
        () -> taken.complete(true), world.random.nextLong(world.maxBackgroundDelayNanos));
    return taken.thenCompose(ignored -> command.get());
  }

  /** Deletes the keys in reverse order, because the checks expect the value's key first. */
  @Override
  protected CompletionStage<?> del(byte[]... keys) {
    byte[][] reversed = new byte[keys.length][];
    Arrays.setAll(reversed, i -> keys[keys.length - 1 - i]);
    return inBackground(
        () -> withTimeout(connection.eval(DEL, reversed, new byte[][] {bytes(BACKGROUND)})));
  }

  @Override
  protected CompletionStage<?> eval(byte[] script, byte[][] keys, byte[]... args) {
    return inBackground(() -> withTimeout(connection.eval(script, keys, args)));
  }

  @Override
  protected boolean keepsReceipts() {
    return keepsReceipts;
  }

  @Override
  protected CompletionStage<?> scanAndDeleteMatching(byte[] pattern, ClearGuard sweep) {
    return inBackground(() -> scan(BACKGROUND, KeyRange.pattern(pattern), 0, sweep));
  }

  @Override
  public CompletionStage<?> checkBeforeClear(KeyRange pattern) {
    return super.checkBeforeClear(pattern).thenRun(() -> replayedClears++);
  }

  /** Returns the longest backoff of a clear, which doubles with each replay that fails. */
  Duration maxClearBackoff() {
    return Duration.ofSeconds((1L << Math.min(replayedClears, 7)) / 2);
  }

  @Override
  protected boolean isOutage(Throwable failure) {
    return !(FutureErrors.unwrap(failure) instanceof RedisReplyException);
  }

  @Override
  public @Nullable CachePattern cachePatternOf(KeyRange range) {
    KeyRange whole = range.widenedTo(world.knownPrefix);
    return whole == null ? null : new CachePattern(whole, world.exclusivePrefix);
  }

  /** Simulates a SCAN in small batches, by checking which of the run's keys exist. */
  private CompletableFuture<?> scan(String sender, KeyRange pattern, int from, ClearGuard sweep) {
    Predicate<KeyRange> matcher = pattern.matcher();
    List<byte[]> keys =
        ClaimWorld.KEYS.stream()
            .map(RedisText::bytes)
            .flatMap(key -> Stream.of(key, AdoptedForm.leaseKey(key)))
            .filter(key -> matcher.test(KeyRange.key(key)))
            .skip(from)
            .limit(SCAN_BATCH)
            .toList();
    if (keys.isEmpty()) {
      return completedFuture(true);
    }
    List<byte[]> found = new ArrayList<>();
    List<CompletableFuture<?>> replies = new ArrayList<>();
    for (byte[] key : keys) {
      replies.add(get(text(key)).thenAccept(value -> addIf(value != null, key, found)));
    }
    return all(replies)
        .thenCompose(listed -> deleteBatch(sender, found, sweep))
        .thenCompose(deleted -> scan(sender, pattern, from + keys.size(), sweep));
  }

  private static void addIf(boolean exists, byte[] key, List<byte[]> found) {
    if (exists) {
      found.add(key);
    }
  }

  private CompletableFuture<?> deleteBatch(String sender, List<byte[]> found, ClearGuard sweep) {
    List<CompletableFuture<?>> replies = new ArrayList<>();
    for (byte[] key : sweep.beginBatch(found)) {
      replies.add(
          sender.equals(CALLER) ? send(DEL, key, bytes(CALLER)) : del(key).toCompletableFuture());
    }
    return all(replies).whenComplete((ignored, failure) -> sweep.endBatch());
  }

  private static CompletableFuture<?> all(List<CompletableFuture<?>> replies) {
    return CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new));
  }

  private CompletableFuture<List<byte[]>> send(byte[] script, byte[] key, byte[]... args) {
    return withTimeout(connection.eval(script, new byte[][] {key}, args));
  }

  private <T extends @Nullable Object> CompletableFuture<T> withTimeout(CompletionStage<T> sent) {
    CompletableFuture<T> reply = sent.toCompletableFuture();
    Environment.Timer timeout =
        machine.schedule(
            () -> reply.completeExceptionally(new TimeoutException()),
            world.settings.commandTimeout.toNanos());
    reply.whenComplete((value, failure) -> {
      timeout.cancel();
      machine.receive(world::recordIdleProcesses);
    });
    return reply;
  }
}
