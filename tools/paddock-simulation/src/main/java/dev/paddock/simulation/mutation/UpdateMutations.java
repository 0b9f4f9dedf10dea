/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.mutation;

import static dev.paddock.simulation.mutation.Mutation.ENGINE;

import dev.paddock.simulation.plan.WorldType;
import java.util.List;

/** Deliberate bugs in how read-write transactions load. */
final class UpdateMutations {
  private static final String CLAIM_CALL_FILE = ENGINE + "cache/load/call/ClaimCall.java";
  private static final String RECEIPTS_FILE = ENGINE + "cache/load/ReceiptPolicy.java";
  private static final String UNCOMMITTED_LOAD_FILE =
      ENGINE + "cache/adopt/miss/UncommittedLoad.java";

  private UpdateMutations() {}

  private static Mutation of(String name, String what, String file, String... fromAndTo) {
    return Mutation.of(name, what, file, WorldType.UPDATES, fromAndTo);
  }

  static List<Mutation> all() {
    return List.of(
        of(
            "transaction-waits",
            "a read-write transaction shares a load",
            CLAIM_CALL_FILE,
            "claimant().mayWrite()",
            "false"),
        of(
            "transactions-never-share",
            "a herd of read-only transactions loads a key once each",
            CLAIM_CALL_FILE,
            "claimant().mayWrite()",
            "claimant().holdsDbConnection()"),
        of(
            "own-load-is-shared",
            "waiters get the value of a read-write transaction",
            RECEIPTS_FILE,
            "return load.flight.mode == FlightMode.UNSHARED",
            "return false"),
        of(
            "own-load-borrows",
            "a transaction's value does not replace an older load's",
            ENGINE + "cache/load/LeaseRequests.java",
            "flightMode == FlightMode.UNSHARED",
            "false"),
        of(
            "no-second-eviction",
            "the old row stays if it keeps an evicting transaction's value out",
            UNCOMMITTED_LOAD_FILE,
            "completedFuture(keptOut && evictedByTransaction)",
            "completedFuture(false)"),
        of(
            "no-eviction-after-delete",
            "the old row stays if it keeps a deleting transaction's value out",
            UNCOMMITTED_LOAD_FILE,
            "stored -> !Arrays.equals(stored, bytes)",
            "stored -> false"),
        of(
            "superseded-fill-ignored",
            "a transaction evicts again only if its fill is refused",
            UNCOMMITTED_LOAD_FILE,
            " || fill == Fill.SUPERSEDED",
            ""),
        of(
            "rollback-keeps-value",
            "an evicting transaction's row stays cached after its rollback",
            UNCOMMITTED_LOAD_FILE,
            "own == ANY_VALUE",
            "false"),
        of(
            "rollback-keeps-last-value",
            "a rolled-back row stays cached if its transaction has not evicted the key",
            UNCOMMITTED_LOAD_FILE,
            "checksum(stored) == own",
            "false"),
        of(
            "every-transaction-evicts",
            "transactions keep evicting each other's values",
            UNCOMMITTED_LOAD_FILE,
            " && grant.followsUnseenDelete()",
            ""));
  }
}
