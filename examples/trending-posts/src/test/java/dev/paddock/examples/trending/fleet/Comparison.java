/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.trending.fleet;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The same load on the same application, cached in different ways. */
final class Comparison {
  private static final String PATH = "/boards/all";
  private static final int WARM_UPS = 300;

  private final Fleet fleet;
  private final int rate;
  private final int seconds;

  Comparison(Fleet fleet, int rate, int seconds) {
    this.fleet = fleet;
    this.rate = rate;
    this.seconds = seconds;
  }

  Minute run(Minute.Variant variant, List<String> names)
      throws IOException, InterruptedException, SQLException {
    try {
      List<Fleet.Instance> instances = fleet.start(names, variant.properties());
      warmUp(instances);
      fleet.execute("SELECT pg_stat_statements_reset()");
      return measure(variant, instances);
    } finally {
      fleet.endInstances();
    }
  }

  /** One request at a time, so that the compiler has seen the code before it counts. */
  private static void warmUp(List<Fleet.Instance> instances)
      throws IOException, InterruptedException {
    HttpClient client = HttpClient.newHttpClient();
    for (int i = 0; i < WARM_UPS; i++) {
      for (Fleet.Instance instance : instances) {
        HttpResponse<String> response =
            client.send(
                HttpRequest.newBuilder(instance.uri(PATH)).build(),
                HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
          throw new IOException(instance.name() + " answers " + response.body());
        }
      }
    }
  }

  private Minute measure(Minute.Variant variant, List<Fleet.Instance> instances)
      throws IOException, InterruptedException, SQLException {
    List<String> words =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-cp",
                System.getProperty("java.class.path"),
                Load.class.getName(),
                Integer.toString(rate),
                Integer.toString(seconds)));
    instances.forEach(instance -> words.add(instance.uri(PATH).toString()));
    Process load = new ProcessBuilder(words).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    Thread reaper = new Thread(load::destroyForcibly, "end-load");
    Runtime.getRuntime().addShutdownHook(reaper);
    try (BufferedReader output =
        new BufferedReader(new InputStreamReader(load.getInputStream(), UTF_8))) {
      CompletableFuture<List<Answer>> answers =
          CompletableFuture.supplyAsync(() -> output.lines().map(Answer::parse).toList());
      List<Long> aggregations = new ArrayList<>();
      long start = System.nanoTime();
      while (!answers.isDone()) {
        long next = start + TimeUnit.SECONDS.toNanos(aggregations.size() + 1L);
        TimeUnit.NANOSECONDS.sleep(next - System.nanoTime());
        aggregations.add(fleet.aggregations());
      }
      return new Minute(variant, answers.join(), aggregations);
    } finally {
      load.destroyForcibly();
      Runtime.getRuntime().removeShutdownHook(reaper);
    }
  }

  static String header() {
    return String.format(
        Locale.ROOT,
        "%-32s %12s %8s %8s %8s %7s",
        "",
        "queries",
        "p50 ms",
        "p99 ms",
        "max ms",
        "errors");
  }

  static String row(Minute minute) {
    return String.format(
        Locale.ROOT,
        "%-32s %12d %8d %8d %8d %7d",
        minute.variant().title(),
        minute.total(),
        minute.percentile(50),
        minute.percentile(99),
        minute.percentile(100),
        minute.errors());
  }
}
