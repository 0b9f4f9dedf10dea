/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.monitoring;

import static dev.paddock.spring.boot.fixture.Library.later;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import brave.Tracing;
import brave.handler.MutableSpan;
import brave.handler.SpanHandler;
import brave.propagation.ThreadLocalCurrentTraceContext;
import brave.propagation.TraceContext;
import dev.paddock.CacheAside;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.testkit.RedisServerProcess;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.brave.bridge.BraveCurrentTraceContext;
import io.micrometer.tracing.brave.bridge.BraveTracer;
import io.micrometer.tracing.handler.DefaultTracingObservationHandler;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.data.redis.core.StringRedisTemplate;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Spans of loads and waits, as Brave reports them. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SuppressWarnings("try") // Scopes are only opened and closed.
final class TracingIT {
  private static final String NATIVE = "paddock.enabled=true";
  private static final String CONTEXT_KEY = "micrometer.observation";
  private static final List<MutableSpan> SPANS = new CopyOnWriteArrayList<>();
  private static final Map<String, Instance> INSTANCES = new HashMap<>();
  private static final ObservationRegistry REGISTRY = ObservationRegistry.create();
  private static volatile boolean disabled;
  private static RedisServerProcess redis;
  private static Tracing brave;
  private static Tracer tracer;

  private final String id = UUID.randomUUID().toString();

  @BeforeAll
  static void start() {
    redis = RedisServerProcess.start();
    brave =
        Tracing.newBuilder()
            .currentTraceContext(ThreadLocalCurrentTraceContext.create())
            .addSpanHandler(
                new SpanHandler() {
                  @Override
                  public boolean end(TraceContext context, MutableSpan span, Cause cause) {
                    return SPANS.add(span);
                  }
                })
            .build();
    tracer =
        new BraveTracer(brave.tracer(), new BraveCurrentTraceContext(brave.currentTraceContext()));
    REGISTRY
        .observationConfig()
        .observationHandler(new DefaultTracingObservationHandler(tracer))
        .observationPredicate((name, context) -> !disabled || !name.startsWith("paddock."));
  }

  @AfterAll
  static void stop() {
    INSTANCES.values().forEach(Instance::close);
    INSTANCES.clear();
    brave.close();
    redis.close();
  }

  @BeforeEach
  void reset() {
    disabled = false;
    SPANS.clear();
  }

  private static Instance instance(String mode) {
    return INSTANCES.computeIfAbsent(mode, any -> start(mode, tracer));
  }

  private static Instance start(String mode, Tracer bean) {
    return new Instance(
        redis.port(),
        context -> {
          context.registerBean(ObservationRegistry.class, () -> REGISTRY);
          context.registerBean(Tracer.class, () -> bean);
        },
        mode);
  }

  private static <T> T observe(String name, Supplier<T> task) {
    return Observation.createNotStarted(name, REGISTRY).observe(task);
  }

  private static String query() {
    return observe("query", () -> "Tides");
  }

  /** Each span as "parent > name". */
  private static List<String> tree() {
    Map<String, String> names = new HashMap<>();
    SPANS.forEach(span -> names.put(span.id(), span.name()));
    return SPANS.stream()
        .filter(span -> span.parentId() != null || span.tag("cache") != null)
        .map(span -> names.get(span.parentId()) + " > " + span.name())
        .map(line -> line.replaceAll("(load|wait for) .*?( >|$)", "$1$2"))
        .toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, NATIVE})
  void miss_onEveryKindOfMethod_createsOneChildSpan_andAHitCreatesNone(String mode) {
    Library library = instance(mode).library;
    for (Shape shape : Shape.values()) {
      SPANS.clear();
      observe("miss", () -> shape.read(library, id + shape, TracingIT::query));

      // Asynchronous methods run the query on another thread, which has no trace context.
      assertThat(tree())
          .as("%s", shape)
          .containsExactlyInAnyOrderElementsOf(
              shape.isBlocking() ? List.of("miss > load", "load > query") : List.of("miss > load"));
      assertThat(SPANS.toString()).doesNotContain(id);

      instance(mode).awaitIdle();
      SPANS.clear();
      observe("hit", () -> shape.read(library, id + shape, TracingIT::query));
      assertThat(tree()).as("hit of %s", shape).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, NATIVE})
  void concurrentCallers_eachWaitSpanIsAChildOfItsOwnCaller(String mode) {
    Instance instance = instance(mode);
    for (Shape shape : Shape.values()) {
      SPANS.clear();
      HeldQuery query = new HeldQuery(() -> "Tides");
      Supplier<String> read = () -> shape.read(instance.library, id + shape, query);
      var first = later(() -> observe("first", read));
      query.awaitRuns(1);
      var waiters =
          IntStream.range(0, 3).mapToObj(i -> later(() -> observe("waiter" + i, read))).toList();
      Instance.awaitWaiters(3, instance);
      query.release();
      first.join();
      waiters.forEach(waiter -> waiter.join());
      Instance.eventually(() -> tree().size() >= 4);

      assertThat(tree())
          .as("%s", shape)
          .containsOnly(
              "first > load", "waiter0 > wait for", "waiter1 > wait for", "waiter2 > wait for");
    }
  }

  @Test
  void waitForAnotherInstance_isAChildOfAManuallyCreatedSpan() {
    Instance loading = instance(Instance.ADOPTED);
    try (Instance waiting = start(Instance.ADOPTED, tracer)) {
      HeldQuery query = new HeldQuery(() -> "Tides");
      var first = later(() -> observe("first", () -> loading.library.find(id, query)));
      query.awaitRuns(1);
      var second =
          later(() -> {
            Span span = tracer.nextSpan().name("manual").start();
            try (Tracer.SpanInScope scope = tracer.withSpan(span)) {
              return waiting.library.find(id, query);
            } finally {
              span.end();
            }
          });
      Instance.awaitWaiters(1, waiting);
      query.release();
      first.join();
      second.join();
      Instance.eventually(() -> tree().size() >= 2);

      assertThat(tree()).containsOnly("first > load", "manual > wait for");
      assertThat(SPANS)
          .filteredOn(span -> span.name().equals("wait for books"))
          .extracting(span -> Map.copyOf(span.tags()))
          .containsOnly(Map.of("cache", "books", "end", "answered"));
    }
  }

  @Test
  void cacheAside_createsLoadAndWaitSpans() {
    Instance instance = instance(Instance.ADOPTED);
    CacheAside<String, String> tokens =
        instance
            .context
            .getBean(CacheAsideFactory.class)
            .create("tokens", instance.context.getBean(StringRedisTemplate.class));
    HeldQuery query = new HeldQuery(TracingIT::query);
    Supplier<String> read = () -> tokens.get(id, query::get);
    var first = later(() -> observe("first", read));
    query.awaitRuns(1);
    var second = later(() -> observe("second", read));
    Instance.awaitWaiters(1, instance);
    query.release();
    first.join();
    second.join();
    observe("hit", read);
    Instance.eventually(() -> tree().size() >= 3);

    assertThat(tree()).containsOnly("first > load", "load > query", "second > wait for");
    assertThat(SPANS.toString()).doesNotContain(id);
  }

  /** A publisher that, like WebClient, takes its parent from the subscriber's context. */
  private static Mono<String> request() {
    return Mono.deferContextual(context ->
        Mono.just(
            Observation.createNotStarted("request", REGISTRY)
                .parentObservation(context.get(CONTEXT_KEY))
                .observe(() -> "Tides")));
  }

  private void subscribe(Library library) {
    Observation subscriber = Observation.start("subscriber", REGISTRY);
    library
        .mono(id, () -> request().subscribeOn(Schedulers.parallel()))
        .contextWrite(context -> context.put(CONTEXT_KEY, subscriber))
        .block();
    subscriber.stop();
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, NATIVE})
  void mono_takesItsParentFromTheSubscriber_andKeepsItsObservation(String mode) {
    subscribe(instance(mode).library);

    assertThat(tree()).containsExactlyInAnyOrder("subscriber > load", "subscriber > request");
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, NATIVE})
  void failedLoad_spanRecordsTheMethodsException(String mode) {
    Library library = instance(mode).library;
    for (Shape shape : List.of(Shape.PLAIN, Shape.SYNC, Shape.FUTURE, Shape.MONO)) {
      SPANS.clear();
      RuntimeException failure = new IllegalStateException("no database");
      Library.Query failing =
          () -> {
            throw failure;
          };

      assertThatThrownBy(() -> observe("miss", () -> shape.read(library, id + shape, failing)))
          .hasMessageContaining("no database");

      assertThat(tree()).as("%s", shape).containsExactly("miss > load");
      assertThat(SPANS.get(0).error()).isSameAs(failure);
      assertThat(SPANS.get(0).tags()).containsEntry("end", "failed");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {Instance.ADOPTED, NATIVE})
  void cachedMethod_onAMiss_seesTheCallersObservationAsCurrent(String mode) {
    Library library = instance(mode).library;
    for (Shape shape : List.of(Shape.PLAIN, Shape.SYNC)) {
      Library.Query current = () -> REGISTRY.getCurrentObservation().getContext().getName();

      assertThat(observe("request", () -> shape.read(library, id + shape, current)))
          .isEqualTo("request");
    }
  }

  @Test
  void call_withoutASpan_startsNoTrace() {
    for (Shape shape : Shape.values()) {
      shape.read(instance(Instance.ADOPTED).library, id + shape, () -> "Tides");
    }

    assertThat(SPANS).isEmpty();
  }

  @Test
  void disabledObservations_leaveTheMethodsSpansBelowTheCaller() {
    disabled = true;
    Library library = instance(Instance.ADOPTED).library;

    observe("miss", () -> library.find(id + "blocking", TracingIT::query));
    subscribe(library);

    assertThat(tree()).containsExactlyInAnyOrder("miss > query", "subscriber > request");
  }

  @Test
  void registryWithoutATracer_getsNoObservations() {
    try (Instance untraced = start(Instance.ADOPTED, Tracer.NOOP)) {
      observe("miss", () -> untraced.library.find(id, TracingIT::query));
    }

    assertThat(tree()).containsExactly("miss > query");
  }
}
