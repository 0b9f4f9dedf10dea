/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.worker;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.Loader;
import dev.paddock.Paddock;
import dev.paddock.benchmarks.Contender;
import dev.paddock.benchmarks.contenders.AnnotatedReader;
import dev.paddock.benchmarks.contenders.AsyncReader;
import dev.paddock.benchmarks.contenders.Contenders;
import dev.paddock.benchmarks.contenders.InvalidatingReader;
import dev.paddock.benchmarks.contenders.Locker;
import dev.paddock.benchmarks.contenders.PaddockReader;
import dev.paddock.benchmarks.contenders.Payload;
import dev.paddock.benchmarks.contenders.Reader;
import dev.paddock.benchmarks.contenders.StoringReader;
import dev.paddock.benchmarks.protocol.Hold;
import dev.paddock.benchmarks.protocol.Reply;
import dev.paddock.benchmarks.protocol.Request;
import dev.paddock.benchmarks.results.Pairs;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.testkit.internal.WallClock;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Executes the coordinator's requests one at a time, and keeps its connections between them. */
final class Worker implements AutoCloseable {

  private static final int MAX_CONCURRENT_READS = 256;
  private static final long REPORT_DELAY_MILLIS = 30;
  private static final long RACE_WAIT_MILLIS = 50;
  private static final long GC_INTERVAL_MILLIS = 200;
  private static final int MAX_GC_RUNS = 40;
  private static final int STABLE_GC_RUNS = 4;
  private static final long HEAP_TOLERANCE_BYTES = 16_384;

  private final String uri;
  private final Map<Contender, Reader> readers = new EnumMap<>(Contender.class);
  private final Map<Contender, Locker> lockers = new EnumMap<>(Contender.class);
  private final ThreadUsage usage = new ThreadUsage();

  private @Nullable RedlockBenchmark redlock;

  /** The caller threads. They are kept alive because {@link CpuClock} only counts live threads. */
  private final ExecutorService threads =
      Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "caller");
        thread.setDaemon(true);
        return thread;
      });

  Worker(String uri) {
    this.uri = uri;
    if (threads instanceof java.util.concurrent.ThreadPoolExecutor pool) {
      pool.setKeepAliveTime(1, TimeUnit.HOURS);
    }
    // Connect now, so that the first herd does not include the time to connect.
    reader(Contender.PADDOCK);
    reader(Contender.SINGLE_FLIGHT);
  }

  private Reader reader(Contender contender) {
    return readers.computeIfAbsent(contender, each -> Contenders.openReader(each, uri));
  }

  private Locker locker(Contender contender) {
    return lockers.computeIfAbsent(contender, each -> Contenders.openLocker(each, uri));
  }

  Reply execute(Request request) {
    try {
      return switch (request) {
        case Request.Hits hits -> measureHits(hits);
        case Request.Burst burst -> measureBurst((AsyncReader) reader(burst.contender()), burst);
        case Request.Fills fills -> measureFills(fills, reader(fills.contender())::read);
        case Request.AbsentReads absences -> {
          Request.Fills reads = absences.reads();
          yield measureFills(reads, ((AnnotatedReader) reader(reads.contender()))::readAbsent);
        }
        case Request.Writes writes ->
            measureWrites(writes, (AnnotatedReader) reader(writes.contender()));
        case Request.MixedCalls mixed -> runMix(mixed, (AnnotatedReader) reader(mixed.contender()));
        case Request.Usage _ -> usage.total();
        case Request.Clear clear -> clear((AnnotatedReader) reader(clear.contender()));
        case Request.Herd herd -> measureHerd(herd);
        case Request.InvalidateDuringLoad race -> invalidateDuringLoad(race);
        case Request.MeasureHeap heap -> measureHeap(heap);
        case Request.UncontendedLock uncontendedLock -> uncontendedLock(uncontendedLock);
        case Request.ContendedLock contendedLock -> contendedLock(contendedLock);
        case Request.Redlock majority -> measureRedlock(majority);
        default -> throw new IllegalArgumentException("unknown request: " + request);
      };

    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Reply.Failed("interrupted");
    } catch (Exception e) {
      return new Reply.Failed(e.toString());
    }
  }

  private void runConcurrently(List<Callable<Void>> tasks) throws Exception {
    List<Future<Void>> ends = new ArrayList<>();
    for (Callable<Void> task : tasks) {
      ends.add(threads.submit(task));
    }
    for (Future<Void> end : ends) {
      try {
        end.get();
      } catch (ExecutionException e) {
        throw e.getCause() instanceof Exception cause ? cause : e;
      }
    }
  }

  /** Makes one burst of reads. */
  private static Reply measureBurst(AsyncReader reader, Request.Burst request) throws Exception {
    List<String> keys = IntStream.range(0, request.calls()).mapToObj(i -> "burst-" + i).toList();
    byte[] value = Payload.value();
    if (request.storeFirst()) {
      for (String key : keys) {
        reader.store(key, value);
      }
    }
    AtomicInteger loads = new AtomicInteger();
    Reader.Source source =
        () -> {
          loads.incrementAndGet();
          return value;
        };
    List<CompletableFuture<byte @Nullable []>> reads = new ArrayList<>(keys.size());
    long start = System.nanoTime();
    for (String key : keys) {
      reads.add(reader.readAsync(key, source));
    }
    for (CompletableFuture<byte @Nullable []> read : reads) {
      if (!Arrays.equals(read.join(), value)) {
        throw new IllegalStateException("a read did not return the stored value");
      }
    }
    return new Reply.BurstResult(System.nanoTime() - start, loads.get());
  }

  private Reply measureHits(Request.Hits request) throws Exception {
    if (!(reader(request.contender()) instanceof StoringReader reader)) {
      throw new IllegalArgumentException("hits are not supported by " + request.contender());
    }
    Reader.Source none =
        () -> {
          throw new IllegalStateException("a stored value is missing");
        };
    CountDownLatch go = new CountDownLatch(1);
    AtomicBoolean over = new AtomicBoolean();
    long[] reads = new long[request.threads()];
    long[] endNanos = new long[request.threads()];
    List<Callable<Void>> tasks = new ArrayList<>();
    for (int i = 0; i < request.threads(); i++) {
      int mine = i;
      String key = request.oneKey() ? "hot" : "hit-" + mine;
      reader.store(key, Payload.value());
      tasks.add(() -> {
        go.await();
        long count = 0;
        do {
          byte[] value = reader.read(key, none);
          if (value == null || value.length != Payload.BYTES) {
            throw new IllegalStateException("a read did not return the stored value");
          }
          count++;
        } while (!over.get());
        reads[mine] = count;
        endNanos[mine] = System.nanoTime();
        return null;
      });
    }
    long[] startNanos = new long[1];
    tasks.add(() -> {
      startNanos[0] = System.nanoTime();
      go.countDown();
      TimeUnit.MILLISECONDS.sleep(request.millis());
      over.set(true);
      return null;
    });
    runConcurrently(tasks);
    long lastNanos = startNanos[0];
    for (long end : endNanos) {
      lastNanos = Math.max(lastNanos, end);
    }
    return new Reply.HitCount(Arrays.stream(reads).sum(), lastNanos - startNanos[0]);
  }

  private interface ColdRead {
    void read(String key, Reader.Source source) throws Exception;
  }

  private Reply measureFills(Request.Fills request, ColdRead reader) throws Exception {
    AtomicInteger loads = new AtomicInteger();
    Reader.Source source =
        () -> {
          loads.incrementAndGet();
          park(request.loadMicros());
          return Payload.value();
        };
    AtomicInteger next = new AtomicInteger();
    double[] nanos = new double[request.count()];
    List<Callable<Void>> tasks = new ArrayList<>();
    for (int i = 0; i < request.threads(); i++) {
      tasks.add(() -> {
        for (int n = next.getAndIncrement(); n < request.count(); n = next.getAndIncrement()) {
          long start = System.nanoTime();
          reader.read(request.prefix() + n, source);
          nanos[n] = System.nanoTime() - start;
        }
        return null;
      });
    }
    long start = System.nanoTime();
    runConcurrently(tasks);
    long all = System.nanoTime() - start;
    if (loads.get() != request.count()) {
      throw new IllegalStateException(loads.get() + " loads of " + request.count() + " cold keys");
    }
    return new Reply.FillTimes(all, Pairs.median(nanos));
  }

  private Reply measureWrites(Request.Writes request, AnnotatedReader reader) throws Exception {
    byte[] value = Payload.value();
    IntConsumer write =
        request.puts()
            ? n -> reader.put(request.prefix() + n, value)
            : n -> reader.evict(request.prefix() + n);
    return new Reply.Elapsed(timeCallsNanos(request.count(), request.threads(), write));
  }

  private Reply runMix(Request.MixedCalls request, AnnotatedReader reader) throws Exception {
    AtomicInteger loads = new AtomicInteger();
    List<Runnable> calls = request.mix().calls(reader, request.count(), request.seed(), loads);
    long cpuBefore = usage.total().cpuNanos();
    long nanos = timeCallsNanos(calls.size(), request.mix().threads(), n -> calls.get(n).run());
    return new Reply.MixResult(nanos, loads.get(), usage.total().cpuNanos() - cpuBefore);
  }

  private long timeCallsNanos(int count, int width, IntConsumer call) throws Exception {
    AtomicInteger next = new AtomicInteger();
    Callable<Void> task =
        () -> {
          for (int n = next.getAndIncrement(); n < count; n = next.getAndIncrement()) {
            call.accept(n);
          }
          return null;
        };
    long start = System.nanoTime();
    runConcurrently(Collections.nCopies(width, task));
    return System.nanoTime() - start;
  }

  private static Reply clear(AnnotatedReader reader) {
    long start = System.nanoTime();
    reader.clear();
    return new Reply.Elapsed(System.nanoTime() - start);
  }

  private static void park(long micros) {
    long nanos = TimeUnit.MICROSECONDS.toNanos(micros);
    long end = System.nanoTime() + nanos;
    for (long left = nanos; left > 0; left = end - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }

  private Reply measureHerd(Request.Herd request) throws Exception {
    long cpuBefore = CpuClock.nanos();
    Reader reader = reader(request.contender());
    ConcurrentLinkedQueue<Long> loadEnds = new ConcurrentLinkedQueue<>();
    Reader.Source source =
        () -> {
          try {
            TimeUnit.MILLISECONDS.sleep(request.loadMillis());
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
          byte[] value = Payload.value();
          loadEnds.add(WallClock.nowMicros());
          return value;
        };
    long[] answers = new long[request.callers()];
    List<Callable<Void>> tasks = new ArrayList<>();
    for (int i = 0; i < request.callers(); i++) {
      int mine = i;
      tasks.add(() -> {
        WallClock.sleepUntil(request.startAtMicros());
        byte[] value = reader.read(request.key(), source);
        answers[mine] = WallClock.nowMicros();
        if (value == null || value.length != Payload.BYTES) {
          throw new IllegalStateException("a read did not return the loaded value");
        }
        return null;
      });
    }
    runConcurrently(tasks);
    // Delay the reply, so that it takes no CPU from JVMs whose callers are still waiting.
    TimeUnit.MILLISECONDS.sleep(REPORT_DELAY_MILLIS);
    long cpu = CpuClock.nanos() - cpuBefore;
    return new Reply.HerdTimes(List.copyOf(loadEnds), Arrays.stream(answers).boxed().toList(), cpu);
  }

  private Reply invalidateDuringLoad(Request.InvalidateDuringLoad request) throws Exception {
    if (!(reader(request.contender()) instanceof InvalidatingReader reader)) {
      throw new IllegalArgumentException("invalidation is not supported by " + request.contender());
    }
    int outdated = 0;
    for (int i = 0; i < request.count(); i++) {
      if (findsOldValue(reader, request.prefix() + i)) {
        outdated++;
      }
    }
    return new Reply.StaleReads(outdated);
  }

  /** Invalidates a key during its load, and returns whether the old value was cached anyway. */
  private boolean findsOldValue(InvalidatingReader reader, String key) throws Exception {
    byte[] old = Payload.value();
    old[0] = 'o';
    CountDownLatch loading = new CountDownLatch(1);
    CountDownLatch deleted = new CountDownLatch(1);
    Future<byte[]> first =
        threads.submit(() ->
            reader.read(
                key,
                () -> {
                  loading.countDown();
                  // Limit the wait, because some libraries block an invalidation during a load.
                  awaitAtMost(deleted, RACE_WAIT_MILLIS);
                  return old;
                }));
    loading.await();
    reader.invalidate(key);
    deleted.countDown();
    first.get();
    // Wait before reading, because some libraries store the value in the background.
    TimeUnit.MILLISECONDS.sleep(RACE_WAIT_MILLIS);
    byte[] found = reader.read(key, Payload::value);
    return found != null && found[0] == old[0];
  }

  private static void awaitAtMost(CountDownLatch latch, long millis) {
    try {
      var _ = latch.await(millis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Reply uncontendedLock(Request.UncontendedLock request) throws Exception {
    Locker locker = locker(request.contender());
    double[] nanos = new double[request.count()];
    runConcurrently(
        List.of(() -> {
          for (int i = 0; i < nanos.length; i++) {
            long start = System.nanoTime();
            locker.acquire(request.name()).release();
            nanos[i] = System.nanoTime() - start;
          }
          return null;
        }));
    return new Reply.LockTime(Pairs.median(nanos));
  }

  private Reply contendedLock(Request.ContendedLock request) throws Exception {
    Locker locker = locker(request.contender());
    long cpuBefore = CpuClock.nanos();
    long endMicros = request.startAtMicros() + TimeUnit.MILLISECONDS.toMicros(request.millis());
    ConcurrentLinkedQueue<Hold> holds = new ConcurrentLinkedQueue<>();
    List<Callable<Void>> tasks = new ArrayList<>();
    for (int i = 0; i < request.threads(); i++) {
      tasks.add(() -> {
        WallClock.sleepUntil(request.startAtMicros());
        do {
          long asked = WallClock.nowMicros();
          Locker.HeldLock held = locker.acquire(request.name());
          long began = WallClock.nowMicros();
          park(request.holdMicros());
          holds.add(new Hold(asked, began, WallClock.nowMicros(), held.token()));
          held.release();
          park(request.pauseMicros());
          if (request.randomPauseMicros() > 0) {
            park(ThreadLocalRandom.current().nextLong(request.randomPauseMicros()));
          }
        } while (WallClock.nowMicros() < endMicros);
        return null;
      });
    }
    runConcurrently(tasks);
    return new Reply.Acquisitions(List.copyOf(holds), CpuClock.nanos() - cpuBefore);
  }

  private Reply measureRedlock(Request.Redlock request) throws Exception {
    RedlockBenchmark opened = redlock;
    if (opened == null) {
      opened = new RedlockBenchmark(request.uris());
      redlock = opened;
    }
    return opened.measure(request.commit(), request.pairs());
  }

  private Reply measureHeap(Request.MeasureHeap request) throws InterruptedException {
    try (Paddock paddock = PaddockReader.connect(LettuceRedis.connect(uri))) {
      Cache<String, byte[]> cache =
          paddock
              .<String, byte[]>cache("memory", Codecs.bytes())
              // A short TTL keeps Redis from having to hold all the keys.
              .timeToLive(Duration.ofSeconds(1))
              .maxLoadTime(Duration.ofMinutes(5))
              .maxWait(Duration.ofMinutes(5))
              .build();
      readOnce(cache, "warm", Math.min(request.keys(), 20_000));
      long before = heapAfterGc();
      readOnce(cache, "key", request.keys());
      long after = heapAfterGc();
      long during = heapDuringLoads(cache, request.inFlightLoads());
      long left = heapAfterGc();
      return new Reply.HeapUsage(
          after - before, (during - after) / (double) request.inFlightLoads(), left - after);
    }
  }

  private static long heapDuringLoads(Cache<String, byte[]> cache, int inFlightLoads)
      throws InterruptedException {
    CompletableFuture<byte[]> gate = new CompletableFuture<>();
    AtomicInteger loads = new AtomicInteger();
    Loader<String, byte[]> held =
        Loader.async(key -> {
          loads.incrementAndGet();
          return gate;
        });
    List<CompletableFuture<?>> views = new ArrayList<>();
    for (int i = 0; i < inFlightLoads; i++) {
      views.add(cache.getAsync("flight-" + i, held));
    }
    long giveUp = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (loads.get() < inFlightLoads && System.nanoTime() < giveUp) {
      TimeUnit.MILLISECONDS.sleep(5);
    }
    if (loads.get() != inFlightLoads) {
      throw new IllegalStateException(loads.get() + " loads started, expected " + inFlightLoads);
    }
    long used = heapAfterGc();
    gate.complete(Payload.value());
    CompletableFuture.allOf(views.toArray(CompletableFuture[]::new)).join();
    return used;
  }

  private static void readOnce(Cache<String, byte[]> cache, String prefix, int count)
      throws InterruptedException {
    Semaphore open = new Semaphore(MAX_CONCURRENT_READS);
    ConcurrentLinkedQueue<Throwable> failures = new ConcurrentLinkedQueue<>();
    byte[] value = Payload.value();
    Loader<String, byte[]> loader = Loader.async(key -> CompletableFuture.completedFuture(value));
    for (int i = 0; i < count; i++) {
      open.acquire();
      CompletableFuture<?> _ =
          cache
              .getAsync(prefix + i, loader)
              .whenComplete((read, error) -> {
                if (error != null) {
                  failures.add(error);
                }
                open.release();
              });
    }
    open.acquire(MAX_CONCURRENT_READS);
    Throwable failure = failures.peek();
    if (failure != null) {
      throw new IllegalStateException(failures.size() + " reads failed", failure);
    }
  }

  /** Runs the garbage collector until the heap stops shrinking, and returns the bytes in use. */
  private static long heapAfterGc() throws InterruptedException {
    long least = Long.MAX_VALUE;
    int settled = 0;
    for (int i = 0; i < MAX_GC_RUNS && settled < STABLE_GC_RUNS; i++) {
      System.gc();
      long used = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
      settled = least - used > HEAP_TOLERANCE_BYTES ? 0 : settled + 1;
      least = Math.min(least, used);
      TimeUnit.MILLISECONDS.sleep(GC_INTERVAL_MILLIS);
    }
    return least;
  }

  @Override
  public void close() {
    threads.shutdownNow();
    readers.values().forEach(Reader::close);
    lockers.values().forEach(Locker::close);
    if (redlock != null) {
      redlock.close();
    }
  }
}
