/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.writer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.internal.claim.ChangeLog;
import dev.paddock.internal.claim.Deleter;
import dev.paddock.internal.claim.KeyRange;
import dev.paddock.spring.boot.internal.connection.FactoryRoute;
import dev.paddock.spring.boot.internal.connection.FactoryTransport;
import dev.paddock.spring.boot.internal.engine.KeyDeleter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.ReactiveKeyCommands;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.core.ScanOptions;
import org.springframework.data.redis.util.ByteUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Deletes the keys of one adopted cache through its connection factory. */
public class FactoryDeleter extends KeyDeleter {
  public static final int BATCH_SIZE = 1_000;
  private static final Pattern COMMAND_REFUSED_ERROR =
      Pattern.compile("^NOPERM |^ERR (?!max )|(?i:unsupported|not supported|unknown command)");
  private static final byte[] CHANGE_LOG_KEY = ChangeLog.REDIS_KEY.getBytes(UTF_8);

  final WriterBinding writer;
  final String cacheName;
  private final IntConsumer deletedCountListener;

  /**
   * Marks a clear that also deletes each value's <em>receipt</em>, the record that a finished load
   * leaves under its lease key. A long scan may delete a value that was loaded during the scan. If
   * the receipt remained, it would look as if another client had deleted the value.
   */
  private record ClearWithReceipts(ClearGuard delegate) implements ClearGuard {
    @Override
    public List<byte[]> beginBatch(List<byte[]> found) {
      return delegate.beginBatch(found);
    }

    @Override
    public void endBatch() {
      delegate.endBatch();
    }
  }

  FactoryDeleter(WriterBinding writer, String cacheName, IntConsumer deletedCountListener) {
    this(writer, writer.route(), cacheName, deletedCountListener);
  }

  FactoryDeleter(
      WriterBinding writer,
      FactoryRoute route,
      String cacheName,
      IntConsumer deletedCountListener) {
    super(writer.store(), route);
    this.writer = writer;
    this.cacheName = cacheName;
    this.deletedCountListener = deletedCountListener;
  }

  /** Returns the batch size of a SCAN, or 0 for KEYS. */
  int scanBatchSize() {
    return writer.scanBatchSize();
  }

  @Override
  public Deleter scanning() {
    return scanBatchSize() > 0
        ? this
        : new FactoryDeleter(writer, route, cacheName, deletedCountListener) {
          @Override
          int scanBatchSize() {
            return BATCH_SIZE;
          }
        };
  }

  @Override
  public CompletionStage<?> deleteAll(byte[] pattern, ClearGuard guard) {
    int scan = scanBatchSize();
    return listAndDelete(route, pattern, scan, scan == 0 ? guard : new ClearWithReceipts(guard))
        .thenAccept(count -> deletedCountListener.accept(count.intValue()));
  }

  @Override
  protected CompletionStage<?> scanAndDeleteMatching(byte[] pattern, ClearGuard guard) {
    return listAndDelete(route, pattern, scanBatchSize(), guard);
  }

  /**
   * Deletes matching keys, and returns their number. Lists them by SCAN, or by KEYS if {@code scan}
   * is 0. Only if that command itself is refused does it use the other.
   */
  public static CompletionStage<Long> listAndDelete(
      FactoryRoute route, byte[] pattern, int scan, ClearGuard guard) {
    AtomicBoolean refused = new AtomicBoolean();
    return listAndDelete(route, pattern, scan, guard, e -> refused.set(isListingRefused(e)))
        .exceptionallyCompose(
            failure ->
                refused.get()
                    ? listAndDelete(route, pattern, scan == 0 ? BATCH_SIZE : 0, guard, e -> {})
                    : CompletableFuture.failedFuture(failure));
  }

  /** Deletes matching keys, and never sends KEYS. */
  public static CompletionStage<Long> scanAndDelete(
      FactoryRoute route, byte[] pattern, ClearGuard guard) {
    return listAndDelete(route, pattern, BATCH_SIZE, guard, e -> {});
  }

  private static CompletionStage<Long> listAndDelete(
      FactoryRoute route,
      byte[] pattern,
      int scan,
      ClearGuard guard,
      Consumer<Throwable> onListingFailure) {
    return route.sendScan(
        connection -> {
          Iterator<byte[]> keys;
          try {
            keys = listKeys(connection, pattern, scan);
          } catch (RuntimeException e) {
            onListingFailure.accept(e);
            throw e;
          }
          return deleteInBatches(keys, connection, guard);
        },
        () ->
            connection ->
                ReactiveDeleter.deleteMatching(
                    connection.keyCommands(),
                    pattern,
                    scanOptions(pattern, scan),
                    guard,
                    onListingFailure));
  }

  /**
   * Returns whether KEYS or SCAN failed because the server, a proxy or the client does not allow
   * that command. A server that is loading, busy or unreachable would fail the other command too.
   */
  public static boolean isListingRefused(Throwable failure) {
    String message = NestedExceptionUtils.getMostSpecificCause(failure).getMessage();
    return !FactoryRoute.isOutage(failure)
        && COMMAND_REFUSED_ERROR.matcher(String.valueOf(message)).find();
  }

  private static @Nullable ScanOptions scanOptions(byte[] pattern, int scan) {
    return scan == 0 ? null : ScanOptions.scanOptions().count(scan).match(pattern).build();
  }

  /**
   * Lists keys by SCAN, or by KEYS if the batch size is 0.
   *
   * <p>Spring's cursor closes its connection when the cursor is closed or Redis refuses the SCAN. A
   * pooled Jedis that is closed twice reconnects without AUTH and SELECT. This method therefore
   * leaves the cursor open, and on Jedis first checks that Redis accepts a SCAN.
   */
  public static Iterator<byte[]> listKeys(RedisConnection connection, byte[] pattern, int scan) {
    ScanOptions options = scanOptions(pattern, scan);
    if (options == null) {
      return requireNonNull(connection.keyCommands().keys(pattern)).iterator();
    }
    Object client = connection.getNativeConnection();
    if (client != null && client.getClass().getName().equals("redis.clients.jedis.Jedis")) {
      connection.execute("SCAN", new byte[] {'0'});
    }
    return connection.keyCommands().scan(options);
  }

  /** Deletes keys in batches. Returns how many existed, or 0 in a pipeline or MULTI. */
  public static Long deleteInBatches(
      Iterator<byte[]> keys, RedisConnection connection, ClearGuard guard) {
    long count = 0;
    while (keys.hasNext()) {
      List<byte[]> found = new ArrayList<>();
      while (keys.hasNext() && found.size() < BATCH_SIZE) {
        found.add(keys.next());
      }
      List<byte[]> batch = guard.beginBatch(withoutChangeLogKey(found));
      try {
        deleteReceipts(receiptKeys(guard, batch), connection);
        Long deleted =
            batch.isEmpty() ? null : connection.keyCommands().del(batch.toArray(byte[][]::new));
        count += deleted == null ? 0 : deleted;
      } finally {
        guard.endBatch();
      }
    }
    return count;
  }

  private static byte[][] receiptKeys(ClearGuard guard, List<byte[]> values) {
    return guard instanceof ClearWithReceipts
        ? values.stream().map(KeyRange::key).map(key -> leaseKeyOf(key)).toArray(byte[][]::new)
        : new byte[0][];
  }

  private static void deleteReceipts(byte[][] receipts, RedisConnection connection) {
    try {
      if (receipts.length > 0) {
        connection.keyCommands().del(receipts);
      }
    } catch (DataAccessException e) {
      // Ignore errors other than outages, so that an ACL on lease keys cannot block the clear.
      if (FactoryRoute.isOutage(e)) {
        throw e;
      }
    }
  }

  /**
   * Omits the key of the outbox's change log, because clearing a cache with no prefix matches that
   * key too. If the log were deleted, every value about to be stored would count as outdated.
   */
  private static List<byte[]> withoutChangeLogKey(List<byte[]> keys) {
    return keys.stream().filter(key -> !Arrays.equals(key, CHANGE_LOG_KEY)).toList();
  }

  /** Isolates the Reactor calls, so that the outer class loads without Reactor. */
  private static final class ReactiveDeleter {
    static Mono<Long> deleteMatching(
        ReactiveKeyCommands redis,
        byte[] pattern,
        @Nullable ScanOptions scan,
        ClearGuard guard,
        Consumer<Throwable> onListingFailure) {
      Flux<ByteBuffer> keys =
          scan == null
              ? redis.keys(ByteBuffer.wrap(pattern)).flatMapIterable(all -> all)
              : redis.scan(scan);
      // If the scan fails, finish deleting the current batch before reporting the error.
      return keys.doOnError(onListingFailure)
          .map(ByteUtils::getBytes)
          .buffer(BATCH_SIZE)
          .concatMapDelayError(
              found -> {
                List<byte[]> batch = guard.beginBatch(withoutChangeLogKey(found));
                return unlink(redis, receiptKeys(guard, batch))
                    .onErrorReturn(failure -> !FactoryRoute.isOutage(failure), 0L)
                    .then(unlink(redis, batch.toArray(byte[][]::new)))
                    .doOnTerminate(guard::endBatch);
              },
              false,
              1)
          .reduce(0L, Long::sum);
    }

    private static Mono<Long> unlink(ReactiveKeyCommands redis, byte[][] keys) {
      return keys.length == 0
          ? Mono.just(0L)
          : redis.mUnlink(List.of(FactoryTransport.toByteBuffers(keys)));
    }
  }

  @Override
  public @Nullable CachePattern cachePatternOf(KeyRange range) {
    String text = new String(range.bytes(), UTF_8);
    int standard = text.indexOf(cacheName + "::");
    // Only Spring's "name::" prefix surely belongs to one cache. Caches may share a custom prefix.
    String prefix =
        standard >= 0
            ? text.substring(0, standard) + cacheName + "::"
            : writer.engineKeyPrefix(cacheName);
    KeyRange whole = prefix == null ? null : range.widenedTo(prefix);
    return whole == null ? null : new CachePattern(whole, standard >= 0);
  }
}
