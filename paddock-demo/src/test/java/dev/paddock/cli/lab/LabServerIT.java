/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.cli.demo.LivePlan;
import dev.paddock.cli.process.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the lab server's access control and its API. */
@Tag("ci")
final class LabServerIT {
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

  /** Sends a request over a raw socket, because the JDK's HTTP client restricts these headers. */
  private static String raw(LabServer server, String path, String... headers) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      String request =
          "GET "
              + path
              + " HTTP/1.1\r\n"
              + String.join("\r\n", headers)
              + "\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  @Test
  void token_missingOrWrong_isRefused() throws Exception {
    try (LabServer server = new LabServer(0);
        LabServer other = new LabServer(0)) {
      String base = "http://127.0.0.1:" + server.port();
      String token = URI.create(server.uri()).getPath();
      String foreign = URI.create(other.uri()).getPath();
      assertThat(token).hasSizeGreaterThan(20).isNotEqualTo(foreign);
      List<String> refused =
          List.of(
              "/",
              "/index.html",
              "/app.js",
              "/api/experiments",
              "/api/runs",
              foreign,
              foreign + "api/experiments",
              token.substring(0, token.length() - 1),
              token.substring(0, token.length() - 2) + "/",
              "/x" + token);
      for (String path : refused) {
        HttpResponse<String> response = get(base + path);
        assertThat(response.statusCode()).describedAs(path).isEqualTo(403);
        assertThat(response.body()).doesNotContain(token.replace("/", ""));
      }
      assertThat(post(base + "/api/runs", PLAN).statusCode()).isEqualTo(403);

      HttpResponse<String> page = get(server.uri());
      assertThat(page.statusCode()).isEqualTo(200);
      assertThat(page.body()).contains("<title>Paddock lab</title>");
      assertThat(get(server.uri() + "api/experiments").body()).contains("paddock-killed");
      for (String file : List.of("app.js", "app.css", "icon.svg", "third-party.txt")) {
        assertThat(get(server.uri() + file).statusCode()).describedAs(file).isEqualTo(200);
      }
      for (String path : List.of("nothing.js", "../LabServer.class", "api/runs/7/events")) {
        assertThat(get(server.uri() + path).statusCode()).describedAs(path).isNotEqualTo(200);
      }
    }
  }

  @Test
  void request_withAForeignHostOrOriginHeader_isRejected() throws Exception {
    try (LabServer server = new LabServer(0)) {
      String path = URI.create(server.uri()).getPath();
      String own = "127.0.0.1:" + server.port();
      assertThat(raw(server, path, "Host: " + own)).startsWith("HTTP/1.1 200");
      assertThat(raw(server, path, "Host: localhost:" + server.port())).startsWith("HTTP/1.1 200");
      for (String host : List.of("evil.example", "evil.example:" + server.port(), "127.0.0.1")) {
        assertThat(raw(server, path, "Host: " + host)).startsWith("HTTP/1.1 403");
      }
      assertThat(raw(server, path, "X: y")).doesNotStartWith("HTTP/1.1 200");
      assertThat(raw(server, path, "Host: " + own, "Origin: http://evil.example"))
          .startsWith("HTTP/1.1 403");
      assertThat(raw(server, path, "Host: " + own, "Origin: http://" + own))
          .startsWith("HTTP/1.1 200");
    }
  }

  @Test
  void responses_carryRestrictiveSecurityHeaders() throws Exception {
    try (LabServer server = new LabServer(0)) {
      for (String uri : List.of(server.uri(), "http://127.0.0.1:" + server.port() + "/")) {
        HttpResponse<String> response = get(uri);
        assertThat(response.headers().firstValue("Content-Security-Policy"))
            .hasValueSatisfying(policy ->
                assertThat(policy)
                    .contains("default-src 'none'", "script-src 'self'", "frame-ancestors 'none'")
                    .doesNotContain("unsafe"));
        assertThat(response.headers().firstValue("Referrer-Policy")).hasValue("no-referrer");
        assertThat(response.headers().firstValue("X-Content-Type-Options")).hasValue("nosniff");
        assertThat(response.headers().firstValue("Access-Control-Allow-Origin")).isEmpty();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{", "[]", "{\"experiment\":\"paddock-wait\"}"})
  void runRequest_malformedJson_isRejected(String plan) throws Exception {
    try (LabServer server = new LabServer(0)) {
      HttpResponse<String> response = post(server.uri() + "api/runs", plan);
      assertThat(response.statusCode()).isEqualTo(400);
      assertThat(response.body()).contains("error");
    }
  }

  @Test
  void runRequest_invalidOrTooLarge_isRejectedWithTheReason() throws Exception {
    try (LabServer server = new LabServer(0)) {
      String plan =
          Json.write(
              new LivePlan(
                  "paddock-wait", "standalone", 9, 5, 200, 150, null, null, null, null, null));
      HttpResponse<String> response = post(server.uri() + "api/runs", plan);
      assertThat(response.statusCode()).isEqualTo(400);
      assertThat(response.body()).contains("processes: must be from 2 to 8, is 9");
      assertThat(post(server.uri() + "api/runs", " ".repeat(5000)).statusCode()).isEqualTo(413);
    }
  }
}
