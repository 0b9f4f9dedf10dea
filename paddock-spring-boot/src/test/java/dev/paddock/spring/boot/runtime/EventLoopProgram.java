/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.runtime;

import static org.awaitility.Awaitility.await;

import dev.paddock.CacheEvent;
import dev.paddock.PaddockListener;
import dev.paddock.spring.boot.fixture.Contexts;
import dev.paddock.spring.boot.fixture.Instance;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import reactor.blockhound.BlockHound;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * Calls cacheable methods from event-loop threads, while BlockHound watches those threads and the
 * Redis client's. It covers a miss, a wait for another process's load, and a hit. It runs in its
 * own process, because BlockHound instruments JDK classes.
 */
final class EventLoopProgram {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final List<Throwable> BLOCKED = new CopyOnWriteArrayList<>();

  private EventLoopProgram() {}

  static class Posts {
    private final AtomicInteger loads = new AtomicInteger();
    private final Map<Long, CompletableFuture<String>> sources = new ConcurrentHashMap<>();

    public AtomicInteger loads() {
      return loads;
    }

    public CompletableFuture<String> source(long id) {
      return sources.computeIfAbsent(id, i -> new CompletableFuture<>());
    }

    @Cacheable("futures")
    public CompletableFuture<String> future(long id) {
      loads.incrementAndGet();
      return source(id);
    }

    @Cacheable("monos")
    public Mono<String> mono(long id) {
      return Mono.fromFuture(() -> future(-id));
    }

    @CacheEvict("monos")
    public Mono<String> changed(long id) {
      return Mono.just("changed " + id);
    }
  }

  /** Counts how often this process found another process loading the key. */
  static class Contentions implements PaddockListener {
    private final AtomicInteger count = new AtomicInteger();

    @Override
    public void onEvent(CacheEvent event) {
      if (event instanceof CacheEvent.LeaseContended) {
        count.incrementAndGet();
      }
    }
  }

  /** Prints one line for each result, which {@link EventLoopIT} checks. */
  public static void main(String[] arguments) throws Exception {
    int port = Integer.parseInt(arguments[0]);
    BlockHound.builder()
        .loadIntegrations()
        // Allow Lettuce's own short lock, which any application with a shared connection can hit.
        .allowBlockingCallsInside("io.lettuce.core.protocol.SharedLock", "incrementWriters")
        .blockingMethodCallback(method -> BLOCKED.add(new IllegalStateException("" + method)))
        .install();
    Contexts.runner(port)
        .withPropertyValues(Instance.ADOPTED)
        .withUserConfiguration(Instance.Setup.class)
        .withBean(Posts.class)
        .run(adopted -> evictFirst(adopted.getBean(Posts.class)));
    Contexts.runner(port)
        .withBean(Posts.class)
        .run(here ->
            Contexts.runner(port)
                .withBean(Posts.class)
                .withBean(Contentions.class)
                .run(there ->
                    run(
                        here.getBean(Posts.class),
                        there.getBean(Posts.class),
                        there.getBean(Contentions.class))));
    System.exit(0);
  }

  private static void evictFirst(Posts adopted) throws Exception {
    onEventLoop(() -> adopted.changed(1).toFuture()).get(60, TimeUnit.SECONDS);
    System.out.println(
        "first adopted eviction reads a script "
            + BLOCKED.stream()
                .flatMap(blocked -> Arrays.stream(blocked.getStackTrace()))
                .anyMatch(frame -> frame.toString().matches(".*dev\\.paddock\\..*<clinit>.*")));
  }

  private static void run(Posts here, Posts there, Contentions contentions) throws Exception {
    BLOCKED.clear();
    blockDeliberately();
    System.out.println("deliberately " + BLOCKED.size());
    BLOCKED.clear();
    check("future", here, there, contentions, posts -> posts.future(1), 1);
    check("mono", here, there, contentions, posts -> posts.mono(2).toFuture(), -2);
    for (Throwable blocked : BLOCKED) {
      blocked.printStackTrace(System.out);
    }
    System.out.println("blocked " + BLOCKED.size());
    BLOCKED.clear();
    // Repeat, because BlockHound sees nothing if Redis replies before the thread parks.
    for (int i = 0; i < 100 && BLOCKED.isEmpty(); i++) {
      onEventLoop(() -> here.changed(1).toFuture()).get(60, TimeUnit.SECONDS);
    }
    System.out.println("eviction blocks " + !BLOCKED.isEmpty());
  }

  private interface Call {
    CompletableFuture<String> on(Posts posts);
  }

  private static void check(
      String what, Posts here, Posts there, Contentions contentions, Call call, long source)
      throws Exception {
    int before = there.loads().get() + here.loads().get();
    int contended = contentions.count.get();
    CompletableFuture<String> miss = onEventLoop(() -> call.on(here));
    await().atMost(LONG).until(() -> here.loads().get() > before);
    CompletableFuture<String> behind = onEventLoop(() -> call.on(there));
    CompletableFuture<Boolean> joined = new CompletableFuture<>();
    CompletableFuture<String> beside =
        onEventLoop(() -> {
          CompletableFuture<String> answer = call.on(here);
          joined.complete(true);
          return answer;
        });
    joined.get(60, TimeUnit.SECONDS);
    await().atMost(LONG).until(() -> contentions.count.get() > contended);
    here.source(source).complete("loaded");
    System.out.println(
        what
            + " miss "
            + miss.get(60, TimeUnit.SECONDS)
            + ", behind "
            + behind.get(60, TimeUnit.SECONDS)
            + ", beside "
            + beside.get(60, TimeUnit.SECONDS)
            + ", hit "
            + onEventLoop(() -> call.on(there)).get(60, TimeUnit.SECONDS)
            + ", loads "
            + (there.loads().get() + here.loads().get() - before));
  }

  private static CompletableFuture<String> onEventLoop(Supplier<CompletableFuture<String>> call) {
    return Mono.defer(() -> Mono.fromFuture(call.get()))
        .subscribeOn(Schedulers.parallel())
        .toFuture();
  }

  /** Blocks a Reactor thread and a Netty thread, to show that BlockHound watches both. */
  private static void blockDeliberately() throws Exception {
    onEventLoop(
            () -> {
              pause();
              return CompletableFuture.completedFuture("");
            })
        .get(60, TimeUnit.SECONDS);
    Thread netty = new DefaultThreadFactory("netty").newThread(EventLoopProgram::pause);
    netty.start();
    netty.join();
  }

  private static void pause() {
    try {
      Thread.sleep(1);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
