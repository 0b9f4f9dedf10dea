/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.mutation;

import static dev.paddock.simulation.mutation.Mutation.ENGINE;

import dev.paddock.simulation.plan.WorldType;
import java.util.List;

/** Deliberate bugs in how transactions load, and in how keys load after another client's DEL. */
final class UpdateMutations {
  private static final String KEYS_IN_DOUBT_FILE = ENGINE + "load/KeysInDoubt.java";
  private static final String RECEIPTS_FILE = ENGINE + "load/ReceiptPolicy.java";
  private static final String UNCOMMITTED_LOAD_FILE = ENGINE + "miss/UncommittedLoad.java";

  private UpdateMutations() {}

  private static Mutation of(String name, String what, String file, String... fromAndTo) {
    return Mutation.of(name, what, file, WorldType.UPDATES, fromAndTo);
  }

  static List<Mutation> all() {
    return List.of(
        of(
            "doubt-never-begins",
            "an unseen delete puts no key in doubt",
            KEYS_IN_DOUBT_FILE,
            "confirmLoads == ConfirmLoads.AUTO",
            "false"),
        of(
            "doubt-never-ends",
            "a key stays in doubt after an hour",
            KEYS_IN_DOUBT_FILE,
            "HOURS.toNanos(1)",
            "DAYS.toNanos(1)"),
        of(
            "doubt-confirms-nothing",
            "a shared load of a key in doubt is not confirmed",
            RECEIPTS_FILE,
            "keysInDoubt.isInDoubt(load.flight.key())",
            "confirmLoads == ConfirmLoads.ALWAYS"),
        of(
            "transaction-waits",
            "a read-write transaction shares a load of a key in doubt",
            KEYS_IN_DOUBT_FILE,
            "caller.mayWrite() && isInDoubt(key)",
            "false"),
        of(
            "transactions-never-share",
            "a herd of read-write transactions loads any key once each",
            KEYS_IN_DOUBT_FILE,
            "caller.mayWrite() && isInDoubt(key)",
            "caller.mayWrite()"),
        of(
            "own-load-is-shared",
            "waiters get a transaction's value for a key in doubt",
            RECEIPTS_FILE,
            "load.flight.mode == FlightMode.IN_DOUBT",
            "false"),
        of(
            "own-load-borrows",
            "a transaction's value for a key in doubt does not replace an older load's",
            ENGINE + "load/AcquireStage.java",
            "hedging.tryScheduleTakeover(reply)",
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
            "grant.checkValueDiffers(bytes)",
            "completedFuture(false)"),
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
            "evictsAtRollback.set(evictedByTransaction || ",
            "evictsAtRollback.set("),
        of(
            "rollback-keeps-last-value",
            "a rolled-back row stays cached for a key in doubt",
            UNCOMMITTED_LOAD_FILE,
            " || grant.wasStoredUnderLease()",
            ""),
        of(
            "every-transaction-evicts",
            "transactions keep evicting each other's values for a key in doubt",
            UNCOMMITTED_LOAD_FILE,
            " && grant.followsUnseenDelete()",
            ""));
  }
}
