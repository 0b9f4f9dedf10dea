/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.paddock.cli.demo.LivePlan;
import dev.paddock.cli.process.Json;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the lab from the packaged jar. */
@Tag("ci")
final class LabIT {
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final String PLAN =
      Json.write(
          new LivePlan(
              "paddock-churn", "standalone", 2, 5, 2000, 1500, null, null, null, null, null));

  private final HttpClient client = HttpClient.newHttpClient();

  private HttpResponse<String> get(String uri) throws IOException, InterruptedException {
    return client.send(
        HttpRequest.newBuilder(URI.create(uri)).build(), HttpResponse.BodyHandlers.ofString());
  }

  private HttpResponse<String> post(String uri, String body)
      throws IOException, InterruptedException {
    return client.send(
        HttpRequest.newBuilder(URI.create(uri))
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void server_terminatedDuringARun_notifiesThePageAndLeavesNoProcess(@TempDir Path folder)
      throws Exception {
    List<String> command =
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-jar",
            Path.of(System.getProperty("basedir", "."), "target", "paddock.jar").toString(),
            "lab");
    Path out = folder.resolve("out");
    Process process =
        new ProcessBuilder(command)
            .redirectOutput(out.toFile())
            .redirectError(folder.resolve("err").toFile())
            .start();
    try {
      await().atMost(LIMIT).until(() -> Files.readString(out, UTF_8).contains("/\n"));
      String uri = Files.readString(out, UTF_8).strip().replace("The lab is at ", "");
      assertThat(get(uri).statusCode()).isEqualTo(200);
      Map<?, ?> run = Json.read(post(uri + "api/runs", PLAN).body(), Map.class);
      assertThat(run.get("id")).isEqualTo("1");
      // Wait for two workers and Redis to start.
      await().atMost(LIMIT).until(() -> process.descendants().count() >= 3);
      List<ProcessHandle> descendants = new ArrayList<>(process.descendants().toList());
      HttpResponse<InputStream> events =
          client.send(
              HttpRequest.newBuilder(URI.create(uri + "api/runs/1/events")).build(),
              HttpResponse.BodyHandlers.ofInputStream());

      process.destroy();

      await()
          .atMost(LIMIT)
          .untilAsserted(() -> {
            assertThat(process.isAlive()).isFalse();
            assertThat(descendants).noneMatch(ProcessHandle::isAlive);
          });
      assertThat(new String(events.body().readAllBytes(), UTF_8).strip())
          .endsWith("{\"t\":\"closed\"},{\"t\":\"end\"}]");
    } finally {
      process.destroyForcibly();
    }
  }
}
