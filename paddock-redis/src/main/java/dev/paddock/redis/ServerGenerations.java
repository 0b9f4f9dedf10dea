/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.spi.Generation;
import dev.paddock.spi.StoreKey;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Derives a server's generation from its run id, which a restart changes, and its replication id,
 * which a promotion changes.
 */
final class ServerGenerations {
  private static final ScriptText SCRIPT = ScriptText.of(List.of(), "generation");
  private static final Pattern IDS = Pattern.compile("(?m)^(?:run_id|master_replid):(?!0+$)\\w+");
  private static final Pattern CLUSTER = Pattern.compile("(?m)^(?:redis|server)_mode:cluster");

  private final RedisTransport transport;
  private final ScriptCaller scripts;
  private final ValueForm form;

  ServerGenerations(RedisTransport transport, ScriptCaller scripts, ValueForm form) {
    this.transport = transport;
    this.scripts = scripts;
    this.form = form;
  }

  CompletionStage<Generation> read(StoreKey key, boolean allShards) {
    byte[] valueKey = form.valueKey(key);
    return info(valueKey)
        .thenCompose(
            info -> {
              if (!CLUSTER.matcher(info).find()) {
                return completedFuture(new Generation(id(info), true));
              }
              boolean nodesKnown = knowsNodeOf(valueKey);
              if (!allShards) {
                return completedFuture(new Generation(id(info), nodesKnown));
              }
              return nodesKnown ? ofCluster(valueKey) : completedFuture(Generation.UNKNOWN);
            });
  }

  /** Whether there is only one server, or the transport can tell those of the cluster apart. */
  CompletionStage<Boolean> knowsServers(byte[] key) {
    return knowsNodeOf(key)
        ? completedFuture(true)
        : info(key).thenApply(info -> !CLUSTER.matcher(info).find() || knowsNodeOf(key));
  }

  /** A transport that names itself as the node does not know the cluster's layout. */
  private boolean knowsNodeOf(byte[] key) {
    return !(transport.nodeOf(key) instanceof RedisTransport);
  }

  /** Reaches each primary with a key shaped like a lease record, which the ACL permits. */
  private CompletionStage<Generation> ofCluster(byte[] valueKey) {
    Set<Object> nodes = new HashSet<>();
    CompletionStage<Long> sum = completedFuture(0L);
    for (int slot = 0; slot < SlotTags.SLOTS; slot++) {
      byte[] tag = SlotTags.tag(slot);
      if (nodes.add(transport.nodeOf(tag))) {
        byte[] lease = form.leaseKey(tag);
        byte[] prefix = Arrays.copyOf(lease, lease.length - tag.length);
        sum =
            sum.thenCombine(
                info(StoreKey.of(prefix, valueKey).bytes()), (ids, info) -> ids + id(info));
      }
    }
    return sum.thenApply(id -> new Generation(id, true));
  }

  private CompletionStage<String> info(byte[] key) {
    return scripts.call(
        SCRIPT,
        "GENERATION",
        "the server",
        new byte[][] {key},
        new byte[0][],
        (reply, clock) -> {
          if (reply == null || reply.size() != 1) {
            throw new Replies.Undecodable("expected one string");
          }
          return new String(reply.get(0), US_ASCII);
        });
  }

  private static long id(String info) {
    String ids = IDS.matcher(info).results().map(id -> id.group()).collect(Collectors.joining());
    return ids.isEmpty()
        ? 0
        : Long.parseUnsignedLong(ScriptText.sha1(ids.getBytes(US_ASCII)), 0, 16, 16);
  }
}
