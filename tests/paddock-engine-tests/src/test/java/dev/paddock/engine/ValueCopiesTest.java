/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.AsyncLoader;
import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.Codec;
import dev.paddock.LoadContext;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Whether the callers of one load get the same object. */
final class ValueCopiesTest {
  private final Fleet fleet = new Fleet();
  private final CacheBuilder<Object, byte[]> builder =
      fleet.node("a").paddock.cache("prices", new PassThrough());
  private boolean decodes = true;
  private boolean skips;
  private int loads;
  private int encodings;

  /** A codec that returns the same array instead of a copy. */
  private final class PassThrough implements Codec<byte[]> {
    @Override
    public byte[] encode(byte[] value) {
      encodings++;
      return value;
    }

    @Override
    public byte[] decode(byte[] payload) {
      if (!decodes) {
        throw new IllegalArgumentException();
      }
      return payload;
    }
  }

  private CompletableFuture<byte[]> load(String key, LoadContext<String, byte[]> context) {
    loads++;
    if (skips) {
      context.skipCaching();
    }
    CompletableFuture<byte[]> price = new CompletableFuture<>();
    fleet.env.schedule(() -> price.complete(new byte[] {100}), Fleet.LOAD.toNanos());
    return price;
  }

  private static int discount(byte[] price) {
    price[0] = (byte) (price[0] - 10);
    return price[0];
  }

  /** Runs two single reads and a bulk read, each of which subtracts 10 from the price it gets. */
  private List<Integer> discountedPrices(Cache<String, byte[]> cache) {
    AsyncLoader<String, byte[]> loader = this::load;
    var calls =
        Stream.of(
                cache.getAsync("k", loader),
                cache.getAsync("k", loader),
                cache
                    .getAllAsync(
                        List.of("k"),
                        (keys, context) -> {
                          loads++;
                          return Map.of("k", new byte[] {100});
                        })
                    .thenApply(all -> all.get("k")))
            .map(call -> call.thenApply(ValueCopiesTest::discount))
            .toList();
    return calls.stream().map(call -> fleet.env.await(call, ofSeconds(1))).toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void concurrentCallers_eachGetTheirOwnCopyOfTheValue_evenIfRedisIsOutOfMemory(boolean full) {
    fleet.redis.setOutOfMemory(full);

    assertThat(discountedPrices(builder.build())).containsExactly(90, 90, 90);
    assertThat(loads).isOne();
  }

  @Test
  void valueKeptLocallyDuringAnOutage_isCopiedForEachCaller() {
    Cache<String, byte[]> cache = builder.build();
    fleet.redis.setOutOfMemory(true);
    discountedPrices(cache);

    assertThat(discountedPrices(cache)).containsExactly(90, 90, 90);
    assertThat(loads).isOne();
  }

  @Test
  void loaderSkipsCaching_eachCallerLoadsItsOwnValue_whichIsNeverEncoded() {
    skips = true;

    assertThat(discountedPrices(builder.build())).containsExactly(90, 90, 90);
    assertThat(loads).isEqualTo(3);
    assertThat(encodings).as("only the bulk loader's value").isOne();
  }

  @Test
  void valueThatCannotBeDecoded_isLoadedOnce_andCallersGetTheSameObject() {
    decodes = false;

    assertThat(discountedPrices(builder.build())).containsExactlyInAnyOrder(90, 80, 70);
    assertThat(loads).isOne();
  }

  @Test
  void copyValuesTrue_uncopyableValue_isLoadedAgainInsteadOfShared() {
    decodes = false;

    assertThat(discountedPrices(builder.copyValues(true).build())).containsExactly(90, 90, 90);
    assertThat(loads).isEqualTo(3);
  }

  @Test
  void copyValuesFalse_sharesOneObject() {
    assertThat(discountedPrices(builder.copyValues(false).build()))
        .containsExactlyInAnyOrder(90, 80, 70);
  }
}
