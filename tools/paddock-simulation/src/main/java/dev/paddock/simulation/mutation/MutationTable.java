/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.mutation;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Runs the mutations, and reports which invariant caught each. */
public final class MutationTable {
  /** A mutation must be caught within this many runs, which always use the same seeds. */
  static final int MAX_RUNS = 10_000;

  private static final long FIRST_SEED = 1;

  private final Path home;
  private final PrintWriter out;
  private final boolean json;

  public MutationTable(Path home, PrintWriter out, boolean json) {
    this.home = home;
    this.out = out;
    this.json = json;
  }

  /** A mutation and the result of {@link MutantRun#run}, which is empty if it was not caught. */
  record Row(Mutation mutation, List<String> result) {}

  /** Runs the named mutation, or all if {@code only} is null, and returns the exit code. */
  public int run(@Nullable String only, int threads) throws Exception {
    if (!Files.isDirectory(home.resolve("paddock-core"))) {
      throw new IOException(home.toAbsolutePath() + " is not the repository; set --home");
    }
    List<Mutation> chosen =
        Mutation.all().stream()
            .filter(mutation -> only == null || mutation.name().equals(only))
            .toList();
    List<Row> rows = new ArrayList<>();
    if (!json) {
      out.printf(
          Locale.ROOT,
          "%-26s %-9s %7s %7s  %s%n",
          "mutation",
          "invariant",
          "worlds",
          "seed",
          "injected bug");
    }
    for (Mutation mutation : chosen) {
      Row row = new Row(mutation, runUntilCaught(mutation, threads));
      rows.add(row);
      if (!json) {
        out.printf(
            Locale.ROOT,
            "%-26s %-9s %7s %7s  %s%n",
            mutation.name(),
            row.result().isEmpty() ? "NONE" : row.result().get(0),
            row.result().isEmpty() ? MAX_RUNS : row.result().get(2),
            row.result().isEmpty() ? "" : row.result().get(1),
            mutation.description());
        out.flush();
      }
    }
    long missed = rows.stream().filter(row -> row.result().isEmpty()).count();
    if (json) {
      out.println(report(rows));
    } else {
      out.println(
          missed == 0
              ? rows.size() + " of " + rows.size() + " were caught."
              : missed + " of " + rows.size() + " were NOT caught within " + MAX_RUNS + " worlds.");
    }
    out.flush();
    return missed == 0 ? 0 : 1;
  }

  List<String> runUntilCaught(Mutation mutation, int threads) throws Exception {
    MutantLoader loader = MutantLoader.of(mutation, mutation.mutatedSource(home));
    Class<?> inside = loader.loadClass(MutantRun.class.getName());
    Object result =
        inside
            .getMethod("run", List.class, long.class, long.class, int.class)
            .invoke(
                null,
                mutation.worlds().stream().map(Enum::name).toList(),
                FIRST_SEED,
                (long) MAX_RUNS,
                threads);
    return ((List<?>) result).stream().map(String::valueOf).toList();
  }

  private static ObjectNode report(List<Row> rows) {
    ObjectNode report = JsonNodeFactory.instance.objectNode();
    ArrayNode mutations = report.putArray("mutations");
    for (Row row : rows) {
      boolean caught = !row.result().isEmpty();
      mutations
          .addObject()
          .put("mutation", row.mutation().name())
          .put("invariant", caught ? row.result().get(0) : null)
          .put("worlds", caught ? Long.parseLong(row.result().get(2)) : MAX_RUNS)
          .put("seed", caught ? Long.valueOf(row.result().get(1)) : null);
    }
    return report;
  }
}
