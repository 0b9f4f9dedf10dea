/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static dev.paddock.engine.AdoptedNode.bytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Grant;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.AppKey;
import dev.paddock.internal.cache.adopt.miss.ClaimLoop;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the result for a caller that runs an early refresh, including when its method misses in a
 * cache with a load limit.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The ignored futures never fail.
final class RefreshingCallerTest {
  private static final Duration TTL = Duration.ofSeconds(10);

  private final Fleet fleet = new Fleet();
  private final AdoptedNode pages = new AdoptedNode(fleet, "a", b -> b.earlyRefreshAt(0.5));
  private final AdoptedNode parts = pages.withCache("parts", b -> b);
  private final AdoptedNode rows = pages.withCache("rows", b -> b.loadLimit("db", 1));

  private record Key(Protector protector, String id) implements AppKey<String> {
    @Override
    public SharingScope sharingScope() {
      return SharingScope.FLEET;
    }

    @Override
    public byte[] engineKey() {
      return bytes(id);
    }

    @Override
    public boolean failsAfterMaxWait() {
      return false;
    }

    @Override
    public Found<String> decode(byte[] bytes) {
      return new Found<>(new String(bytes, ISO_8859_1));
    }
  }

  @BeforeEach
  void storeAPageThatIsDue() {
    pages.await(pages.grant("page").fill(bytes("old"), TTL));
    fleet.advance(Duration.ofSeconds(6));
  }

  private static CompletableFuture<String> call(
      Key key,
      ActiveLoad parent,
      AppKey.Hit<String> hit,
      Function<ActiveLoad, CompletableFuture<String>> method) {
    return new ClaimLoop<>(key, () -> Claimant.UNKNOWN, parent, hit)
        .getAsync(
            load ->
                method
                    .apply(load)
                    .thenApply(value -> {
                      load.fill(bytes(value), TTL, CompletableFuture.completedFuture(true), false);
                      return value;
                    }),
            new CompletableFuture<>());
  }

  private CompletableFuture<String> refresh(
      Function<ActiveLoad, CompletableFuture<String>> method) {
    var hit = new AppKey.Hit<>("old", bytes("old"), TTL);
    CompletableFuture<String> result = call(new Key(pages.protector, "page"), null, hit, method);
    fleet.advance(Duration.ofMillis(50));
    return result;
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void failedRefresh_returnsTheCachedValueOnlyUntilItExpires(int seconds) {
    CompletableFuture<String> source = new CompletableFuture<>();
    CompletableFuture<String> result = refresh(load -> source);
    fleet.advance(Duration.ofSeconds(seconds));
    source.completeExceptionally(new IllegalStateException("down"));
    fleet.advance(Duration.ofMillis(50));

    assertThat(result.exceptionally(failure -> failure.getCause().getMessage()))
        .isCompletedWithValue(seconds < 4 ? "old" : "down");
  }

  private CompletableFuture<String> part(ActiveLoad parent) {
    return call(new Key(parts.protector, "part"), parent, null, this::row);
  }

  /** Reads a row and, like many real methods, returns a fallback if the source is overloaded. */
  private CompletableFuture<String> row(ActiveLoad parent) {
    return call(
            new Key(rows.protector, "row"),
            parent,
            null,
            load -> CompletableFuture.completedFuture("new"))
        .exceptionally(failure -> "fallback");
  }

  private String stored(String key) {
    Object value = fleet.redis.command("GET", key);
    return value instanceof byte[] bytes ? new String(bytes, ISO_8859_1) : (String) value;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void refresh_whoseNestedLoadWouldQueue_returnsTheCachedValueAndStoresNothing(boolean directly) {
    Grant busy = rows.grant("another row");

    assertThat(refresh(directly ? this::row : this::part)).isCompletedWithValue("old");

    assertThat(stored("page")).isEqualTo("old");
    assertThat(stored("part")).isNull();
    rows.fill(busy, "v");
    assertThat(parts.await(part(null))).as("no lease or permit is left behind").isEqualTo("new");
  }

  @Test
  void refresh_whoseNestedLoadGetsAPermit_isStored() {
    assertThat(refresh(this::part)).isCompletedWithValue("new");
    assertThat(stored("page")).isEqualTo("new");
  }

  @Test
  void miss_whoseNestedLoadQueues_waitsForThePermit() {
    Grant busy = rows.grant("another row");
    CompletableFuture<String> part = part(null);
    fleet.advance(Duration.ofSeconds(1));

    rows.fill(busy, "v");

    assertThat(parts.await(part)).isEqualTo("new");
  }
}
