/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.sun.net.httpserver.HttpServer;
import dev.paddock.internal.cache.load.waiting.FailureClassifier;
import feign.Feign;
import feign.Request;
import feign.RequestLine;
import feign.Retryer;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import okhttp3.OkHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.core5.http.ConnectionRequestTimeoutException;
import org.apache.hc.core5.http.io.support.ClassicRequestBuilder;
import org.apache.http.client.config.RequestConfig;
import org.apache.http.client.methods.HttpGet;
import org.apache.http.conn.ConnectionPoolTimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.http.client.HttpComponentsClientHttpRequestFactory;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.http.client.ReactorClientHttpRequestFactory;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.http.client.reactive.ReactorClientHttpConnector;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.netty.http.client.HttpClient;
import reactor.netty.resources.ConnectionProvider;

/** Tests which failures of real HTTP clients count as an overloaded source. */
@Tag("ci")
@Timeout(120)
final class HttpOverloadIT {
  private static HttpServer server;

  interface Prices {
    @RequestLine("GET")
    String get();
  }

  enum Client {
    REST_TEMPLATE,
    REST_CLIENT_ON_THE_JDK,
    REST_CLIENT_ON_NETTY,
    REST_CLIENT_ON_APACHE,
    WEB_CLIENT,
    FEIGN;

    @SuppressWarnings({"deprecation", "removal"}) // Applications still use these clients.
    String get(String url, Duration timeout) {
      return switch (this) {
        case REST_TEMPLATE -> {
          var requests = new SimpleClientHttpRequestFactory();
          requests.setReadTimeout(timeout);
          yield new RestTemplate(requests).getForObject(url, String.class);
        }
        case REST_CLIENT_ON_THE_JDK -> {
          var requests = new JdkClientHttpRequestFactory();
          requests.setReadTimeout(timeout);
          yield get(url, requests);
        }
        case REST_CLIENT_ON_NETTY -> get(url, new ReactorClientHttpRequestFactory(netty(timeout)));
        case REST_CLIENT_ON_APACHE -> {
          var requests =
              new HttpComponentsClientHttpRequestFactory(
                  HttpClients.custom().disableAutomaticRetries().build());
          requests.setReadTimeout(timeout);
          yield get(url, requests);
        }
        case WEB_CLIENT -> request(url, netty(timeout)).block();
        case FEIGN ->
            Feign.builder()
                .options(new Request.Options(timeout, timeout, false))
                .retryer(Retryer.NEVER_RETRY)
                .target(Prices.class, url)
                .get();
      };
    }

    private static String get(String url, ClientHttpRequestFactory requests) {
      return RestClient.builder()
          .requestFactory(requests)
          .build()
          .get()
          .uri(url)
          .retrieve()
          .body(String.class);
    }

    private static HttpClient netty(Duration timeout) {
      return HttpClient.newConnection().responseTimeout(timeout);
    }
  }

  private static Mono<String> request(String url, HttpClient netty) {
    return WebClient.builder()
        .clientConnector(new ReactorClientHttpConnector(netty))
        .build()
        .get()
        .uri(url)
        .retrieve()
        .bodyToMono(String.class);
  }

  @BeforeAll
  static void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/silent", exchange -> {});
    server.createContext(
        "/endless",
        exchange -> {
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().flush();
        });
    server.createContext(
        "/",
        exchange -> {
          String path = exchange.getRequestURI().getPath();
          if (path.endsWith("/retry")) {
            exchange.getResponseHeaders().add("Retry-After", "1");
          }
          exchange.getResponseHeaders().add("Connection", "close");
          exchange.sendResponseHeaders(Integer.parseInt(path.substring(1, 4)), -1);
          exchange.close();
        });
    server.start();
  }

  @AfterAll
  static void stop() {
    server.stop(0);
  }

  private static Throwable failure(Client client, String path, Duration timeout) {
    return catchThrowable(() -> client.get(url(path), timeout));
  }

  private static String url(String path) {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/" + path;
  }

  @Test
  void exhaustedPoolOfApacheHttpClient4_isAnOverload() throws IOException {
    try (var client =
        org.apache.http.impl.client.HttpClients.custom().setMaxConnPerRoute(1).build()) {
      var _ = client.execute(new HttpGet(url("endless")));
      HttpGet second = new HttpGet(url("endless"));
      second.setConfig(RequestConfig.custom().setConnectionRequestTimeout(50).build());

      assertThat(catchThrowable(() -> client.execute(second)))
          .isInstanceOf(ConnectionPoolTimeoutException.class)
          .matches(failure -> FailureClassifier.isOverload(failure, List.of()));
    }
  }

  @Test
  void exhaustedPoolOfApacheHttpClient5_isAnOverload() throws IOException {
    var pool = PoolingHttpClientConnectionManagerBuilder.create().setMaxConnPerRoute(1).build();
    try (var client = HttpClients.custom().setConnectionManager(pool).build()) {
      // Leave the response for the client to close. Closing it here would wait for its endless
      // body.
      var _ = client.executeOpen(null, ClassicRequestBuilder.get(url("endless")).build(), null);
      var requests = new HttpComponentsClientHttpRequestFactory(client);
      requests.setConnectionRequestTimeout(50);

      assertThat(catchThrowable(() -> Client.get(url("endless"), requests)))
          .hasCauseInstanceOf(ConnectionRequestTimeoutException.class)
          .matches(failure -> FailureClassifier.isOverload(failure, List.of()));
    }
  }

  @ParameterizedTest
  @CsvSource({"2, PoolAcquireTimeoutException", "3, PoolAcquirePendingLimitException"})
  void exhaustedPoolOfWebClient_isAnOverload(int calls, String type) {
    ConnectionProvider pool =
        ConnectionProvider.builder("prices")
            .maxConnections(1)
            .pendingAcquireMaxCount(1)
            .pendingAcquireTimeout(calls == 2 ? Duration.ofMillis(50) : Duration.ofMinutes(1))
            .build();
    HttpClient netty = HttpClient.create(pool);
    Flux<String> all = Flux.range(0, calls).flatMap(call -> request(url("silent"), netty));
    try {
      assertThat(catchThrowable(all::blockLast))
          .matches(failure -> failure.getCause().getClass().getSimpleName().equals(type))
          .matches(failure -> FailureClassifier.isOverload(failure, List.of()));
    } finally {
      pool.dispose();
    }
  }

  @ParameterizedTest
  @EnumSource
  void readTimeout_isAnOverload(Client client) {
    assertThat(failure(client, "silent", Duration.ofMillis(100)))
        .matches(failure -> FailureClassifier.isOverload(failure, List.of()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"silent", "endless"})
  void callTimeoutOfOkHttp_isAnOverload(String path) {
    assertThat(okHttpFailure(path, Duration.ofMillis(200)))
        .isExactlyInstanceOf(InterruptedIOException.class)
        .matches(failure -> FailureClassifier.isOverload(failure, List.of()));
  }

  @Test
  void okHttpInterruptedIoException_causedByAThreadInterrupt_isNotClassifiedAsOverload() {
    Thread.currentThread().interrupt();
    Throwable thrown = okHttpFailure("silent", Duration.ofMinutes(1));
    Thread.interrupted();

    assertThat(thrown)
        .isExactlyInstanceOf(InterruptedIOException.class)
        .matches(failure -> !FailureClassifier.isOverload(failure, List.of()));
  }

  private static Throwable okHttpFailure(String path, Duration callTimeout) {
    // With fast fallback, an interrupt would end the call with an InterruptedException.
    var client = new OkHttpClient.Builder().fastFallback(false).callTimeout(callTimeout).build();
    var request = new okhttp3.Request.Builder().url(url(path)).build();
    return catchThrowable(() -> {
      try (var response = client.newCall(request).execute()) {
        response.peekBody(1).close();
      }
    });
  }

  @ParameterizedTest
  @EnumSource
  void ofAllStatuses_only503And504AreAnOverload(Client client) {
    assertThat(List.of("403", "404", "429", "429/retry", "500", "502", "503", "503/retry", "504"))
        .filteredOn(path ->
            FailureClassifier.isOverload(failure(client, path, Duration.ofMinutes(1)), List.of()))
        .containsExactly("503", "503/retry", "504");
  }
}
