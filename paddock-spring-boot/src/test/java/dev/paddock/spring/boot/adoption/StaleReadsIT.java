/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption;

import static dev.paddock.spring.boot.adoption.StaleReaders.DOWN;
import static dev.paddock.spring.boot.adoption.StaleReaders.newId;
import static dev.paddock.spring.boot.adoption.StaleReaders.properties;
import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static dev.paddock.spring.boot.fixture.Instance.TRANSACTION;
import static dev.paddock.spring.boot.fixture.Instance.eventually;
import static dev.paddock.spring.boot.fixture.Library.later;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.CacheAside;
import dev.paddock.ValuePolicy;
import dev.paddock.spring.boot.adoption.StaleReaders.Reader;
import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library.Shape;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.spring.boot.locks.ReactiveTransactions;
import dev.paddock.testkit.RedisServerProcess;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisOperations;
import org.springframework.data.redis.core.SessionCallback;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A value that is older than its TTL is a miss, which only replaces a wait or an exception. */
@Tag("ci")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class StaleReadsIT {
  @AutoClose private static final RedisServerProcess REDIS = RedisServerProcess.start();
  @AutoClose private static final Instance APP = start();

  private final StaleReaders readers = new StaleReaders(APP, REDIS.console());

  private static Instance start(String... others) {
    return new Instance(
        REDIS.port(),
        context -> context.registerBean(MeterRegistry.class, () -> new SimpleMeterRegistry()),
        Stream.concat(Stream.of(ADOPTED), Stream.of(properties(others))).toArray(String[]::new));
  }

  private static Reader reader(Instance app, Shape shape) {
    return new Reader(shape.name(), (id, query) -> shape.read(app.library, id, query));
  }

  private String newStaleBook() {
    return readers.newStaleKey(reader(APP, Shape.PLAIN));
  }

  @Test
  void everyReader_getsTheOldValueOnlyInsteadOfAWaitOrAnException() {
    readers.assertRuleHolds(true);
  }

  @Test
  void otherInstance_getsTheOldValueOnlyDuringALoad_andItsMetersShowThat() {
    try (Instance other = start()) {
      String id = newStaleBook();
      HeldQuery query = new HeldQuery(() -> "new");
      var reload = later(() -> APP.library.find(id, query));
      query.awaitRuns(1);
      assertThat(other.library.find(id, () -> "second load")).isEqualTo("old");
      query.release();
      assertThat(reload.join()).isEqualTo("new");
      assertThat(other.library.find(id, DOWN)).isEqualTo("new");

      assertThat(other.library.find(newStaleBook(), () -> "new")).isEqualTo("new");
      assertThat(other.library.find(newStaleBook(), DOWN)).isEqualTo("old");

      MeterRegistry meters = other.context.getBean(MeterRegistry.class);
      Timer age = meters.get("paddock.stale.age").tag("cache", "books").timer();
      assertThat(age.count()).isEqualTo(2);
      assertThat(age.mean(TimeUnit.MINUTES)).isBetween(30.0, 32.0);
      assertThat(
              meters
                  .get("paddock.degraded")
                  .tags("cache", "books", "how", "stale")
                  .counter()
                  .count())
          .isOne();
      assertThat(other.waits()).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void transaction_neverGetsTheOldValue(boolean readOnly) {
    var transaction = new TransactionTemplate(TRANSACTION.getTransactionManager());
    transaction.setReadOnly(readOnly);
    for (Reader reader : readers.all(true)) {
      String id = readers.newStaleKey(reader);

      assertThatThrownBy(() -> transaction.execute(_ -> reader.read(id, DOWN)), reader.name())
          .hasStackTraceContaining("the database is down");
      assertThat(transaction.<String>execute(_ -> reader.read(id, () -> "new")))
          .as(reader.name())
          .isEqualTo("new");
    }
  }

  @Test
  void readOnlyTransaction_waitsForTheReload() {
    var transaction = new TransactionTemplate(TRANSACTION.getTransactionManager());
    transaction.setReadOnly(true);
    String id = newStaleBook();
    // A new instance has measured no load, so it does not take the held one for overdue.
    try (Instance app = start()) {
      HeldQuery query = new HeldQuery(() -> "new");
      var reload = later(() -> app.library.find(id, query));
      query.awaitRuns(1);

      var waiter = later(() -> transaction.execute(_ -> app.library.find(id, DOWN)));
      Instance.awaitWaiters(1, app);
      query.release();

      assertThat(List.of(reload.join(), waiter.join())).containsOnly("new");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void reactiveTransaction_neverGetsTheOldValue(boolean readOnly) {
    var terms = new DefaultTransactionDefinition();
    terms.setReadOnly(readOnly);
    Mono<String> book = APP.library.mono(newStaleBook(), () -> Mono.fromSupplier(DOWN));

    assertThatThrownBy(
            TransactionalOperator.create(new ReactiveTransactions(), terms).transactional(book)
                ::block)
        .hasMessage("the database is down");
  }

  @ParameterizedTest
  @EnumSource(names = {"PLAIN", "SYNC"})
  void unreadableOldValue_doesNotHideTheMethodsException(Shape shape) {
    Reader reader = reader(APP, shape);
    String id = readers.newStaleKey(reader);
    REDIS.console().command("SET", "books::" + id, "another format", "KEEPTTL");

    assertThatThrownBy(() -> reader.read(id, DOWN)).hasMessage("the database is down");
  }

  @Test
  void flux_thatFailsPartway_emitsOnlyTheOldElements() {
    String id = readers.newStaleKey(reader(APP, Shape.FLUX));

    Flux<String> body = Flux.just("new").concatWith(Mono.fromSupplier(DOWN));

    assertThat(APP.library.flux(id, body).collectList().block()).containsExactly("old");
  }

  @Test
  void readWithoutALoader_misses_andOnePutIfAbsentComesFirst() {
    String id = newStaleBook();
    assertThat(APP.cache("books").get(id)).isNull();
    assertThat(APP.cache("books").retrieve(id).join()).isNull();

    Phaser start = new Phaser(6);
    var calls =
        IntStream.range(0, 6)
            .mapToObj(i ->
                later(() -> {
                  start.arriveAndAwaitAdvance();
                  var present = APP.cache("books").putIfAbsent(id, "new");
                  return present == null ? "first" : present.get();
                }))
            .toList();

    assertThat(calls)
        .extracting(CompletableFuture::join)
        .containsOnlyOnce("first")
        .containsOnly("first", "new");
  }

  @Test
  void resultThatIsNotStored_deletesTheOldValue() {
    for (Shape shape : List.of(Shape.UNLESS, Shape.FUTURE, Shape.MONO)) {
      String id = readers.newStaleKey(reader(APP, shape));

      assertThat(shape.read(APP.library, id, () -> "draft")).isEqualTo("draft");

      assertThat(readers.secondsLeft("books::" + id)).as("%s", shape).isEqualTo(-2);
    }
    for (CacheAside<String, String> aside : List.of(readers.template(), readers.pages())) {
      String id =
          readers.newStaleKey(new Reader("aside", (key, query) -> aside.get(key, query::get)));

      assertThat(aside.getAll(List.of(id, newId()), _ -> Map.<String, String>of())).isEmpty();

      assertThatThrownBy(() -> aside.get(id, DOWN::get)).hasMessage("the database is down");
    }
  }

  @Test
  void evictedValue_isNotServed() {
    String id = newStaleBook();

    APP.library.evict(id);

    assertThatThrownBy(() -> APP.library.find(id, DOWN)).hasMessage("the database is down");
  }

  @Test
  void oldValue_isNotCopiedToTheMethodsOtherCache() {
    String shelf = "paddock.caches.[shelf:top].";
    var stale =
        new MapPropertySource(
            "shelf", Map.of(shelf + "time-to-live", "1h", shelf + "serve-stale-for", "1h"));
    try (Instance app =
        new Instance(
            REDIS.port(),
            context -> context.getEnvironment().getPropertySources().addFirst(stale),
            ADOPTED)) {
      String id = newId();
      app.cache("shelf:top").put(id, "old");
      app.awaitIdle();
      REDIS.console().command("EXPIRE", "shelf:top::" + id, 1_800);

      assertThat(app.library.twoCaches(id, DOWN)).isEqualTo("old");

      app.awaitIdle();
      assertThat(readers.secondsLeft("books::" + id)).isEqualTo(-2);
    }
  }

  @Test
  void page_whoseLoaderThrows_failsUnlessEveryKeyHasAnOldValue() {
    String id = newStaleBook();

    assertThatThrownBy(
            () -> readers.pages().getAll(List.of(id, newId()), _ -> Map.of(id, DOWN.get())))
        .hasMessage("the database is down");
  }

  @Test
  void valueWithoutAnExpiry_isFresh() {
    String id = newStaleBook();
    REDIS.console().command("PERSIST", "books::" + id);

    assertThat(APP.library.find(id, () -> "new")).isEqualTo("old");
  }

  @ParameterizedTest
  @ValueSource(strings = {"off", "observe"})
  void withoutProtection_theOldValueIsAPlainMiss(String mode) {
    try (Instance app = start("paddock.defaults.protection=" + mode)) {
      StaleReaders unprotected = new StaleReaders(app, REDIS.console());
      List<Reader> protectedReaders = readers.all(true);
      for (int i = 0; i < protectedReaders.size(); i++) {
        Reader reader = unprotected.all(true).get(i);
        String id = readers.newStaleKey(protectedReaders.get(i));

        assertThatThrownBy(() -> reader.read(id, DOWN), reader.name())
            .hasStackTraceContaining("the database is down");
        assertThat(reader.read(id, () -> "new")).as(reader.name()).isEqualTo("new");
        eventually(() -> readers.isFresh(id));
      }
    }
  }

  @Test
  void loadLimit_withAFreePermitReloads_andWithoutOneGivesTheOldValue() {
    try (Instance app =
        start("paddock.load-limits.database.permits=1", "paddock.defaults.load-limit=database")) {
      assertThat(app.library.find(newStaleBook(), () -> "new")).isEqualTo("new");
      String id = newStaleBook();
      HeldQuery query = new HeldQuery(() -> "row");
      var holder = later(() -> app.library.find(newId(), query));
      query.awaitRuns(1);

      assertThat(app.library.find(id, () -> "new")).isEqualTo("old");

      query.release();
      holder.join();
      app.awaitIdle();
      assertThat(app.library.find(id, () -> "new")).isEqualTo("new");
    }
  }

  @Test
  void coolDown_givesTheOldValueWithoutALoad() {
    try (Instance app = start("paddock.caches.books.cool-down=1m")) {
      String id = newStaleBook();
      assertThat(app.library.find(id, DOWN)).isEqualTo("old");
      app.awaitIdle();

      assertThat(app.library.find(id, () -> "new")).isEqualTo("old");
    }
  }

  @Test
  void nearCopy_endsWhenItsValueBecomesStale() {
    try (Instance app =
        start(
            "paddock.caches.books.near-max-entries=10",
            "paddock.caches.books.near-time-to-live=1h")) {
      String id = newId();
      app.library.save(id, "old");
      eventually(() -> commandsOf(() -> app.library.find(id, DOWN)).isEmpty());

      REDIS.console().command("PEXPIRE", "books::" + id, 3_600_500);

      eventually(() -> app.library.find(id, () -> "new").equals("new"));
    }
  }

  @Test
  void cacheAsideCall_withItsOwnTtl_isNeitherExtendedNorStale() {
    CacheAside<String, String> users = readers.template();
    Duration ttl = Duration.ofMinutes(5);
    ValuePolicy<String> policy = ValuePolicy.<String>of(String.class).timeToLive(ttl);
    String id = newId();

    assertThat(users.get(id, ttl, () -> "token")).isEqualTo("token");

    assertThat(readers.secondsLeft(id)).isBetween(1L, 300L);
    assertThat(users.get(id, ttl, () -> "again")).isEqualTo("token");
    assertThat(users.getWith(id, policy, () -> "again")).isEqualTo("token");
    assertThat(users.getAll(List.of(id), ttl, _ -> Map.of(id, "again"))).containsValue("token");
  }

  @Test
  void template_onABoundConnection_missesTheOldValue_andAddsNoReply() {
    var template = new StringRedisTemplate(APP.context.getBean(RedisConnectionFactory.class));
    template.setEnableTransactionSupport(true);
    CacheAside<String, String> users = Templates.aside(APP, template);
    Reader reader = new Reader("template", (id, query) -> users.get(id, query::get));
    String id = readers.newStaleKey(reader);
    List<String> page = List.of(readers.newStaleKey(reader), readers.newStaleKey(reader));
    Map<String, String> rows = Map.of(page.getFirst(), "new", page.getLast(), "new");

    assertThat(TRANSACTION.<String>execute(_ -> users.get(id, () -> "new"))).isEqualTo("new");
    assertThat(TRANSACTION.<Map<String, String>>execute(_ -> users.getAll(page, _ -> rows)))
        .isEqualTo(rows);

    List<Object> replies =
        template.executePipelined(
            new SessionCallback<Object>() {
              @Override
              public <K, V> Object execute(RedisOperations<K, V> operations) {
                return users.get(id, () -> null);
              }
            });
    assertThat(replies).containsExactly("new");
  }

  @Test
  void hit_sendsPttlOnlyInACacheWithTheProperty() {
    try (Instance plain =
        new Instance(
            REDIS.port(),
            ADOPTED,
            "paddock.caches.books.time-to-live=1h",
            "paddock.caches.lists.time-to-live=1h",
            "paddock.caches.users.time-to-live=1h")) {
      List<Reader> without = new StaleReaders(plain, REDIS.console()).all(true);
      List<Reader> with = readers.all(true);
      for (int i = 0; i < with.size(); i++) {
        Reader reader = with.get(i);
        if (reader.name().equals(Shape.GROUP.name())) {
          // That method also evicts.
          continue;
        }
        Reader plainReader = without.get(i);
        String id = newId();
        reader.read(id, () -> "row");
        APP.awaitIdle();
        boolean page = reader.name().startsWith("page");
        String read = page ? "mget" : "get";

        assertThat(commandsOf(() -> plainReader.read(id, DOWN)))
            .as(reader.name())
            .isEqualTo(Map.of(read, 1L));
        assertThat(commandsOf(() -> reader.read(id, DOWN)))
            .as(reader.name())
            .isEqualTo(Map.of(read, 1L, "pttl", page ? 2L : 1L));
      }

      assertThat(
              commandsOf(() -> {
                plain.library.find(newId(), () -> "row");
                plain.library.save(newId(), "row");
                plain.cache("books").putIfAbsent(newId(), "row");
                plain.awaitIdle();
              }))
          .doesNotContainKey("pttl");
    }
  }

  /** Counts the commands on keys, which leaves out those that keep a connection alive. */
  private static Map<String, Long> commandsOf(Runnable work) {
    REDIS.console().command("CONFIG", "RESETSTAT");
    work.run();
    return Pattern.compile(
            "cmdstat_(?!config|info|ping|time|hello|client|publish)(\\w+):calls=(\\d+)")
        .matcher(REDIS.console().text("INFO", "commandstats"))
        .results()
        .collect(toMap(stat -> stat.group(1), stat -> Long.parseLong(stat.group(2))));
  }
}
