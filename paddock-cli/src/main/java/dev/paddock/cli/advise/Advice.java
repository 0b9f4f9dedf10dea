/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.advise;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Computes estimates and recommended settings for a workload. Assumes that requests arrive
 * independently (a Poisson process), that every load takes the median time, and that no process
 * fails.
 */
final class Advice {
  /** Euler's constant. */
  private static final double GAMMA = 0.5772156649;

  /** Early refresh caps the load time in its formula at this fraction of the TTL. */
  private static final double DELTA_PART_MAX = 0.1;

  private static final double DELTA_MIN = 0.001;

  /** The largest acceptable fraction of expiries that early refresh fails to prevent. */
  private static final double NOTICED_MAX = 0.01;

  private static final double BETA_MAX = 10;

  /** Refreshing more than this fraction of the TTL before expiry causes too many extra loads. */
  private static final double GAP_PART_MAX = 0.25;

  /** An adopted cache treats a key as hot once one process has had this many hits on its value. */
  private static final double HOT_HITS = 8;

  /** One line of the report: a value and the formula behind it. */
  record Figure(String name, double value, String unit, String shown, String formula) {}

  private final Workload load;
  private final Mode mode;
  private final List<String> notes;

  Advice(Workload load) {
    this(load, Mode.NATIVE, List.of());
  }

  Advice(Workload load, Mode mode, List<String> notes) {
    this.mode = mode;
    this.load = load;
    this.notes = List.copyOf(notes);
  }

  Mode mode() {
    return mode;
  }

  Workload workload() {
    return load;
  }

  /** Returns the number of loads per expiry for unprotected cache-aside. */
  double loadsUnprotected() {
    return 1 + load.rate() * load.p50();
  }

  /** Returns the number of loads per expiry if each process runs one load at a time. */
  double loadsPerProcess() {
    double others = load.processes() - 1.0;
    return 1 + others * (1 - Math.exp(-load.rate() * load.p50() / load.processes()));
  }

  /** Returns the time between two expiries, in seconds. */
  double cycle() {
    return load.ttl() + 1 / load.rate() + load.p50();
  }

  /** Returns the number of callers that arrive during one load. */
  double waiters() {
    return load.rate() * load.p50();
  }

  double lease() {
    return Math.min(Math.max(2 * load.p99(), load.floor()), load.cap());
  }

  double staleWindow() {
    return lease() + load.p99() + 1 / load.rate();
  }

  /** Returns the load time that the early refresh formula uses (delta in the XFetch paper). */
  double delta() {
    return Math.max(DELTA_MIN, Math.min(load.p50(), load.ttl() * DELTA_PART_MAX));
  }

  /** Returns how many seconds before expiry an adopted cache may refresh a hot key. */
  private double window(double beta) {
    return Math.min(load.ttl() / 2, beta * Math.max(0.1, 3 * load.p50()));
  }

  /**
   * Returns the probability that no process considers the key hot when the refresh window opens.
   */
  private double cold(double beta) {
    double hits = load.rate() / load.processes() * (load.ttl() - window(beta));
    double term = Math.exp(-hits);
    double fewer = 0;
    for (int k = 1; k <= HOT_HITS; k++) {
      fewer += term;
      term *= hits / k;
    }
    return Math.pow(fewer, load.processes());
  }

  /** Returns how many requests trigger a refresh per expiry, before the lease deduplicates them. */
  double draws(double beta) {
    if (mode != Mode.NATIVE) {
      return 1 - noticed(beta);
    }
    // At most, every request that arrives during the first refresh triggers another.
    return Math.min(loadsUnprotected(), Math.exp(load.p50() / (delta() * beta)));
  }

  /** Returns the mean time from the first refresh to the expiry, in seconds. */
  double gap(double beta) {
    if (mode != Mode.NATIVE) {
      return mode == Mode.ADOPTED ? Math.max(0, window(beta) - 1 / load.rate()) : 0;
    }
    double scale = delta() * beta;
    double many = load.rate() * scale;
    // The XFetch paper's formula assumes many requests per load. Adding the exponential integral
    // makes it exact.
    return scale * (Math.log(many) + GAMMA + exponentialIntegral(many));
  }

  /** Returns the fraction of expiries for which no refresh starts in time. */
  double noticed(double beta) {
    if (mode != Mode.NATIVE) {
      double late = Math.exp(-load.rate() * Math.max(0, window(beta) - load.p50()));
      return mode == Mode.ADOPTED ? Math.max(cold(beta), late) : 1;
    }
    double many = load.rate() * delta() * beta;
    return Math.exp(-many * Math.exp(-load.p50() / (delta() * beta)));
  }

  /**
   * Returns the user's beta, or else the smallest beta from 1 to 10 that prevents enough expiries.
   */
  double beta() {
    if (load.beta() > 0) {
      return load.beta();
    }
    double beta = 1;
    while (noticed(beta) > NOTICED_MAX && beta < BETA_MAX) {
      beta += 0.5;
    }
    return beta;
  }

  boolean isEarlyRefreshWorthIt() {
    return noticed(beta()) <= NOTICED_MAX && gap(beta()) <= load.ttl() * GAP_PART_MAX;
  }

  /** Computes E1(x), using its power series up to 1 and its continued fraction above. */
  static double exponentialIntegral(double x) {
    if (x > 700) {
      return 0;
    }
    if (x <= 1) {
      double sum = -Math.log(x) - GAMMA;
      double term = 1;
      for (int k = 1; k <= 30; k++) {
        term *= -x / k;
        sum -= term / k;
      }
      return sum;
    }
    double fraction = 0;
    for (int k = 200; k >= 1; k--) {
      fraction = k / (1 + k / (x + fraction));
    }
    return Math.exp(-x) / (x + fraction);
  }

  List<Figure> expected() {
    double beta = beta();
    String b = Spans.number(beta);
    List<Figure> all = new ArrayList<>();
    add(
        all,
        "expiries per hour",
        3_600 / cycle(),
        "",
        "3600 s / (TTL + time to the next request + load)");
    add(
        all,
        "loads per expiry, unprotected",
        loadsUnprotected(),
        "",
        "1 + rate x load p50: every request during the first load starts another");
    add(
        all,
        "loads per expiry, one at a time in each process",
        loadsPerProcess(),
        "",
        "1 + (processes - 1) x (1 - e^(-rate x load / processes)): each process that"
            + " gets a request");
    add(all, "loads per expiry, Paddock", 1, "", "one fill lease for each key in the fleet");
    add(
        all,
        "wait, unprotected",
        load.p50(),
        "s",
        "each caller waits for its own load; longer if the source slows down under them");
    add(
        all,
        "callers that wait per expiry, Paddock without stale values",
        waiters(),
        "",
        "rate x load p50: the requests that arrive during the load");
    add(
        all,
        "their mean wait",
        load.p50() / 2,
        "s",
        "load p50 / 2: arrivals are spread evenly over the load");
    if (mode == Mode.ADOPTED) {
      add(
          all,
          "refresh before the expiry, early-refresh = " + b,
          gap(beta),
          "s",
          "W - 1 / rate; W: beta x 3 loads, at least beta x 100 ms and at most half the TTL");
      add(
          all,
          "expiries that callers still see, early-refresh = " + b,
          100 * noticed(beta),
          "%",
          "e^(-rate (W - load)), or the chance that no process has had 8 hits if that is larger");
    }
    if (mode != Mode.NATIVE) {
      return all;
    }
    add(
        all,
        "wait, Paddock with stale values or early refresh",
        0,
        "s",
        "the load runs in the background");
    add(
        all,
        "refreshes triggered per expiry, beta = " + b,
        draws(beta),
        "",
        "e^(load / (D beta)), XFetch (VLDB 2015); the fill lease reduces them to one load");
    add(
        all,
        "refresh before the expiry, beta = " + b,
        gap(beta),
        "s",
        "D beta (ln(rate D beta) + 0.577 + E1(rate D beta)), XFetch; D: load, at most a tenth of"
            + " the TTL");
    add(
        all,
        "expiries that callers still see, beta = " + b,
        100 * noticed(beta),
        "%",
        "e^(-rate D beta e^(-load / (D beta))): no refresh started in time");
    return all;
  }

  List<Figure> recommended() {
    List<Figure> all = new ArrayList<>();
    add(
        all,
        "lease",
        lease(),
        "s",
        "min(max(2 x load p99, floor), cap), which Paddock computes itself:"
            + " docs/reference/cache.md#adaptive-lease-duration");
    if (mode == Mode.NATIVE) {
      add(
          all,
          "serveStaleFor, at least",
          staleWindow(),
          "s",
          "lease + load p99 + 1 / rate: no caller waits, even if the loading process is killed");
    }
    if (mode != Mode.COORDINATED) {
      String name = setting("earlyRefresh", "early-refresh");
      if (isBeyondEarlyRefresh()) {
        all.add(
            new Figure(
                name,
                0,
                "",
                "off",
                "with any beta up to 10, callers see more than 1 % of expiries"));
      } else {
        add(all, name, beta(), "", betaReason());
      }
    }
    return all;
  }

  private String setting(String option, String property) {
    return mode == Mode.NATIVE ? option : property;
  }

  private boolean isBeyondEarlyRefresh() {
    return mode == Mode.COORDINATED || (load.beta() == 0 && noticed(beta()) > NOTICED_MAX);
  }

  private String betaReason() {
    if (load.beta() > 0) {
      return "as given";
    }
    return beta() == 1
        ? setting("the XFetch paper's optimum; ", "") + "callers see less than 1 % of expiries"
        : "the smallest value, in steps of 0.5, at which callers see at most 1 % of expiries";
  }

  List<String> remarks() {
    List<String> all = new ArrayList<>(notes);
    if (mode == Mode.ADOPTED && !isEarlyRefreshWorthIt()) {
      all.add(
          noticed(beta()) > NOTICED_MAX
              ? "With early-refresh, callers would still see "
                  + Spans.number(100 * noticed(beta()))
                  + " % of the expiries. Raise time-to-live, or try early-refresh-at=0.7."
              : "With early-refresh more than a quarter of the TTL is lost: raise time-to-live.");
    } else if (mode == Mode.NATIVE && !isEarlyRefreshWorthIt()) {
      all.add(
          noticed(beta()) > NOTICED_MAX
              ? "The key is read too rarely for early refresh: callers would still see "
                  + Spans.number(100 * noticed(beta()))
                  + " % of the expiries. Serve stale values where that is allowed."
              : "With early refresh more than a quarter of the TTL is lost: prefer serveStaleFor,"
                  + " or earlyRefreshAt(0.8).");
    }
    if (load.p99() > load.maxWait() && mode != Mode.NATIVE) {
      all.add(
          "At least 1 % of loads outlast the wait for them ("
              + Spans.text(load.maxWait())
              + "). Raise max-load-time, and max-wait if it is set, above "
              + Spans.text(load.p99())
              + ".");
    } else if (load.p99() > load.maxWait()) {
      all.add(
          (load.p50() > load.maxWait()
                  ? "At least half of the loads are"
                  : "At least 1 % of loads are")
              + " longer than maxWait ("
              + Spans.text(load.maxWait())
              + "): those waiters get the otherwise(...) fallback. Raise maxWait above "
              + Spans.text(load.p99())
              + ", or serve stale values.");
    }
    if (load.p50() >= load.ttl()) {
      all.add("A load takes as long as its value is fresh: raise the TTL.");
    }
    return all;
  }

  private static void add(
      List<Figure> all, String name, double value, String unit, String formula) {
    String shown =
        unit.equals("s") ? Spans.text(value) : (Spans.number(value) + " " + unit).strip();
    all.add(new Figure(name, value, unit, shown, formula));
  }

  /** Returns the JSON report. Times are in seconds, and the field names are public API. */
  Map<String, Object> json() {
    Map<String, Object> given = new LinkedHashMap<>();
    given.put("mode", mode.text());
    given.put("requestsPerSecond", load.rate());
    given.put("loadP50Seconds", load.p50());
    given.put("loadP99Seconds", load.p99());
    given.put("ttlSeconds", load.ttl());
    given.put("processes", load.processes());
    given.put("maxWaitSeconds", load.maxWait());
    Map<String, Object> expected = new LinkedHashMap<>();
    expected.put("expiriesPerHour", 3_600 / cycle());
    expected.put("loadsPerExpiryUnprotected", loadsUnprotected());
    expected.put("loadsPerExpiryOneInEachProcess", loadsPerProcess());
    expected.put("loadsPerExpiryPaddock", 1);
    expected.put("waitSecondsUnprotected", load.p50());
    expected.put("waitersPerExpiryPaddock", waiters());
    expected.put("meanWaitSecondsPaddock", load.p50() / 2);
    expected.put("refreshesDrawnPerExpiry", draws(beta()));
    expected.put("refreshSecondsBeforeExpiry", gap(beta()));
    expected.put("expiriesMetPart", noticed(beta()));
    Map<String, Object> recommended = new LinkedHashMap<>();
    recommended.put("leaseSeconds", lease());
    recommended.put("serveStaleForSecondsMin", mode == Mode.NATIVE ? staleWindow() : 0);
    recommended.put("earlyRefreshBeta", isBeyondEarlyRefresh() ? 0 : beta());
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("given", given);
    all.put("expected", expected);
    all.put("recommended", recommended);
    all.put("remarks", remarks());
    return all;
  }
}
