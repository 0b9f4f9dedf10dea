/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Property tests of the header parser, which complement {@link EntryFormatTest}'s round trips. */
final class EntryHeaderPropertiesTest {
  private static final int FIXED_HEADER = 99;

  private final Random random = new Random(99);

  @Test
  void truncatedHeader_isNeverAValue() {
    for (int i = 0; i < 5_000; i++) {
      byte[] stored = EntryFormat.encode(Entries.random(random));
      int header = Integer.parseInt(new String(stored, 5, 4, US_ASCII));
      assertThat(EntryFormat.decode(Arrays.copyOf(stored, random.nextInt(header))))
          .isInstanceOf(ReadReply.Unreadable.class);
    }
  }

  @Test
  void mutatedHeaderThatStillDecodes_yieldsTheNumbersInItsText() {
    int accepted = 0;
    for (int i = 0; i < 10_000; i++) {
      byte[] stored = Entries.mutated(random);
      if (EntryFormat.decode(stored) instanceof ReadReply.Found found) {
        String[] fields = new String(stored, 0, FIXED_HEADER - 1, US_ASCII).split(" ", -1);
        StoredEntry entry = found.entry();
        assertThat(
                new long[] {
                  entry.softExpiryMillis(),
                  entry.loadStartMillis(),
                  entry.loadMillis(),
                  entry.epoch(),
                  entry.seq(),
                  entry.schemaVersion()
                })
            .containsExactly(
                Long.parseLong(fields[3]),
                Long.parseLong(fields[4]),
                Long.parseLong(fields[5]),
                Long.parseUnsignedLong(fields[6], 16),
                Long.parseLong(fields[7]),
                Long.parseLong(fields[8]));
        accepted++;
      }
    }
    assertThat(accepted).isGreaterThan(1_000);
  }
}
