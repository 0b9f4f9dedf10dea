/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lease;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.LeaseInspection;
import dev.paddock.LeaseLock;
import dev.paddock.PaddockException;
import dev.paddock.cli.tool.Address;
import dev.paddock.cli.tool.MasterConnections;
import dev.paddock.cli.tool.Terminal;
import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.lock.job.JobRecord;
import dev.paddock.redis.internal.store.StoredForm;
import dev.paddock.redis.internal.store.StoredForm.Role;
import dev.paddock.redis.internal.store.StoredForm.StoredKey;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreKey;
import io.lettuce.core.KeyScanCursor;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.ScanCursor;
import io.lettuce.core.api.StatefulRedisConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Inspects and releases leases through Paddock's lease store. To list leases and jobs, and to count
 * waiters, it reads Redis directly.
 */
final class LeaseInspector implements AutoCloseable {
  private static final int BATCH_SIZE = 1_000;

  private final Address address;
  private final Duration timeout;
  private final LeaseLock lock;
  private final LeaseStore store;
  private final MasterConnections masters;

  private LeaseInspector(
      Address address,
      Duration timeout,
      LeaseLock lock,
      LeaseStore store,
      MasterConnections masters) {
    this.address = address;
    this.timeout = timeout;
    this.lock = lock;
    this.store = store;
    this.masters = masters;
  }

  /**
   * Connects to Redis.
   *
   * @throws PaddockException if no server is usable
   * @throws IllegalArgumentException if the address is not valid for leases
   */
  static LeaseInspector open(Address address, Duration timeout, Duration longestLease) {
    LeaseStoreFactory factory = address.inspectionStore(longestLease);
    AtomicReference<@Nullable LeaseStore> opened = new AtomicReference<>();
    LeaseLock lock =
        LeaseLock.newBuilder()
            .connectTimeout(timeout)
            .commandTimeout(timeout)
            .store((environment, options) -> {
              LeaseStore store = factory.open(environment, options);
              opened.set(store);
              return store;
            })
            .build();
    return new LeaseInspector(
        address,
        timeout,
        lock,
        requireNonNull(opened.get()),
        new MasterConnections(address, timeout));
  }

  /**
   * Returns why no lease can have this name, or null. Omits the name, which may be a misplaced URI.
   */
  static @Nullable String problemWithName(String name) {
    if (name.isEmpty() || name.length() > 200) {
      return "must have 1 to 200 characters, has " + name.length();
    }
    return name.chars()
        .filter(Character::isISOControl)
        .mapToObj(c ->
            "must have no control characters, has U+%04X %s".formatted(c, Character.getName(c)))
        .findFirst()
        .orElse(null);
  }

  void warnOfReplica(Terminal terminal) {
    masters.warnIfReplica(terminal);
  }

  LeaseView inspect(String name) {
    LeaseInspection inspection;
    try {
      inspection = lock.inspect(name).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof PaddockException known) {
        throw known;
      }
      throw e;
    }
    // A free lock may still have the queue of a holder that Redis remembers.
    boolean free = !address.isRedlock() && inspection.verdict() == LeaseInspection.Verdict.FREE;
    Integer waiting = free ? Integer.valueOf(0) : countWaiters(name);
    return new LeaseView(inspection, waiting, address.isRedlock(), System.currentTimeMillis());
  }

  static LeaseView merge(LeaseView current, LeaseView former) {
    return new LeaseView(
        current.inspection().beside(former.inspection()),
        current.waiting(),
        current.redlock(),
        current.atMillis());
  }

  /** Releases the lease if {@code owner} holds it, and returns whether it did. */
  boolean release(String name, String owner) throws InterruptedException {
    try {
      return store
          .release(name, owner)
          .toCompletableFuture()
          // Allow extra time, because a Redlock applies its own timeout to each server.
          .get(2 * timeout.toMillis() + 1_000, TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof PaddockException known
          ? known
          : StoreFailures.unknownOutcome("the release failed", e);
    } catch (TimeoutException e) {
      throw StoreFailures.unknownOutcome(
          "the release timed out and its outcome is unknown: check with lease show", e);
    }
  }

  /**
   * Returns the number of processes queued for the lease (at most 1 for a Redlock), or null if
   * unknown.
   */
  private @Nullable Integer countWaiters(String name) {
    byte[] queueField = "q".getBytes(UTF_8);
    if (!address.isRedlock()) {
      byte[] key = StoredForm.leaseKey(name);
      try {
        return StoredForm.waiting(masters.forKey(key).sync().hget(key, queueField));
      } catch (PaddockException | RedisException e) {
        // The count is optional. If the server is down, lock.inspect() has already reported that.
        return null;
      }
    }
    Integer most = null;
    for (RedisURI uri : address.redisUris()) {
      try {
        byte[] field =
            masters.connect(uri).sync().hget(StoredForm.redlockLeaseKey(name), queueField);
        int waiting = field == null || field.length == 0 ? 0 : 1;
        most = most == null ? waiting : Math.max(most, waiting);
      } catch (PaddockException | RedisException e) {
        // Skip this server. If it is down, lock.inspect() has already reported that.
        masters.disconnect(uri);
      }
    }
    return most;
  }

  record ScanResult<T>(List<T> items, boolean complete) {}

  /** Finds lease names by scanning about {@code limit} keys on each server. */
  ScanResult<String> scanNames(long limit, Terminal terminal) {
    Role wanted = address.isRedlock() ? Role.REDLOCK_LEASE : Role.LEASE;
    String pattern = address.isRedlock() ? "pdk:{redlock}:l:*" : "pdk:lease:*";
    Set<String> names = new TreeSet<>();
    boolean complete = true;
    for (StatefulRedisConnection<byte[], byte[]> server : masters.all()) {
      complete &=
          scan(
              server,
              pattern,
              limit,
              terminal,
              key -> {
                StoredKey stored = StoredForm.key(key);
                byte[] own = address.isRedlock() ? key : StoredForm.leaseKey(stored.name());
                // Skip keys that only look like leases: Paddock must derive the same key from the
                // name.
                if (stored.role() == wanted
                    && Arrays.equals(key, own)
                    && problemWithName(stored.name()) == null) {
                  names.add(stored.name());
                }
              });
    }
    return new ScanResult<>(List.copyOf(names), complete);
  }

  /** Reads the records of cron jobs, which are all on one server. Warns of unreadable ones. */
  ScanResult<JobRecord> scanJobs(long limit, Terminal terminal) {
    var server = masters.forKey(StoredForm.JOB_KEYS.getBytes(UTF_8));
    Set<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
    boolean complete = scan(server, StoredForm.JOB_KEYS + "*", limit, terminal, keys::add);
    List<JobRecord> records = new ArrayList<>();
    for (byte[] key : keys) {
      byte[] text = server.sync().type(key).equals("string") ? server.sync().get(key) : null;
      Optional.ofNullable(text)
          .flatMap(bytes -> JobRecord.parse(new String(bytes, UTF_8)))
          .ifPresentOrElse(
              records::add,
              () -> terminal.printError("skipped " + StoreKey.of(key) + ": not a job's record"));
    }
    return new ScanResult<>(records, complete);
  }

  /** Passes each matching key to the action, and returns whether the scan reached the end. */
  private static boolean scan(
      StatefulRedisConnection<byte[], byte[]> server,
      String pattern,
      long limit,
      Terminal terminal,
      Consumer<byte[]> action) {
    ScanArgs args = ScanArgs.Builder.limit(BATCH_SIZE).match(pattern);
    ScanCursor cursor = ScanCursor.INITIAL;
    long scanned = 0;
    try {
      do {
        KeyScanCursor<byte[]> batch = server.sync().scan(cursor, args);
        batch.getKeys().forEach(action);
        scanned += BATCH_SIZE;
        cursor = batch;
        terminal.showProgress("scanned about " + scanned + " keys");
      } while (!cursor.isFinished() && scanned < limit);
    } finally {
      terminal.eraseProgress();
    }
    return cursor.isFinished();
  }

  @Override
  public void close() {
    masters.close();
    lock.close();
  }
}
