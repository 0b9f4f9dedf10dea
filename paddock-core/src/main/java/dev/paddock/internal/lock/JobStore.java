/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.spi.Environment;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A lock's store, as the watch over cron jobs needs it. Tokens are the store's own, so that they do
 * not depend on an instance's token epoch. Futures complete on a store's or the timer's thread.
 */
public final class JobStore {
  private final LeaseEngineOpener opener;

  private JobStore(LeaseEngineOpener opener) {
    this.opener = opener;
  }

  /** Returns a lock's store, or empty if the lock is a mock. */
  public static Optional<JobStore> of(LeaseLock lock) {
    return Optional.ofNullable(DirectLeaseOps.openerOf(lock)).map(JobStore::new);
  }

  public Environment environment() {
    return opener.env;
  }

  /** Returns the executor for logging and other slow work. It never rejects a task. */
  public Executor executor() {
    return new CompletionExecutor(opener.env);
  }

  /** Returns the store's kind if it keeps no records. Returns null if it does, or is not open. */
  public @Nullable String kindWithoutRecords() {
    LeaseEngine engine = opener.openedEngine();
    return engine == null || engine.store() instanceof JobRecordStore
        ? null
        : engine.store().kind();
  }

  public String holderOf(Lease lease) {
    return identityOf(lease).holder();
  }

  public long tokenOf(Lease lease) {
    return lease.fencingToken() - identityOf(lease).tokenBase();
  }

  private static LeaseIdentity identityOf(Lease lease) {
    return lease instanceof HeldLease held ? held.engine().identity() : new LeaseIdentity("", 0);
  }

  /** Returns the token of a lock's current lease, or 0 if the lock is free. */
  public CompletableFuture<Long> currentToken(String lock) {
    return call("INSPECT", lock, engine -> engine.store().inspect(lock))
        .thenApply(report -> report.nodes().getFirst().token());
  }

  /** See {@link JobRecordStore#readJobRecord}. */
  public CompletableFuture<JobRecordStore.Reply> read(String name) {
    return call("READ_JOB", name, engine -> records(engine).readJobRecord(name));
  }

  /** See {@link JobRecordStore#exchangeJobRecord}. */
  public CompletableFuture<JobRecordStore.Reply> exchange(
      String name, String expected, String replacement, long ttlMillis) {
    return call(
        "WRITE_JOB",
        name,
        engine -> records(engine).exchangeJobRecord(name, expected, replacement, ttlMillis));
  }

  private static JobRecordStore records(LeaseEngine engine) {
    if (engine.store() instanceof JobRecordStore records) {
      return records;
    }
    throw new UnsupportedOperationException(engine.store().kind() + " keeps no records of jobs");
  }

  private <T> CompletableFuture<T> call(
      String operation, String name, Function<LeaseEngine, CompletionStage<T>> send) {
    return opener.withEngine(
        name,
        engine -> {
          CompletableFuture<T> result = new CompletableFuture<>();
          engine
              .unreportedGateway()
              .<T>call(
                  operation,
                  name,
                  () -> send.apply(engine),
                  (reply, error) -> {
                    if (error == null) {
                      result.complete(reply);
                    } else {
                      result.completeExceptionally(error);
                    }
                  },
                  null);
          return result;
        });
  }
}
