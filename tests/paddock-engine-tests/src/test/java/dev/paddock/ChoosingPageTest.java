/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.jackson.JacksonCodec;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.YearMonth;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import tools.jackson.core.type.TypeReference;

/**
 * Checks that the examples of {@code docs/guides/recipes.md} compile, use compatible options, and
 * match the page. This test is in {@code dev.paddock} because only that package can create a
 * builder without a store.
 */
final class ChoosingPageTest {
  private static final Path PAGE = Path.of("../..", "docs", "guides", "recipes.md");
  private static final Path SELF =
      Path.of("src", "test", "java", "dev", "paddock", "ChoosingPageTest.java");

  record Leaderboard(List<String> names) {
    static final Leaderboard EMPTY = new Leaderboard(List.of());
  }

  record Product(long id, String name, String description) {}

  record Rate(BigDecimal value, Duration validFor) {}

  record Report(YearMonth month, List<BigDecimal> lines) {}

  enum Permission {
    READ,
    WRITE
  }

  /** The data sources that the examples load from. */
  interface Source {
    Leaderboard top(String region);

    @Nullable Product find(long id);

    void update(Product product);

    int count(long id);

    Set<Permission> granted(String user);

    void grant(String user, Permission permission);

    Rate fetch(String pair);

    Report compute(YearMonth month);
  }

  /** Stands in for a Paddock: creates cache builders and records the configurations they build. */
  private static final class Builders {
    final List<CacheConfiguration<?, ?>> built = new ArrayList<>();

    <K, V> CacheBuilder<K, V> cache(String name, Codec<V> codec) {
      return new CacheBuilder<>(name, codec, (configuration, strict) -> open(configuration));
    }

    // The cast is safe, because the examples call no method that uses the type arguments.
    @SuppressWarnings("unchecked")
    private <K, V> Cache<K, V> open(CacheConfiguration<K, V> configuration) {
      built.add(configuration);
      CallOptions<K, V> options = CallOptions.of(configuration);
      return (Cache<K, V>)
          Proxy.newProxyInstance(
              Cache.class.getClassLoader(),
              new Class<?>[] {Cache.class},
              (proxy, method, arguments) ->
                  switch (method.getName()) {
                    case "options" -> options;
                    case "getAsync" -> CompletableFuture.completedFuture(null);
                    default -> null;
                  });
    }
  }

  private final Builders paddock = new Builders();

  private final Source ranking = source();
  private final Source products = source();
  private final Source stock = source();
  private final Source users = source();
  private final Source bank = source();
  private final Source warehouse = source();

  private static Source source() {
    return (Source)
        Proxy.newProxyInstance(
            Source.class.getClassLoader(),
            new Class<?>[] {Source.class},
            (proxy, method, arguments) -> null);
  }

  private CacheConfiguration<?, ?> last() {
    return paddock.built.get(paddock.built.size() - 1);
  }

  @Test
  void leaderboardExample_servesStaleValues() {
    // [leaderboard]
    Cache<String, Leaderboard> leaderboards =
        paddock
            .cache("leaderboards", JacksonCodec.of(Leaderboard.class))
            .timeToLive(Duration.ofSeconds(30))
            .serveStaleFor(Duration.ofMinutes(10))
            .maxWait(Duration.ofSeconds(1))
            .otherwise(Otherwise.fallback(region -> Leaderboard.EMPTY))
            .loader(ranking::top)
            .build();
    // [end]
    assertThat(leaderboards.options().isStaleAllowed()).isTrue();
    assertThat(last().serveStaleFor()).isGreaterThan(last().timeToLive());
  }

  @Test
  void productExample_configuresANoCachingPeriodAfterEachInvalidation() {
    Product product = new Product(1, "bolt", "");
    // [product]
    Cache<Long, Product> pages =
        paddock
            .cache("products", JacksonCodec.of(Product.class))
            .timeToLive(Duration.ofMinutes(30))
            .serveStaleFor(Duration.ofDays(1))
            .negativeTimeToLive(Duration.ofMinutes(1))
            .holdOff(Duration.ofSeconds(2))
            .compressAbove(10 * 1024)
            .loader(products::find)
            .build();

    products.update(product); // commits
    pages.invalidate(product.id());
    // [end]
    assertThat(last().holdOff()).isPositive();
  }

  @Test
  void stockExample_neverServesStaleValues() {
    // [stock]
    Cache<Long, Integer> shown =
        paddock
            .cache("stock", JacksonCodec.of(Integer.class))
            .timeToLive(Duration.ofSeconds(2))
            .maxWait(Duration.ofMillis(300))
            .coolDown(Duration.ofMillis(200))
            .otherwise(Otherwise.loadDegraded())
            .loader(stock::count)
            .build();

    CallOptions<Long, Integer> atCheckout = shown.options().bypass();
    // [end]
    assertThat(atCheckout.isBypassed()).isTrue();
    assertThat(last().serveStaleFor()).isZero();
  }

  @Test
  void permissionsExample_failsInsteadOfServingStaleValues() {
    // [permissions]
    Cache<String, Set<Permission>> permissions =
        paddock
            .cache("permissions", JacksonCodec.of(new TypeReference<Set<Permission>>() {}))
            .timeToLive(Duration.ofMinutes(1))
            .negativeTimeToLive(Duration.ZERO)
            .maxWait(Duration.ofSeconds(1))
            .holdOff(Duration.ofSeconds(2))
            .loader(users::granted)
            .build();

    users.grant("ann", Permission.WRITE); // commits
    permissions.invalidate("ann");
    // [end]
    assertThat(last().serveStaleFor()).isZero();
    assertThat(last().otherwise()).isEqualTo(Otherwise.fail());
  }

  @Test
  void exchangeRateExample_allowsStaleForDisplayButNotForBooking() {
    // [rate]
    Cache<String, Rate> rates =
        paddock
            .cache("rates", JacksonCodec.of(Rate.class))
            .timeToLive(Duration.ofMinutes(1))
            .serveStaleFor(Duration.ofMinutes(15))
            .jitter(0)
            .coolDown(Duration.ofSeconds(10))
            .loader((String pair, LoadContext<String, Rate> context) -> {
              Rate rate = bank.fetch(pair);
              context.timeToLive(rate.validFor());
              return rate;
            })
            .build();

    CallOptions<String, Rate> forABooking =
        rates.options().alwaysFresh().maxWait(Duration.ofSeconds(3));
    // [end]
    assertThat(forABooking.isStaleAllowed()).isFalse();
    assertThat(rates.options().isStaleAllowed()).isTrue();
  }

  @Test
  void reportExample_hasALeaseShorterThanMaxLoadTime() {
    YearMonth month = YearMonth.of(2026, 1);
    // [report]
    Cache<YearMonth, Report> reports =
        paddock
            .cache("reports", JacksonCodec.of(Report.class))
            .keyFormat((YearMonth m) -> KeyFormats.utf8(m.toString()))
            .timeToLive(Duration.ofHours(1))
            .serveStaleFor(Duration.ofDays(7))
            .leaseTime(Duration.ofSeconds(30))
            .maxLoadTime(Duration.ofMinutes(10))
            .coolDown(Duration.ofMinutes(1))
            .maxWait(Duration.ZERO)
            .compressAbove(10 * 1024)
            .loader(warehouse::compute)
            .build();

    CompletableFuture<@Nullable Report> report = reports.getAsync(month);
    // [end]
    assertThat(report).isDone();
    assertThat(last().leaseTime()).isLessThan(last().maxLoadTime());
  }

  private static List<String> examples() throws IOException {
    Matcher region =
        Pattern.compile("( +)// \\[(?!end)\\w+]\n(.*?) +// \\[end]\n", Pattern.DOTALL)
            .matcher(Files.readString(SELF));
    List<String> examples = new ArrayList<>();
    while (region.find()) {
      examples.add(region.group(2).replaceAll("(?m)^" + region.group(1), ""));
    }
    return examples;
  }

  @Test
  void docPage_javaBlocks_matchTheExamplesInThisClass() throws IOException {
    Matcher block =
        Pattern.compile("```java\n(.*?)```\n", Pattern.DOTALL).matcher(Files.readString(PAGE));
    List<String> shown = new ArrayList<>();
    while (block.find()) {
      shown.add(block.group(1));
    }

    assertThat(examples()).hasSize(6);
    assertThat(shown).containsExactlyElementsOf(examples());
  }

  @Test
  void docPage_anchorLinks_pointToExistingHeadings() throws IOException {
    String page = Files.readString(PAGE);
    String options = Files.readString(Path.of("../..", "docs", "reference", "java-options.md"));
    Matcher link =
        Pattern.compile("\\]\\((?:\\.\\./guides/recipes\\.md)?#([\\w-]+)\\)")
            .matcher(page + options);
    int links = 0;
    while (link.find()) {
      assertThat(page.lines().filter(line -> line.startsWith("#")).map(ChoosingPageTest::anchor))
          .contains(link.group(1));
      links++;
    }
    assertThat(links).isPositive();
  }

  private static String anchor(String heading) {
    return heading
        .replaceFirst("#+ ", "")
        .toLowerCase(java.util.Locale.ROOT)
        .replaceAll("[^\\w -]", "")
        .replace(' ', '-');
  }
}
