/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.loads;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.CacheAside;
import dev.paddock.CacheEvent;
import dev.paddock.CacheEvent.ExtraLoad;
import dev.paddock.spring.boot.PaddockCustomizer;
import dev.paddock.spring.boot.fixture.HomeMade;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library.Query;
import dev.paddock.spring.boot.fixture.TemplateWriter;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializer;

/** Two instances for each application configuration. Tests share them, each with its own keys. */
final class Fleets implements AutoCloseable {
  private static final String USE_JEDIS = "spring.data.redis.client-type=jedis";
  private static final String CONFIRM_ALWAYS = "paddock.defaults.confirm-loads=always";
  private static final String COORDINATE = "paddock.defaults.coordinate=true";
  private static final Duration TTL = Duration.ofMinutes(10);

  /** The application's configuration, and the API through which it reads the cache. */
  enum Front {
    LETTUCE,
    JEDIS,
    CLUSTER,
    JEDIS_CLUSTER,
    SYNC,
    ASIDE,
    /** A cache-aside on a template with transaction support, which stores values at the commit. */
    TRANSACTIONAL_ASIDE,
    TRANSACTION_AWARE,
    NOT_ADAPTIVE,
    ALWAYS,
    /** A {@code sync} method on the locking writer. */
    LOCKING,
    ALWAYS_LOCKING,
    NEVER,
    CUSTOM_WRITER,
    COORDINATED,
    INTERCEPTED_ASIDE,
    OWN_MANAGER,
    ALWAYS_CUSTOM_WRITER,
    ALWAYS_COORDINATED,
    ALWAYS_INTERCEPTED_ASIDE;

    private List<String> properties() {
      return switch (this) {
        case JEDIS, JEDIS_CLUSTER -> List.of(USE_JEDIS);
        case NOT_ADAPTIVE -> List.of("paddock.defaults.adaptive-waiting=false");
        case NEVER -> List.of("paddock.defaults.confirm-loads=never");
        case ALWAYS, ALWAYS_CUSTOM_WRITER, ALWAYS_LOCKING -> List.of(CONFIRM_ALWAYS);
        case COORDINATED -> List.of(COORDINATE);
        case ALWAYS_COORDINATED -> List.of(CONFIRM_ALWAYS, COORDINATE);
        default -> List.of();
      };
    }

    boolean usesCluster() {
      return this == CLUSTER || this == JEDIS_CLUSTER;
    }

    private Front application() {
      return switch (this) {
        case SYNC, ASIDE, TRANSACTIONAL_ASIDE, INTERCEPTED_ASIDE -> LETTUCE;
        case ALWAYS_INTERCEPTED_ASIDE -> ALWAYS;
        default -> this;
      };
    }
  }

  /** The ways to remove a key through the cache API, so that Paddock sees the removal. */
  enum Removal {
    EVICT,
    CLEAR
  }

  /** The operations on one key through one instance. */
  record Access(
      Instance app,
      Function<Query, String> reader,
      Consumer<String> writer,
      Runnable eviction,
      Runnable clear,
      Runnable deletion) {
    String read(Query query) {
      return reader.apply(query);
    }

    void put(String value) {
      writer.accept(value);
    }

    /** Also waits until Redis has the removal, because some caches write in the background. */
    void remove(Removal removal) {
      (removal == Removal.EVICT ? eviction : clear).run();
      app.awaitIdle();
    }

    /** Deletes the key in Redis without Paddock seeing it. */
    void delete() {
      deletion.run();
    }
  }

  /** One key, with access to it from each of the two instances. */
  record FleetKey(String id, Access here, Access there) {
    Access on(int instance) {
      return instance % 2 == 0 ? here : there;
    }

    void awaitIdle() {
      here.app.awaitIdle();
      there.app.awaitIdle();
    }

    void awaitWrites() {
      here.app.awaitWrites();
      there.app.awaitWrites();
    }

    void awaitWaiters(int count) {
      Instance.awaitWaiters(count, here.app, there.app);
    }

    /**
     * Waits until the value is in Redis. Unlike {@link #awaitIdle}, it works while a load is held.
     */
    void awaitValue() {
      // Check on another thread, because a transaction on this thread would queue the command.
      Instance.eventually(() ->
          CompletableFuture.supplyAsync(() -> Templates.plain(here.app).hasKey("books::" + id))
              .join());
    }

    /** Returns the cached value. On a miss, it caches and returns "missed". */
    String cached() {
      awaitIdle();
      return here.read(() -> "missed");
    }
  }

  private final RedisServerProcess redis = RedisServerProcess.start();
  private final Map<Front, List<Instance>> started = new EnumMap<>(Front.class);
  private final AtomicInteger keys = new AtomicInteger();
  private final AtomicInteger hedges = new AtomicInteger();
  private @Nullable RedisClusterProcess cluster;

  FleetKey newKey(Front front) {
    List<Instance> fleet =
        started.computeIfAbsent(front.application(), kind -> List.of(start(kind), start(kind)));
    String id = "key" + keys.incrementAndGet();
    return new FleetKey(id, access(front, fleet.get(0), id), access(front, fleet.get(1), id));
  }

  /** Returns the server of the fronts that use no Cluster. */
  RedisServerProcess redis() {
    return redis;
  }

  /** Empties Redis, because the mark of a clear would affect the keys of other tests. */
  void flush() {
    started.values().forEach(fleet -> fleet.forEach(Instance::awaitIdle));
    redis.console().command("FLUSHALL");
    if (cluster != null) {
      cluster.masters().forEach(master -> master.console().command("FLUSHALL"));
    }
  }

  /** Returns the number of hedged loads, and resets it to zero. */
  int takeHedges() {
    return hedges.getAndSet(0);
  }

  private Instance start(Front front) {
    List<String> properties = new ArrayList<>(front.properties());
    if (front != Front.OWN_MANAGER) {
      properties.add(ADOPTED);
    }
    if (front.usesCluster()) {
      if (cluster == null) {
        cluster = RedisClusterProcess.start("--cluster-node-timeout", "600000");
      }
      properties.add("spring.data.redis.cluster.nodes=127.0.0.1:" + cluster.nodes().get(0).port());
    }
    Instance app =
        new Instance(
            redis.port(), manager(front).andThen(this::listen), properties.toArray(String[]::new));
    // Do not fail on hedged loads here, because the tests check them with takeHedges().
    app.allowHedges();
    // Open the connections now, so that no test has to do so inside a transaction.
    app.library.find("first" + keys.incrementAndGet(), () -> "first");
    return app;
  }

  private static Consumer<AnnotationConfigApplicationContext> manager(Front front) {
    return switch (front) {
      case LOCKING, ALWAYS_LOCKING ->
          Instance.manager(factory ->
              RedisCacheManager.builder(RedisCacheWriter.lockingRedisCacheWriter(factory)).build());
      case TRANSACTION_AWARE ->
          Instance.manager(
              factory -> RedisCacheManager.builder(factory).transactionAware().build());
      case CUSTOM_WRITER, ALWAYS_CUSTOM_WRITER ->
          Instance.manager(
              factory -> RedisCacheManager.builder(new TemplateWriter(factory)).build());
      case COORDINATED, ALWAYS_COORDINATED ->
          Instance.manager(
              factory -> new HomeMade.Manager(name -> new HomeMade.InHash(name, factory)));
      default -> context -> {};
    };
  }

  private void listen(AnnotationConfigApplicationContext context) {
    context.registerBean(
        "counter", PaddockCustomizer.class, () -> builder -> builder.listener(this::count));
  }

  private void count(CacheEvent event) {
    if (event instanceof ExtraLoad load && load.cause() == ExtraLoad.Cause.HEDGED) {
      hedges.incrementAndGet();
    }
  }

  private Access access(Front front, Instance app, String id) {
    Runnable delete = () -> deleteAsAnotherClient(front, "books::" + id);
    return switch (front) {
      case SYNC, LOCKING, ALWAYS_LOCKING ->
          access(app, id, query -> app.library.sync(id, query), delete);
      case ASIDE -> access(app, Templates.aside(app, Templates.plain(app)), id, delete);
      case TRANSACTIONAL_ASIDE -> access(app, Templates.aside(app, transactional(app)), id, delete);
      case INTERCEPTED_ASIDE, ALWAYS_INTERCEPTED_ASIDE ->
          access(app, Templates.aside(app, Templates.intercepted(app)), id, delete);
      case COORDINATED, ALWAYS_COORDINATED ->
          access(
              app,
              id,
              query -> app.library.find(id, query),
              () -> new HomeMade.InHash("books", factory(app)).evict(id));
      default -> access(app, id, query -> app.library.find(id, query), delete);
    };
  }

  private void deleteAsAnotherClient(Front front, String key) {
    RedisServerProcess server =
        front.usesCluster() ? requireNonNull(cluster).masterOf(key.getBytes(UTF_8)) : redis;
    server.console().command("DEL", key);
  }

  private static Access access(
      Instance app, String id, Function<Query, String> reader, Runnable delete) {
    return new Access(
        app,
        reader,
        value -> app.library.save(id, value),
        () -> app.cache("books").evict(id),
        () -> app.cache("books").clear(),
        delete);
  }

  private static Access access(
      Instance app, CacheAside<String, String> aside, String id, Runnable delete) {
    String key = "books::" + id;
    return new Access(
        app,
        query -> aside.get(key, TTL, query::get),
        value -> aside.put(key, value, TTL),
        () -> aside.delete(key),
        () -> aside.deleteMatching("books::*"),
        delete);
  }

  /**
   * Returns a template with transaction support. It is not a {@code StringRedisTemplate}, which
   * reads null inside MULTI before Spring Data Redis 4.
   */
  private static RedisTemplate<String, String> transactional(Instance app) {
    RedisTemplate<String, String> template = new RedisTemplate<>();
    template.setConnectionFactory(factory(app));
    template.setDefaultSerializer(RedisSerializer.string());
    template.setEnableTransactionSupport(true);
    template.afterPropertiesSet();
    return template;
  }

  private static RedisConnectionFactory factory(Instance app) {
    return app.context.getBean(RedisConnectionFactory.class);
  }

  @Override
  public void close() {
    started.values().forEach(fleet -> fleet.forEach(Instance::close));
    redis.close();
    if (cluster != null) {
      cluster.close();
    }
  }
}
