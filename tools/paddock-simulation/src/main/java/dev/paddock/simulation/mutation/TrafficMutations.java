/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.mutation;

import static dev.paddock.simulation.mutation.Mutation.ENGINE;

import dev.paddock.simulation.plan.WorldType;
import java.util.List;

/** Deliberate bugs in when callers wait for a load, share its outcome or run their own. */
final class TrafficMutations {
  private static final String WAIT_POLICY_FILE = ENGINE + "cache/load/waiting/WaitPolicy.java";
  private static final String RECENT_UNSTORED_FILE =
      ENGINE + "cache/load/waiting/RecentUnstoredLoads.java";

  private TrafficMutations() {}

  private static Mutation of(String name, String what, String file, String... fromAndTo) {
    return Mutation.of(name, what, file, WorldType.TRAFFIC, fromAndTo);
  }

  static List<Mutation> all() {
    return List.of(
        of(
            "failure-shared",
            "waiters get the exception of another caller",
            ENGINE + "cache/load/LoadCompletion.java",
            "(table.waitPolicy.acceptsFailures(call)\n"
                + "              && table.waitPolicy.acceptsFailures(loadingCall))",
            "true"),
        of(
            "method-runs-twice",
            "a caller whose method has failed claims the key again",
            ENGINE + "cache/adopt/miss/ClaimLoop.java",
            "? loaded",
            "? getAsync(loader, callerLeft)"),
        of(
            "hedges-do-not-double",
            "hedged loads follow each other at a fixed interval",
            WAIT_POLICY_FILE,
            "(millis << load.hedges()) + later",
            "millis + later"),
        of(
            "failures-run-in-turn",
            "waiters retry one at a time, however many loads fail",
            WAIT_POLICY_FILE,
            "|| again\n                || (isAdaptive() && state == KeyStatus.BYPASSED)",
            ""),
        of(
            "first-failure-frees-all",
            "all waiters load after a single failure",
            WAIT_POLICY_FILE,
            "alone ? WaiterAction.LOAD_ALONE : WaiterAction.RETRY",
            "WaiterAction.LOAD_ALONE"),
        of(
            "release-hides-ending",
            "other processes do not learn how a load has ended",
            ENGINE + "cache/load/fill/FillWriter.java",
            "ending.counterIncrement",
            "0"),
        of(
            "commits-wait-in-turn",
            "a transaction that holds puts waits for another's commit",
            ENGINE + "cache/load/Hedging.java",
            "call.claimant().hasDeferredPuts()",
            "false"),
        of(
            "idle-flight-stays",
            "a flight whose callers have left stays until the lease expires",
            ENGINE + "cache/load/Flight.java",
            "lastReadMissed() || !cache.config().refreshOnCaller()",
            "false"),
        of(
            "no-bypass",
            "new callers wait although the key's loads are vetoed",
            RECENT_UNSTORED_FILE,
            "? KeyStatus.BYPASSED : KeyStatus.NORMAL",
            "? KeyStatus.NORMAL : KeyStatus.NORMAL"),
        of(
            "bypass-never-ends",
            "a bypass lasts until a value is stored",
            RECENT_UNSTORED_FILE,
            "key.bypassed && key.bypassUntilNanos - now > 0",
            "key.bypassed"),
        of(
            "bypass-not-stored",
            "the value of a load beside the lease holder's is not stored",
            ENGINE + "cache/load/AcquireStage.java",
            "context.lease().set(requests.borrowLease(held));",
            ""),
        of(
            "overload-unnoticed",
            "an overloaded source gets every caller's load",
            RECENT_UNSTORED_FILE,
            "MIN_TIMEOUTS_FOR_OVERLOAD = 5;",
            "MIN_TIMEOUTS_FOR_OVERLOAD = 5_000;"),
        of(
            "overload-too-soon",
            "two timeouts are enough to pass a failure on",
            RECENT_UNSTORED_FILE,
            "MIN_TIMEOUTS_FOR_OVERLOAD = 5;",
            "MIN_TIMEOUTS_FOR_OVERLOAD = 2;"),
        of(
            "overload-any-arguments",
            "a timeout is passed on to callers with other arguments",
            ENGINE + "cache/adopt/Claim.java",
            "Arrays.deepEquals(caller.arguments().toArray(), arguments.toArray())",
            "true"),
        of(
            "overload-ignores-connection",
            "a caller that has a connection gets the timeout of one that had none",
            RECENT_UNSTORED_FILE,
            "!caller.holdsDbConnection()",
            "true"),
        of(
            "overload-shares-object",
            "waiters get the exception object of the load that timed out",
            ENGINE + "cache/load/waiting/BlankFailure.java",
            "return plan.factory.create();",
            "plan.factory.create(); return original;"),
        of(
            "overload-shares-refusal",
            "a security exception counts as a timeout if one has caused it",
            ENGINE + "cache/load/waiting/FailureClassifier.java",
            " && !denied",
            ""),
        of(
            "never-hedged",
            "an overdue load is not hedged",
            WAIT_POLICY_FILE,
            "if (load.phase() == Phase.QUEUED) {",
            "if (true) {"),
        of(
            "hedge-stays-in-process",
            "a load that began in an outage is hedged without asking Redis",
            ENGINE + "cache/load/call/AttemptFlags.java",
            "localOnly = localOnly && !storeRecovered.getAsBoolean();",
            "",
            "skipStore = localOnly;",
            ""));
  }
}
