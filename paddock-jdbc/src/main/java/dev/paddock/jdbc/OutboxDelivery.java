/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.spi.Generation;
import dev.paddock.spi.Invalidation;
import dev.paddock.spi.Invalidator;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Sends committed rows to Redis and collects a receipt for each one that Redis confirms. */
final class OutboxDelivery {
  /** A row whose receipt does not fit stays in the backlog and is delivered again. */
  private static final int MAX_RECEIPTS = 100_000;

  /** The state that a delivered row is to get. */
  @SuppressWarnings("ArrayRecordComponent") // Receipts are never compared.
  record Receipt(byte[] id, long state) {}

  final LongAdder delivered = new LongAdder();
  final LongAdder failures = new LongAdder();

  private final BlockingQueue<Receipt> receipts = new LinkedBlockingQueue<>(MAX_RECEIPTS);
  private final Invalidator invalidator;
  private final @Nullable HandlerCalls handler;
  private final OutboxLog log;

  OutboxDelivery(Invalidator invalidator, Outbox.@Nullable CustomHandler handler, OutboxLog log) {
    this.invalidator = invalidator;
    this.handler = handler == null ? null : new HandlerCalls(handler, invalidator.environment());
    this.log = log;
  }

  List<Receipt> takeReceipts() {
    List<Receipt> taken = new ArrayList<>();
    receipts.drainTo(taken);
    return taken;
  }

  /**
   * Sends one batch, equal rows only once, and returns how many rows were confirmed. Never fails.
   */
  CompletableFuture<Integer> deliver(List<OutboxRow> rows) {
    Map<ByteBuffer, CompletableFuture<Generation>> sent = new HashMap<>();
    AtomicInteger confirmed = new AtomicInteger();
    CompletableFuture<?>[] outcomes = new CompletableFuture<?>[rows.size()];
    for (int i = 0; i < outcomes.length; i++) {
      OutboxRow row = rows.get(i);
      outcomes[i] =
          sent.computeIfAbsent(
                  ByteBuffer.wrap(row.payload()), unused -> decode(row).thenCompose(this::send))
              .whenComplete(
                  (generation, error) -> {
                    if (error == null) {
                      confirmed.incrementAndGet();
                      delivered.increment();
                      receipts.offer(new Receipt(row.id(), nextState(row, generation)));
                    } else {
                      failures.increment();
                      log.warn(
                          "cannot deliver an invalidation and will retry", describe(row, error));
                    }
                  });
    }
    return CompletableFuture.allOf(outcomes).handle((nothing, error) -> confirmed.get());
  }

  /** The present generation of a row's server; null if it cannot be read. Never fails. */
  CompletableFuture<@Nullable Generation> currentGeneration(OutboxRow row) {
    return decode(row)
        .thenCompose(
            message -> invalidator.generation(message.invalidation(), message.custom() != null))
        .<@Nullable Generation>handle(
            (generation, error) -> {
              if (error != null) {
                log.warn(
                    "cannot check Redis for lost writes and keeps its rows", describe(row, error));
              }
              return generation;
            });
  }

  private static CompletableFuture<OutboxMessage> decode(OutboxRow row) {
    return completedFuture(row).thenApply(OutboxMessage::decode);
  }

  /** Reads the generation first: a later one could belong to a server that missed the write. */
  private CompletionStage<Generation> send(OutboxMessage message) {
    Invalidation invalidation = message.invalidation();
    byte[] custom = message.custom();
    if (custom != null) {
      return invalidator
          .generation(invalidation, true)
          .thenCompose(
              generation -> handle(invalidation.cache(), custom).thenApply(done -> generation));
    }
    // Without a generation the row stays undelivered. The send is still awaited: if it fails too,
    // it queues a replay, which protects the caller's next read.
    CompletionStage<Generation> generation = invalidator.recentGeneration(invalidation);
    return generation
        .handle((read, error) -> invalidation)
        .thenCompose(invalidator::send)
        .thenCompose(done -> generation);
  }

  private CompletableFuture<Boolean> handle(String cache, byte[] payload) {
    if (handler == null) {
      throw new IllegalStateException("this process has no customHandler");
    }
    return handler.submit(cache, payload);
  }

  private long nextState(OutboxRow row, Generation generation) {
    if (generation.id() != 0) {
      return OutboxRow.stateOf(generation);
    }
    log.warn(
        "cannot detect a restart or failover, so it repeats invalidations on a schedule",
        "check that scripts may call INFO");
    boolean scheduled = row.state() >= OutboxRow.UNVERIFIED && row.state() < OutboxRow.FINISHED;
    return scheduled ? row.state() + 1 : OutboxRow.UNVERIFIED;
  }

  /** Leaves out the key or tag, which may be personal data. */
  private static String describe(OutboxRow row, Throwable error) {
    String text = OutboxLog.describe(error);
    return "cache "
        + row.cache()
        + ", "
        + decode(row)
            .thenApply(OutboxMessage::invalidation)
            .thenApply(
                what ->
                    text.replace(what.target().toString(), "<key>")
                        .replace(" " + new String(what.subject(), UTF_8) + " ", " <key> "))
            .exceptionally(unreadable -> text)
            .getNow(text);
  }
}
