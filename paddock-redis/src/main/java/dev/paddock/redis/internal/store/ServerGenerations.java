/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.cache.protocol.Generation;
import dev.paddock.redis.RedisTransport;
import dev.paddock.spi.StoreKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Reads a server's generation, a number that changes with a restart or failover. It is a hash of
 * the run ID and the replication ID. If scripts may not call INFO, an identifier of the server
 * process is hashed instead.
 */
final class ServerGenerations {
  private static final ScriptText SCRIPT = ScriptText.of("GENERATION");
  private static final Pattern SERVER_ID_FIELDS =
      Pattern.compile("(?m)^(?:run_id|master_replid|process):(?!0+$)\\w+");
  private static final Pattern CLUSTER_MODE = Pattern.compile("(?m)^(?:redis|server)_mode:cluster");

  /** Captures the first slot of a node from its line in CLUSTER NODES. */
  private static final Pattern FIRST_SLOT_OF_NODE =
      Pattern.compile(" (?:dis)?connected (\\d{1,5})");

  /** How many evenly spaced slots to query if INFO is forbidden and the shards are unknown. */
  private static final int PROBED_SLOT_COUNT = 16;

  private final RedisTransport transport;
  private final ScriptCaller scripts;
  private final ValueFormat valueFormat;

  ServerGenerations(RedisTransport transport, ScriptCaller scripts, ValueFormat valueFormat) {
    this.transport = transport;
    this.scripts = scripts;
    this.valueFormat = valueFormat;
  }

  CompletionStage<Generation> read(StoreKey key, boolean allShards) {
    byte[] valueKey = valueFormat.valueKey(key);
    boolean nodesKnown = knowsNodeOf(valueKey);
    return readInfo(valueKey, allShards && !nodesKnown)
        .thenCompose(info -> {
          boolean denied = info.startsWith("process:");
          boolean mayBeSharded = denied || CLUSTER_MODE.matcher(info).find();
          if (!allShards || !mayBeSharded || generationOf(info) == 0) {
            return completedFuture(new Generation(generationOf(info), nodesKnown || !mayBeSharded));
          }
          List<Integer> slots = nodesKnown ? oneSlotPerPrimary() : parseFirstSlots(info);
          if (denied && slots.size() < 2) {
            slots =
                IntStream.range(0, PROBED_SLOT_COUNT)
                    .mapToObj(i -> i * SlotTags.SLOT_COUNT / PROBED_SLOT_COUNT)
                    .toList();
          }
          return readAcrossShards(valueKey, slots);
        });
  }

  /** Returns whether there is only one server, or the transport knows the cluster's layout. */
  CompletionStage<Boolean> isTopologyKnown(byte[] key) {
    return knowsNodeOf(key)
        ? completedFuture(true)
        : readInfo(key, false)
            .thenApply(info -> !CLUSTER_MODE.matcher(info).find() || knowsNodeOf(key));
  }

  /** Relies on {@code nodeOf} returning the transport itself if the key's node is unknown. */
  private boolean knowsNodeOf(byte[] key) {
    return !(transport.nodeOf(key) instanceof RedisTransport);
  }

  private List<Integer> oneSlotPerPrimary() {
    Set<Object> nodes = new HashSet<>();
    List<Integer> slots = new ArrayList<>();
    for (int slot = 0; slot < SlotTags.SLOT_COUNT; slot++) {
      if (nodes.add(transport.nodeOf(SlotTags.hashTag(slot)))) {
        slots.add(slot);
      }
    }
    return slots;
  }

  private static List<Integer> parseFirstSlots(String nodes) {
    return FIRST_SLOT_OF_NODE
        .matcher(nodes)
        .results()
        .map(slot -> Integer.valueOf(slot.group(1)))
        .toList();
  }

  /**
   * Combines the generations of the shards that own these slots. A dummy key routes each request to
   * its shard. The key is named like a lease record, so that the ACL permits the request.
   */
  private CompletionStage<Generation> readAcrossShards(byte[] valueKey, List<Integer> slots) {
    Set<Long> ids = ConcurrentHashMap.newKeySet();
    List<CompletableFuture<?>> replies = new ArrayList<>();
    for (int slot : slots) {
      byte[] tag = SlotTags.hashTag(slot);
      byte[] lease = valueFormat.leaseKey(tag);
      byte[] prefix = Arrays.copyOf(lease, lease.length - tag.length);
      replies.add(
          readInfo(StoreKey.of(prefix, valueKey).bytes(), false)
              .thenAccept(info -> ids.add(generationOf(info)))
              .toCompletableFuture());
    }
    return CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new))
        .thenApply(all ->
            ids.contains(0L)
                ? Generation.UNKNOWN
                : new Generation(ids.stream().mapToLong(id -> id).sum(), true));
  }

  private CompletionStage<String> readInfo(byte[] key, boolean withNodes) {
    return scripts.call(
        SCRIPT,
        "GENERATION",
        "the server",
        new byte[][] {key},
        withNodes ? new byte[][] {{'1'}} : new byte[0][],
        (reply, clock) -> new String(ReplyParser.onlyString(reply), US_ASCII));
  }

  private static long generationOf(String info) {
    String ids =
        SERVER_ID_FIELDS
            .matcher(info)
            .results()
            .map(id -> id.group())
            .collect(Collectors.joining());
    return ids.isEmpty()
        ? 0
        : Long.parseUnsignedLong(ScriptText.sha1(ids.getBytes(US_ASCII)), 0, 16, 16);
  }
}
