/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.mutation;

import static dev.paddock.simulation.mutation.Mutation.ENGINE;
import static dev.paddock.simulation.mutation.Mutation.REDIS;

import dev.paddock.simulation.plan.WorldType;
import java.util.List;

/**
 * Deliberate bugs in adopted caches: in write order, lease revocation, lease takeover, early
 * refresh, stale values, and reads after a write.
 */
final class ClaimMutations {
  private static final String UNCONFIRMED_WRITES_FILE =
      ENGINE + "cache/adopt/engine/UnconfirmedWrites.java";
  private static final String ORDERED_WRITES_FILE =
      ENGINE + "cache/adopt/engine/DefaultWriteSequencer.java";
  private static final String REVOCATIONS_FILE = ENGINE + "cache/adopt/engine/LoadRevoker.java";

  private ClaimMutations() {}

  private static Mutation of(String name, String what, String file, String... fromAndTo) {
    return Mutation.of(name, what, file, WorldType.CLAIMS, fromAndTo);
  }

  static List<Mutation> all() {
    return List.of(
        of(
            "takeover-of-any-lease",
            "a waiter takes over a lease other than the one that is overdue",
            REDIS + "get_or_acquire.lua",
            "sub(client_note, 18) == record.epoch .. zero_pad(holder_seq, 10)",
            "#client_note > 17"),
        of(
            "refresh-restores-deleted-value",
            "an early refresh stores although another client has deleted the value",
            REDIS + "adopted_fill.lua",
            "elseif should_still_exist(record) then",
            "elseif false then"),
        of(
            "refresh-ignores-ttl",
            "an early refresh is granted although another process has just refreshed",
            REDIS + "get_or_acquire.lua",
            " and ttl_left <= max_ttl",
            ""),
        of(
            "stale-value-is-a-hit",
            "a caller that has found a stale value gets it back instead of the lease",
            REDIS + "get_or_acquire.lua",
            "identity = is_stale and seen or digest",
            "identity = digest"),
        of(
            "stale-value-in-transaction",
            "a transaction gets a stale value instead of waiting",
            ENGINE + "cache/adopt/miss/ClaimLoop.java",
            "claimant.mayWrite() || (!blocking && claimant.holdsDbConnection())",
            "false"),
        of(
            "stale-value-after-expiry",
            "a slow load that fails is answered with a value that has expired meanwhile",
            ENGINE + "cache/adopt/engine/DefaultProtector.java",
            "if (nanosLeft < 0) {",
            "if (false) {"),
        of(
            "reload-undoes-delete",
            "the reload of a stale value stores although another client has deleted it",
            REDIS + "get_or_acquire.lua",
            " or is_stale or reason",
            " or reason"),
        of(
            "outage-load-outlives-write",
            "callers share a load without Redis that began before their own process's write",
            REVOCATIONS_FILE,
            "valueAndSignalKeys(changed)\n"
                + "          .forEach(key -> flights.localOnlyFlightKeys().remove(unconfirmedWrites.toStoreKey(key)));",
            ""),
        of(
            "replay-ignores-later-put",
            "an eviction or its replay deletes although a put has begun since",
            UNCONFIRMED_WRITES_FILE,
            "if (latest == null) {",
            "if (latest == null && write.isPut) {",
            "(latest.isPut || write.isPut || !busy.isDone())",
            "(latest != null && (write.isPut || !busy.isDone()))"),
        of(
            "replay-deletes-stored-put",
            "the replay of a put deletes its value although Redis has stored it",
            REDIS + "adopted_delete.lua",
            "redis.sha1hex(stored) == put_digest",
            "false"),
        of(
            "sweep-ignores-spared",
            "a clear deletes keys that its process has written since",
            UNCONFIRMED_WRITES_FILE,
            " && !clear.exemptKeys.containsKey(key)",
            ""),
        of(
            "short-put-revokes-nothing",
            "a load stores its result after a later put has expired",
            ORDERED_WRITES_FILE,
            "return shortLived || ",
            "return "),
        of(
            "put-overtakes-delete",
            "a caller's put does not wait for a delete in progress",
            ORDERED_WRITES_FILE,
            "unconfirmedWrites.whenRunningCommandsEnd(write.key)",
            "COMPLETED_FUTURE"),
        of(
            "clear-misses-earlier-put",
            "a background put lands after a later clear has passed its key",
            ORDERED_WRITES_FILE,
            "new LinkedHashSet<>(unconfirmedWrites.keysWithUnconfirmedPuts(clear))",
            "new LinkedHashSet<>()"),
        of(
            "delete-before-revoke",
            "an eviction deletes the value first and the lease afterwards",
            ORDERED_WRITES_FILE,
            "revoked = loadRevoker.revoke(change);",
            "revoked = change.value() == null ? COMPLETED_FUTURE : loadRevoker.revoke(change);",
            "write.deleter.delete(write.key.bytes(), write.keptDigest)",
            "write.deleter.delete(write.key.bytes(), write.keptDigest).thenCompose(deleted -> loadRevoker.revoke(new Change(write.key, null, write.deleter, own)))"),
        of(
            "own-eviction-spares-any",
            "a load's own eviction leaves the lease of another load",
            REDIS + "adopted_revoke.lua",
            " and sub(record_text, EPOCH.first, EPOCH.last) == epoch",
            ""),
        of(
            "own-eviction-spares-borrower",
            "a load's own eviction lets a load that borrowed its lease fill",
            REDIS + "adopted_fill.lua",
            " or (is_exclusive(record) and not is_holder)",
            ""),
        of(
            "read-before-repair",
            "a process reads a key whose clear is unconfirmed",
            ORDERED_WRITES_FILE,
            "KeyWrite repair = unconfirmedWrites.registerEvictionIfCleared(key);",
            "KeyWrite repair = null;"),
        of(
            "slow-put-revives-evicted",
            "a reader that outwaits a put trusts the value that was evicted before it",
            UNCONFIRMED_WRITES_FILE,
            "write.readPolicy != ReadPolicy.MISS_UNLESS_CONFIRMED",
            "write.isPut && !write.failed"),
        of(
            "repeat-keeps-first-time",
            "a key's next eviction does not postpone its waiting repeat",
            ENGINE + "cache/adopt/engine/RepeatedEvictions.java",
            "      remove(range);",
            "if (waiting.containsKey(range)) { return; }"),
        of(
            "bulk-read-misses-its-grants",
            "a bulk read keeps waiting although its keys have been granted",
            ENGINE + "cache/load/bulk/GrantBatcher.java",
            "onGranted.accept(() -> loaded.complete(Collections.emptyMap()));",
            ""),
        of(
            "commit-not-fenced",
            "a load that began before a commit stores its row afterwards",
            REVOCATIONS_FILE,
            "revoke(keys, null, deleter, own)",
            "CompletableFuture.completedFuture(true)"),
        of(
            "commit-evicts-first-key",
            "a commit repeats only the first eviction of a batch",
            ORDERED_WRITES_FILE,
            "writes.stream().map(write -> write.key)",
            "writes.stream().limit(1).map(write -> write.key)"));
  }
}
