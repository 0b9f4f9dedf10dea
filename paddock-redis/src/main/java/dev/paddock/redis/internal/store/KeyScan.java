/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.paddock.internal.StoreFailures;
import dev.paddock.internal.async.FutureErrors;
import dev.paddock.internal.cache.protocol.KeyPage;
import dev.paddock.redis.RedisTransport;
import dev.paddock.redis.internal.KeyScanner;
import dev.paddock.spi.StoreKey;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Scans for adopted values or their lease records, one primary at a time. A cursor holds a slot
 * that identifies the current primary, and that primary's SCAN cursor. If the transport cannot send
 * SCAN itself ({@link KeyScanner}), a Lua script runs it.
 */
record KeyScan(
    RedisTransport transport, ScriptCaller scripts, StoreKey pattern, boolean scansLeases) {
  private static final ScriptText SCRIPT = ScriptText.of("SCAN");

  CompletionStage<KeyPage> readPage(@Nullable String cursor) {
    if (cursor != null) {
      int space = cursor.indexOf(' ');
      return readPage(Integer.parseInt(cursor, 0, space, 10), cursor.substring(space + 1));
    }
    return new ServerGenerations(transport, scripts, ValueFormat.ADOPTED)
        .isTopologyKnown(routingKeyFor(0))
        .thenCompose(known -> {
          if (!known) {
            throw StoreFailures.noEffect(
                "SCAN cannot reach every primary, because the cluster's layout is unknown");
          }
          return readPage(0, "0");
        });
  }

  private CompletionStage<KeyPage> readPage(int slot, String cursor) {
    byte[] values = ValueFormat.ADOPTED.valueKey(pattern);
    byte[][] args = {
      bytes(cursor),
      bytes("MATCH"),
      scansLeases ? AdoptedForm.leasePattern(values) : values,
      bytes("COUNT"),
      bytes("1000")
    };
    return sendScan(routingKeyFor(slot), args)
        .handle((reply, error) -> {
          if (error != null) {
            throw StoreErrors.of("SCAN", pattern, FutureErrors.unwrapAll(error));
          }
          if (reply.isEmpty()) {
            throw StoreErrors.malformedReply("SCAN", pattern, "expected a cursor");
          }
          String next = new String(reply.get(0), ISO_8859_1);
          return new KeyPage(
              reply.stream()
                  .skip(1)
                  .map(key -> scansLeases ? valueKeyFromLeaseKey(key) : key)
                  .toList(),
              next.equals("0") ? cursorOfNextPrimary(slot) : slot + " " + next);
        });
  }

  private CompletionStage<List<byte[]>> sendScan(byte[] key, byte[][] args) {
    var sent = transport instanceof KeyScanner scanner ? scanner.scan(key, args) : null;
    return sent != null
        ? sent
        : scripts.call(
            SCRIPT,
            "SCAN",
            pattern,
            new byte[][] {key},
            args,
            (reply, clock) -> reply == null ? List.of() : reply);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }

  /** Returns a dummy key in the slot, named like a lease record so that the ACL permits it. */
  private byte[] routingKeyFor(int slot) {
    byte[] tag = SlotTags.hashTag(slot);
    byte[] lease = AdoptedForm.leaseKey(tag);
    byte[] prefix = Arrays.copyOf(lease, lease.length - tag.length);
    return StoreKey.of(prefix, ValueFormat.ADOPTED.valueKey(pattern)).bytes();
  }

  private @Nullable String cursorOfNextPrimary(int scannedSlot) {
    Set<Object> servers = new HashSet<>();
    for (int slot = 0; slot < SlotTags.SLOT_COUNT; slot++) {
      if (servers.add(transport.nodeOf(SlotTags.hashTag(slot))) && slot > scannedSlot) {
        return slot + " 0";
      }
    }
    return null;
  }

  private static byte[] valueKeyFromLeaseKey(byte[] lease) {
    return Arrays.copyOfRange(lease, new String(lease, ISO_8859_1).indexOf('}') + 2, lease.length);
  }
}
