/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.catalog.CatalogApplication;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The catalog in a JVM of its own. Only the class path decides whether it has Paddock. */
final class CatalogProcess implements AutoCloseable {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final Pattern STARTED = Pattern.compile("Tomcat started on port (\\d+) ");
  private static final Pattern PADDOCK =
      Pattern.compile("paddock-(?!jpa-application)[^/]*(\\.jar|/target/[^/]+/?)$");

  private final Process process;
  private final Path log;
  private int port;

  CatalogProcess(boolean withPaddock, int redisPort, String databaseUrl, Path log)
      throws IOException {
    this.log = log;
    String classPath =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> withPaddock || !PADDOCK.matcher(entry.replace('\\', '/')).find())
            .collect(Collectors.joining(File.pathSeparator));
    process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx256m",
                "-cp",
                classPath,
                CatalogProcess.class.getName(),
                "--server.address=127.0.0.1",
                "--server.port=0",
                // A busy machine must not look like a Redis outage.
                "--paddock.connect-timeout=1m",
                "--paddock.command-timeout=1m",
                "--spring.data.redis.host=127.0.0.1",
                "--spring.data.redis.port=" + redisPort,
                "--spring.datasource.url=" + databaseUrl,
                "--spring.datasource.username=sa",
                "--spring.jpa.hibernate.ddl-auto=none")
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
  }

  /** Runs the application until the test's JVM ends. */
  public static void main(String[] args) throws IOException {
    CatalogApplication.main(args);
    System.in.transferTo(java.io.OutputStream.nullOutputStream());
    System.exit(0);
  }

  void awaitStart() throws IOException {
    await()
        .atMost(Duration.ofMinutes(5))
        .until(() -> !process.isAlive() || log().contains("Started Catalog"));
    Matcher started = STARTED.matcher(log());
    assertThat(started.find()).as("%s", log()).isTrue();
    port = Integer.parseInt(started.group(1));
  }

  String log() throws IOException {
    return new String(Files.readAllBytes(log), UTF_8);
  }

  /** Returns the status, content type and body. */
  CompletableFuture<String> send(String method, String tenant, String path) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .header("X-Tenant", tenant)
            .timeout(Duration.ofMinutes(2))
            .build();
    return HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString())
        .thenApply(reply ->
            reply.statusCode()
                + " "
                + reply.headers().allValues("Content-Type")
                + " "
                + reply.body());
  }

  String get(String tenant, String path) {
    return send("GET", tenant, path).join();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
