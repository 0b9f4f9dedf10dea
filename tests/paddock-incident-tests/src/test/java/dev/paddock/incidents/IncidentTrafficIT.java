/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.paddock.testkit.internal.Aftermath;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Paddock must not add to a failing server's load, and its traffic must end after the fault.
 *
 * <p>To run some of the incidents, pass a regular expression such as {@code -Dincidents=ETCD.*} or
 * {@code "-Dincidents=JEDIS FROZEN"}. Each incident prints what it counted.
 */
@Tag("ci")
@ExtendWith(Aftermath.OfClass.class)
final class IncidentTrafficIT {
  /**
   * The number of commands that one operation may send during each {@link Fault}, and in total.
   * {@code JAVA} is a one-minute {@link VirtualIncident}, and the others are a four-second {@link
   * RealIncident}. The rows KEYS and SCAN add up the key listings of all operations. A dash marks a
   * fault that is not injected.
   *
   * <p>The budgets of real incidents allow for the shortest jittered delays: 16 retries in four
   * seconds, each with up to five single-key commands if Redis rejects them.
   */
  private static final String BUDGETS =
      """
                            FROZEN    DOWN      READ_ONLY FULL      DENIED    PASSWORD  SLOW      SLOW_KEYS
      JAVA      miss        5/5       5/5       10/10     10/10     5/5       -         5/5       -
      JAVA      put         120/130   170/170   160/160   10/10     170/170   -         70/70     -
      JAVA      eviction    120/120   170/170   160/160   5/5       170/170   -         70/70     -
      JAVA      clear       120/120   170/170   160/160   160/160   170/170   -         70/70     -
      JAVA      lock        35/35     5/5       5/5       5/5       5/5       -         30/30     -
      JAVA      redlock     260/280   670/700   30/50     30/50     670/700   -         230/250   -
      LETTUCE   miss        10/25     10/25     10/25     10/25     10/25     10/25     10/25     10/25
      LETTUCE   put         20/35     20/35     100/115   20/35     100/115   20/35     20/35     20/35
      LETTUCE   eviction    20/35     20/35     100/115   20/35     100/115   20/35     20/35     20/35
      LETTUCE   clear       20/35     20/35     50/65     20/35     50/65     20/35     20/35     20/35
      LETTUCE   lock        25/40     10/25     20/35     20/35     5/10      10/25     25/40     10/25
      LETTUCE   KEYS        2/2       2/2       2/2       2/2       2/2       2/2       2/2       2/2
      LETTUCE   SCAN        10/25     10/25     10/25     10/25     20/35     10/25     10/25     10/25
      LETTUCE   connections 10/25     80/95     10/25     10/25     10/25     80/95     10/25     10/25
      JEDIS     miss        10/25     10/25     10/25     10/25     10/25     10/25     10/25     -
      JEDIS     put         20/35     20/35     100/115   20/35     100/115   20/35     20/35     -
      JEDIS     eviction    20/35     20/35     100/115   20/35     100/115   20/35     20/35     -
      JEDIS     clear       20/35     20/35     50/65     20/35     50/65     20/35     20/35     -
      JEDIS     pattern     10/25     10/25     10/25     10/25     10/25     10/25     10/25     -
      JEDIS     KEYS        0/0       0/0       0/0       0/0       0/0       0/0       0/0       -
      JEDIS     SCAN        10/25     10/25     10/25     10/25     20/35     10/25     10/25     -
      JEDIS     connections 25/40     80/95     10/25     10/25     10/25     80/95     25/40     -
      OUTBOX    eviction    20/35     20/35     100/115   20/35     100/115   20/35     20/35     25/40
      OUTBOX    clear       20/35     20/35     50/65     20/35     50/65     20/35     20/35     30/45
      OUTBOX    KEYS        5/5       5/5       5/5       5/5       5/5       5/5       5/5       5/5
      OUTBOX    SCAN        10/25     10/25     10/25     10/25     20/35     10/25     10/25     10/25
      OUTBOX    connections 10/25     80/95     10/25     10/25     10/25     80/95     10/25     10/25
      ETCD      lock        25/40     10/25     -         20/35     -         50/70     30/50     -
      ETCD      connections 10/25     20/35     -         10/25     -         10/25     10/25     -
      ZOOKEEPER lock        35/50     10/25     -         -         5/10      -         35/70     -
      ZOOKEEPER connections 10/25     10/25     -         -         10/25     -         10/25     -
      """;

  /** The incidents mostly wait, so many can run at once. */
  private final ExecutorService threads = Executors.newFixedThreadPool(12);

  private record Incident(String setup, Fault fault) {
    Map<String, Traffic> run(List<String> rows) throws Exception {
      if (!setup.equals("JAVA")) {
        assumeTrue(!setup.equals("ETCD") || Server.Etcd.isInstalled(), "etcd is not installed");
        return RealIncident.run(RealIncident.Setup.valueOf(setup), fault, rows);
      }
      Map<String, Traffic> traffic = new HashMap<>();
      rows.forEach(operation -> traffic.put(operation, VirtualIncident.run(fault, operation)));
      return traffic;
    }

    @Override
    public String toString() {
      return setup + " " + fault;
    }
  }

  @AfterEach
  void stop() {
    threads.shutdown();
  }

  @TestFactory
  List<DynamicTest> traffic_duringAndAfterAFault_staysWithinItsBudgetAndEnds() {
    List<DynamicTest> tests = new ArrayList<>();
    budgets()
        .forEach((incident, budgets) -> {
          if (incident.toString().matches(System.getProperty("incidents", ".*"))) {
            var counted =
                threads.submit(() -> runAndPrint(incident, List.copyOf(budgets.keySet())));
            tests.add(dynamicTest(incident.toString(), () -> check(incident, counted, budgets)));
          }
        });
    return tests;
  }

  private static Map<String, Traffic> runAndPrint(Incident incident, List<String> rows)
      throws Exception {
    // A thread group tells this incident's threads from those of the others.
    FutureTask<Map<String, Traffic>> run = new FutureTask<>(() -> incident.run(rows));
    new Thread(new ThreadGroup(incident.toString()), run).start();
    Map<String, Traffic> traffic = run.get();
    System.out.println(incident + ": " + traffic);
    return traffic;
  }

  private static void check(
      Incident incident, Future<Map<String, Traffic>> counted, Map<String, Traffic> budgets)
      throws Throwable {
    Map<String, Traffic> traffic;
    try {
      traffic = counted.get();
    } catch (ExecutionException e) {
      // The pool and the incident's thread have each wrapped the failure.
      throw e.getCause().getCause();
    }
    assertThat(budgets.keySet())
        .filteredOn(row -> !traffic.get(row).isWithin(budgets.get(row)))
        .as("%s sent %s, and may send %s. Rows over budget", incident, traffic, budgets)
        .isEmpty();
  }

  private static Map<Incident, Map<String, Traffic>> budgets() {
    List<String[]> lines = BUDGETS.lines().map(line -> line.strip().split(" +", -1)).toList();
    String[] faults = lines.get(0);
    Map<Incident, Map<String, Traffic>> budgets = new LinkedHashMap<>();
    for (String[] line : lines.subList(1, lines.size())) {
      for (int i = 0; i < faults.length; i++) {
        if (!line[i + 2].equals("-")) {
          budgets
              .computeIfAbsent(
                  new Incident(line[0], Fault.valueOf(faults[i])), any -> new LinkedHashMap<>())
              .put(line[1], Traffic.parse(line[i + 2]));
        }
      }
    }
    return budgets;
  }
}
