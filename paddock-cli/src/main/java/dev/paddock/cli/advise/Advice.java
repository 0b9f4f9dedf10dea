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
  private static final double EULER_GAMMA = 0.5772156649;

  /** The early refresh formula caps its load time (delta) at this fraction of the TTL. */
  private static final double MAX_DELTA_TTL_FRACTION = 0.1;

  private static final double MIN_DELTA_SECONDS = 0.001;

  /** The largest acceptable fraction of refreshes that start too late. */
  private static final double MAX_MISS_PROBABILITY = 0.01;

  private static final double BETA_MAX = 10;

  /** The largest fraction of the TTL that early refresh may cut off and still be worthwhile. */
  private static final double MAX_LEAD_TTL_FRACTION = 0.25;

  /** An adopted cache treats a key as hot once one process has had this many hits on its value. */
  private static final double HOT_KEY_MIN_HITS = 8;

  /** One line of the report: a value and the formula behind it. */
  record Estimate(String name, double value, String unit, String formatted, String formula) {}

  private final Workload workload;
  private final Mode mode;
  private final List<String> notes;

  Advice(Workload workload) {
    this(workload, Mode.NATIVE, List.of());
  }

  Advice(Workload workload, Mode mode, List<String> notes) {
    this.mode = mode;
    this.workload = workload;
    this.notes = List.copyOf(notes);
  }

  Mode mode() {
    return mode;
  }

  Workload workload() {
    return workload;
  }

  double loadsUnprotected() {
    return 1 + workload.rate() * workload.p50();
  }

  /** Returns the number of loads per expiry if each process runs one load at a time. */
  double loadsWithSingleFlight() {
    double others = workload.processes() - 1.0;
    return 1 + others * (1 - Math.exp(-workload.rate() * workload.p50() / workload.processes()));
  }

  double expiryIntervalSeconds() {
    return workload.ttl() + 1 / workload.rate() + workload.p50();
  }

  double waitersPerExpiry() {
    return workload.rate() * workload.p50();
  }

  double leaseSeconds() {
    return Math.min(Math.max(2 * workload.p99(), workload.leaseFloor()), workload.leaseCap());
  }

  double minServeStaleSeconds() {
    return leaseSeconds() + workload.p99() + 1 / workload.rate();
  }

  /** Returns the load time that the early refresh formula uses (delta in the XFetch paper). */
  double clampedLoadSeconds() {
    return Math.max(
        MIN_DELTA_SECONDS, Math.min(workload.p50(), workload.ttl() * MAX_DELTA_TTL_FRACTION));
  }

  /** Returns how many seconds before expiry an adopted cache may refresh a hot key. */
  private double refreshWindowSeconds(double beta) {
    return Math.min(workload.ttl() / 2, beta * Math.max(0.1, 3 * workload.p50()));
  }

  /**
   * Returns the probability that no process considers the key hot when the refresh window opens.
   */
  private double probabilityKeyIsNotHot(double beta) {
    double hits =
        workload.rate() / workload.processes() * (workload.ttl() - refreshWindowSeconds(beta));
    double term = Math.exp(-hits);
    double fewer = 0;
    for (int k = 1; k <= HOT_KEY_MIN_HITS; k++) {
      fewer += term;
      term *= hits / k;
    }
    return Math.pow(fewer, workload.processes());
  }

  /** Returns how many requests try to refresh the key per expiry. Only one of them loads. */
  double refreshTriggersPerExpiry(double beta) {
    if (mode != Mode.NATIVE) {
      return 1 - missProbability(beta);
    }
    // Cap the estimate: once the first refresh has ended, no request can trigger another.
    return Math.min(loadsUnprotected(), Math.exp(workload.p50() / (clampedLoadSeconds() * beta)));
  }

  /** Returns the mean time from the first refresh to the expiry, in seconds. */
  double refreshLeadSeconds(double beta) {
    if (mode != Mode.NATIVE) {
      return mode == Mode.ADOPTED
          ? Math.max(0, refreshWindowSeconds(beta) - 1 / workload.rate())
          : 0;
    }
    double scale = clampedLoadSeconds() * beta;
    double many = workload.rate() * scale;
    // The formula in the XFetch paper on early refresh is accurate only if many requests arrive
    // during a load. The exponential integral corrects it for low request rates.
    return scale * (Math.log(many) + EULER_GAMMA + exponentialIntegral(many));
  }

  /** Returns the fraction of expiries for which no refresh starts in time. */
  double missProbability(double beta) {
    if (mode != Mode.NATIVE) {
      double late =
          Math.exp(-workload.rate() * Math.max(0, refreshWindowSeconds(beta) - workload.p50()));
      return mode == Mode.ADOPTED ? Math.max(probabilityKeyIsNotHot(beta), late) : 1;
    }
    double many = workload.rate() * clampedLoadSeconds() * beta;
    return Math.exp(-many * Math.exp(-workload.p50() / (clampedLoadSeconds() * beta)));
  }

  /**
   * Returns the early refresh factor. Unless the user chose one, it is the smallest value from 1 to
   * 10, in steps of 0.5, that meets {@link #MAX_MISS_PROBABILITY}, or 10 if none does.
   */
  double beta() {
    if (workload.beta() > 0) {
      return workload.beta();
    }
    double beta = 1;
    while (missProbability(beta) > MAX_MISS_PROBABILITY && beta < BETA_MAX) {
      beta += 0.5;
    }
    return beta;
  }

  boolean isEarlyRefreshWorthIt() {
    return missProbability(beta()) <= MAX_MISS_PROBABILITY
        && refreshLeadSeconds(beta()) <= workload.ttl() * MAX_LEAD_TTL_FRACTION;
  }

  /** Computes E1(x), with a power series if x is at most 1, or else a continued fraction. */
  static double exponentialIntegral(double x) {
    if (x > 700) {
      return 0;
    }
    if (x <= 1) {
      double sum = -Math.log(x) - EULER_GAMMA;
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

  List<Estimate> estimates() {
    double beta = beta();
    String b = Seconds.formatNumber(beta);
    List<Estimate> all = new ArrayList<>();
    addEstimate(
        all,
        "expiries per hour",
        3_600 / expiryIntervalSeconds(),
        "",
        "3600 s / (TTL + time to the next request + load)");
    addEstimate(
        all,
        "loads per expiry, unprotected",
        loadsUnprotected(),
        "",
        "1 + rate x load p50: every request during the first load starts another");
    addEstimate(
        all,
        "loads per expiry, one at a time in each process",
        loadsWithSingleFlight(),
        "",
        "1 + (processes - 1) x (1 - e^(-rate x load / processes)): each process that"
            + " gets a request");
    addEstimate(
        all, "loads per expiry, Paddock", 1, "", "one fill lease for each key in the fleet");
    addEstimate(
        all,
        "wait, unprotected",
        workload.p50(),
        "s",
        "each caller waits for its own load; longer if the source slows down under them");
    addEstimate(
        all,
        "callers that wait per expiry, Paddock without stale values",
        waitersPerExpiry(),
        "",
        "rate x load p50: the requests that arrive during the load");
    addEstimate(
        all,
        "their mean wait",
        workload.p50() / 2,
        "s",
        "load p50 / 2: arrivals are spread evenly over the load");
    if (mode == Mode.ADOPTED) {
      addEstimate(
          all,
          "refresh before the expiry, early-refresh = " + b,
          refreshLeadSeconds(beta),
          "s",
          "W - 1 / rate; W: beta x 3 loads, at least beta x 100 ms and at most half the TTL");
      addEstimate(
          all,
          "refreshes that start too late, early-refresh = " + b,
          100 * missProbability(beta),
          "%",
          "e^(-rate (W - load)), or the chance that no process has had 8 hits if that is larger");
    }
    if (mode != Mode.NATIVE) {
      return all;
    }
    addEstimate(
        all,
        "wait, Paddock with stale values or early refresh",
        0,
        "s",
        "the load runs in the background");
    addEstimate(
        all,
        "refreshes triggered per expiry, beta = " + b,
        refreshTriggersPerExpiry(beta),
        "",
        "e^(load / (D beta)), XFetch (VLDB 2015); the fill lease reduces them to one load");
    addEstimate(
        all,
        "refresh before the expiry, beta = " + b,
        refreshLeadSeconds(beta),
        "s",
        "D beta (ln(rate D beta) + 0.577 + E1(rate D beta)), XFetch; D: load, at most a tenth of"
            + " the TTL");
    addEstimate(
        all,
        "refreshes that start too late, beta = " + b,
        100 * missProbability(beta),
        "%",
        "e^(-rate D beta e^(-load / (D beta))): no refresh started in time");
    return all;
  }

  List<Estimate> recommendations() {
    List<Estimate> all = new ArrayList<>();
    addEstimate(
        all,
        "lease",
        leaseSeconds(),
        "s",
        "min(max(2 x load p99, floor), cap), which Paddock computes itself:"
            + " docs/reference/cache.md#adaptive-lease-duration");
    if (mode == Mode.NATIVE) {
      addEstimate(
          all,
          "serveStaleFor, at least",
          minServeStaleSeconds(),
          "s",
          "lease + load p99 + 1 / rate: no caller waits, even if the loading process is killed");
    }
    if (mode != Mode.COORDINATED) {
      String name = settingName("earlyRefresh", "early-refresh");
      if (isEarlyRefreshIneffective()) {
        all.add(
            new Estimate(
                name,
                0,
                "",
                "off",
                "with any beta up to 10, more than 1 % of refreshes start too late"));
      } else {
        addEstimate(all, name, beta(), "", betaReason());
      }
    }
    return all;
  }

  private String settingName(String option, String property) {
    return mode == Mode.NATIVE ? option : property;
  }

  private boolean isEarlyRefreshIneffective() {
    return mode == Mode.COORDINATED
        || (workload.beta() == 0 && missProbability(beta()) > MAX_MISS_PROBABILITY);
  }

  private String betaReason() {
    if (workload.beta() > 0) {
      return "as given";
    }
    return beta() == 1
        ? settingName("the XFetch paper's optimum; ", "")
            + "less than 1 % of refreshes start too late"
        : "the smallest value, in steps of 0.5, at which at most 1 % of refreshes start too late";
  }

  List<String> remarks() {
    List<String> all = new ArrayList<>(notes);
    if (mode == Mode.ADOPTED && !isEarlyRefreshWorthIt()) {
      all.add(
          missProbability(beta()) > MAX_MISS_PROBABILITY
              ? "With early-refresh, "
                  + Seconds.formatNumber(100 * missProbability(beta()))
                  + " % of the refreshes would start too late. Raise time-to-live, or try"
                  + " early-refresh-at=0.7."
              : "With early-refresh more than a quarter of the TTL is lost: raise time-to-live.");
    } else if (mode == Mode.NATIVE && !isEarlyRefreshWorthIt()) {
      all.add(
          missProbability(beta()) > MAX_MISS_PROBABILITY
              ? "The key is read too rarely for early refresh: "
                  + Seconds.formatNumber(100 * missProbability(beta()))
                  + " % of the refreshes would start too late. Serve stale values where that is"
                  + " allowed."
              : "With early refresh more than a quarter of the TTL is lost: prefer serveStaleFor,"
                  + " or earlyRefreshAt(0.8).");
    }
    if (workload.p99() > workload.maxWait() && mode != Mode.NATIVE) {
      all.add(
          "At least 1 % of loads outlast the wait for them ("
              + Seconds.format(workload.maxWait())
              + "). Raise max-load-time, and max-wait if it is set, above "
              + Seconds.format(workload.p99())
              + ".");
    } else if (workload.p99() > workload.maxWait()) {
      all.add(
          (workload.p50() > workload.maxWait()
                  ? "At least half of the loads are"
                  : "At least 1 % of loads are")
              + " longer than maxWait ("
              + Seconds.format(workload.maxWait())
              + "): those waiters get the otherwise(...) fallback. Raise maxWait above "
              + Seconds.format(workload.p99())
              + ", or serve stale values.");
    }
    if (workload.p50() >= workload.ttl()) {
      all.add("A load takes as long as its value is fresh: raise the TTL.");
    }
    return all;
  }

  private static void addEstimate(
      List<Estimate> all, String name, double value, String unit, String formula) {
    String formatted =
        unit.equals("s")
            ? Seconds.format(value)
            : (Seconds.formatNumber(value) + " " + unit).strip();
    all.add(new Estimate(name, value, unit, formatted, formula));
  }

  /** Returns the JSON report. Times are in seconds, and the field names are public API. */
  Map<String, Object> json() {
    Map<String, Object> given = new LinkedHashMap<>();
    given.put("mode", mode.text());
    given.put("requestsPerSecond", workload.rate());
    given.put("loadP50Seconds", workload.p50());
    given.put("loadP99Seconds", workload.p99());
    given.put("ttlSeconds", workload.ttl());
    given.put("processes", workload.processes());
    given.put("maxWaitSeconds", workload.maxWait());
    Map<String, Object> expected = new LinkedHashMap<>();
    expected.put("expiriesPerHour", 3_600 / expiryIntervalSeconds());
    expected.put("loadsPerExpiryUnprotected", loadsUnprotected());
    expected.put("loadsPerExpiryOneInEachProcess", loadsWithSingleFlight());
    expected.put("loadsPerExpiryPaddock", 1);
    expected.put("waitSecondsUnprotected", workload.p50());
    expected.put("waitersPerExpiryPaddock", waitersPerExpiry());
    expected.put("meanWaitSecondsPaddock", workload.p50() / 2);
    expected.put("refreshesDrawnPerExpiry", refreshTriggersPerExpiry(beta()));
    expected.put("refreshSecondsBeforeExpiry", refreshLeadSeconds(beta()));
    expected.put("expiriesMetPart", missProbability(beta()));
    Map<String, Object> recommended = new LinkedHashMap<>();
    recommended.put("leaseSeconds", leaseSeconds());
    recommended.put("serveStaleForSecondsMin", mode == Mode.NATIVE ? minServeStaleSeconds() : 0);
    recommended.put("earlyRefreshBeta", isEarlyRefreshIneffective() ? 0 : beta());
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("given", given);
    all.put("expected", expected);
    all.put("recommended", recommended);
    all.put("remarks", remarks());
    return all;
  }
}
