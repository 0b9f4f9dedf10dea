/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.fillstore;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.protocol.BarrierRequest;
import dev.paddock.internal.cache.protocol.MarkerStore;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.spi.StoreKey;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the invalidation of tags. */
interface TagTck extends FillStoreSteps {
  /** Tests that an invalidation timestamp comes from the server's clock and can be read back. */
  @Test
  default void barrier_raised_isReadAsTheLoadStartOfAnEntry() {
    long before = store().earliestMillis(TAG_KEY);
    long raised = invalidateTestTag(500);
    assertThat(readInvalidationTime()).isEqualTo(raised);
    assertThat(raised).isGreaterThanOrEqualTo(before + 500);
    assertThat(raised - 500).isLessThanOrEqualTo(readServerMillis() + 1);
  }

  /** Tests that an invalidation timestamp never decreases. */
  @Test
  default void barrier_raisedLessFar_stays() {
    long far = invalidateTestTag(LONG_MILLIS);
    assertThat(invalidateTestTag(0)).isEqualTo(far);
    assertThat(readInvalidationTime()).isEqualTo(far);
  }

  /** Tests that invalidating a tag again with a shorter TTL does not shorten its key's TTL. */
  @Test
  default void barrier_raisedForLess_lastsAsLongAsBefore() {
    await(store().raiseBarrier(new BarrierRequest(TAG_KEY, CACHE_PREFIX, "tred", 0, GRACE_MILLIS)));
    invalidateTestTag(0);
    assertThat(requireNonNull(harness().console().snapshot().get(TAG_KEY)).ttlMillis())
        .isGreaterThan(LONG_MILLIS);
  }

  /** Tests that invalidating a tag overwrites non-Paddock data under the tag's Redis key. */
  @Test
  default void barrier_overSomethingElse_takesItsPlace() {
    for (String[] other :
        List.of(
            new String[] {"SET", TAG_KEY.toString(), "foreign"},
            new String[] {"HSET", TAG_KEY.toString(), "f", "foreign"})) {
      harness().console().command("DEL", TAG_KEY.toString());
      harness().console().command((Object[]) other);
      long raised = invalidateTestTag(0);
      assertThat(readInvalidationTime()).isEqualTo(raised);
    }
  }

  /** Tests that a tag's Redis key changes its version only when recreated or invalidated. */
  @Test
  default void marker_keepsItsVersionUntilItIsLostOrRaised() {
    MarkerStore markers = store().markers();
    BarrierRequest request = new BarrierRequest(TAG_KEY, CACHE_PREFIX, "tred", 0, LONG_MILLIS);
    assertThat(await(markers.read(TAG_KEY)).version()).isEqualTo(MarkerStore.NO_VERSION);
    MarkerStore.Marker created = await(markers.keep(request));
    assertThat(readInvalidationTime()).isZero();
    MarkerStore.Marker extended =
        await(markers.keep(new BarrierRequest(TAG_KEY, CACHE_PREFIX, "tred", 0, 10 * LONG_MILLIS)));
    assertThat(extended.version()).isEqualTo(created.version());
    assertThat(await(markers.keep(request)).ttlMillis()).isGreaterThan(9 * LONG_MILLIS);

    harness().console().command("DEL", TAG_KEY.toString());
    harness().awaitUntil("a later time", () -> readServerMillis() > created.nowMillis());
    MarkerStore.Marker recreated = await(markers.keep(request));
    harness().awaitUntil("a later time", () -> readServerMillis() > recreated.nowMillis());
    invalidateTestTag(0);
    assertThat(
            List.of(
                MarkerStore.NO_VERSION,
                created.version(),
                recreated.version(),
                await(markers.read(TAG_KEY)).version()))
        .doesNotHaveDuplicates();
  }

  /** Tests that the tag invalidation log can wrap around, also if the key prefix has braces. */
  @Test
  default void tagLog_returnsItsEndOrReportsAGap() {
    MarkerStore markers = store().markers();
    for (String prefix : List.of("log:", "{log}:", "{log:", "{}log:")) {
      byte[] space = prefix.getBytes(StandardCharsets.UTF_8);
      StoreKey all = BarrierRequest.keyOf(space, null);
      await(markers.keep(new BarrierRequest(all, space, "a", 0, LONG_MILLIS)));
      harness().console().command("SETRANGE", all.toString(), "77", "0000004094");
      for (String tag : List.of("a", "b", "c")) {
        await(
            markers.append(
                new BarrierRequest(
                    BarrierRequest.keyOf(space, tag), space, "t" + tag, 0, LONG_MILLIS)));
      }

      MarkerStore.TagLog log = await(markers.readLog(space, 4095));
      assertThat(List.of("ta", "tb", "tc")).filteredOn(log::mayContain).containsExactly("tb", "tc");
      assertThat(await(markers.readLog(space, 4097)).mayContain("tc")).isFalse();
      assertThat(await(markers.readLog(space, 4093)).complete()).isFalse();
      assertThat(await(markers.readLog(space, 0)).complete()).isFalse();
    }
  }

  private long readInvalidationTime() {
    ReadReply reply = await(store().read(TAG_KEY));
    assertThat(reply).isInstanceOf(ReadReply.Found.class);
    return ((ReadReply.Found) reply).entry().loadStartMillis();
  }
}
