/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation;

import dev.paddock.testkit.RedisRequest;
import dev.paddock.testkit.RequestFate;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/** Delays, drops and duplicates messages. They stay in order unless the plan reorders them. */
final class Network {
  private static final long USUAL_MICROS = 100;

  private final Clockwork clockwork;
  private final SplittableRandom random;
  private final boolean reordering;
  private final Map<Kind, Long> injected;
  private final Map<Kind, Double> rates = new EnumMap<>(Kind.class);
  private final long[][] requestOrder;
  private final long[][] replyOrder;
  private final long[][] linkDelay;
  private final int[][] cutTo;
  private final int[][] cutFrom;
  private final int[] down;
  private long stalledUntil;
  private boolean calm;
  private boolean hintless;
  private int absent = -1;
  private RequestFate absentFate = RequestFate.NOT_SENT;

  Network(
      Clockwork clockwork,
      SplittableRandom random,
      Plan plan,
      Map<Kind, Long> injected,
      int processes,
      int servers) {
    this.clockwork = clockwork;
    this.random = random;
    this.reordering = plan.has(Kind.REORDER);
    this.injected = injected;
    requestOrder = new long[processes][servers];
    replyOrder = new long[processes][servers];
    linkDelay = new long[processes][servers];
    cutTo = new int[processes][servers];
    cutFrom = new int[processes][servers];
    down = new int[servers];
    for (Kind kind :
        new Kind[] {Kind.SLOW, Kind.LOST_REQUEST, Kind.LOST_REPLY, Kind.BROKEN, Kind.DUPLICATE}) {
      // Most duplicates are harmless, so inject more of them to find those that are not.
      rates.put(kind, plan.rate(kind) * (kind == Kind.DUPLICATE ? 3 : 1));
    }
  }

  void cut(int process, int server, boolean to, boolean from, int by) {
    cutTo[process][server] += to ? by : 0;
    cutFrom[process][server] += from ? by : 0;
  }

  void delay(int process, int server, long nanos) {
    linkDelay[process][server] = nanos;
  }

  /** Holds back all requests for the given time. */
  void stall(long nanos) {
    stalledUntil = Math.max(stalledUntil, clockwork.now() + nanos);
  }

  void down(int server, int by) {
    down[server] += by;
  }

  /** Runs a check while one server refuses all requests, or loses them if it is silent. */
  void withoutServer(int server, boolean silent, Runnable check) {
    absent = server;
    absentFate = silent ? RequestFate.LOST_REQUEST : RequestFate.NOT_SENT;
    check.run();
    absent = -1;
  }

  /** Drops all further pub/sub messages. Requests and replies are unaffected. */
  void dropHints() {
    hintless = true;
  }

  /** Returns the time by which all ordered messages that are in transit will have arrived. */
  long quietNanos() {
    long last = 0;
    for (int process = 0; process < requestOrder.length; process++) {
      for (int server = 0; server < requestOrder[process].length; server++) {
        last = Math.max(last, requestOrder[process][server]);
        last = Math.max(last, replyOrder[process][server]);
      }
    }
    return last;
  }

  /** Sets whether random network faults are switched off. */
  void calm(boolean well) {
    calm = well;
  }

  private boolean strikes(Kind kind) {
    Double rate = rates.get(kind);
    if (rate == null || rate == 0 || random.nextDouble() >= rate) {
      return false;
    }
    injected.merge(kind, 1L, Long::sum);
    return true;
  }

  private long delayNanos() {
    if (!calm && strikes(Kind.SLOW)) {
      // A heavy tail: half a millisecond to two seconds.
      return (long) (500_000 * Math.pow(4_000, random.nextDouble()));
    }
    return 1_000 * random.nextLong(USUAL_MICROS, 5 * USUAL_MICROS);
  }

  private long inOrder(long[][] order, int process, int server, long delay) {
    if (reordering && !calm) {
      return delay;
    }
    long at = Math.max(clockwork.now() + delay, order[process][server] + 1);
    order[process][server] = at;
    return at - clockwork.now();
  }

  /**
   * Decides how one message is delivered.
   *
   * @param isRepeatable whether a duplicate may arrive even after the sender has its reply
   */
  RequestFate fate(int process, int server, RedisRequest request, BooleanSupplier isRepeatable) {
    boolean message = request.name().equals("MESSAGE");
    long there = delayNanos() + (calm ? 0 : linkDelay[process][server]);
    there += Math.max(0, stalledUntil - clockwork.now());
    long back = delayNanos();
    RequestFate fate = RequestFate.DELIVERED;
    if (message && hintless) {
      fate = RequestFate.LOST_REQUEST;
    } else if (server == absent) {
      fate = absentFate;
    } else if (down[server] > 0) {
      fate = random.nextBoolean() ? RequestFate.NOT_SENT : RequestFate.BROKEN_BEFORE;
    } else if (message ? cutFrom[process][server] > 0 : cutTo[process][server] > 0) {
      fate = RequestFate.LOST_REQUEST;
    } else if (cutFrom[process][server] > 0) {
      fate = RequestFate.LOST_REPLY;
    } else if (!calm) {
      if (strikes(Kind.LOST_REQUEST)) {
        fate = RequestFate.LOST_REQUEST;
      } else if (strikes(Kind.LOST_REPLY)) {
        fate = RequestFate.LOST_REPLY;
      } else if (strikes(Kind.BROKEN)) {
        fate =
            switch (random.nextInt(3)) {
              case 0 -> RequestFate.NOT_SENT;
              case 1 -> RequestFate.BROKEN_BEFORE;
              default -> RequestFate.BROKEN_AFTER;
            };
      }
    }
    if (fate.executed()) {
      there = inOrder(message ? replyOrder : requestOrder, process, server, there);
    }
    if (fate.answer() == RequestFate.Answer.REPLY) {
      back = inOrder(replyOrder, process, server, there + back) - there;
    }
    if (!calm && fate.executed() && strikes(Kind.DUPLICATE)) {
      boolean repeatable = isRepeatable.getAsBoolean();
      long after = repeatable ? random.nextLong(300_000_000) : back / 2;
      // Never duplicate an EVALSHA that gets NOSCRIPT. The sender falls back to EVAL, so the
      // duplicate could run although its sender was told that it had not.
      boolean refused = request.name().equals("EVALSHA") && request.script() == null;
      if (!refused && (repeatable || fate.answer() == RequestFate.Answer.REPLY)) {
        fate = fate.repeated(Duration.ofNanos(after));
      }
    }
    return fate.delayed(Duration.ofNanos(there), Duration.ofNanos(Math.max(0, back)));
  }
}
