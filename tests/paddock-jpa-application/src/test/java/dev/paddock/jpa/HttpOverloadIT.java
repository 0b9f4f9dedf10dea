/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.sun.net.httpserver.HttpServer;
import dev.paddock.internal.load.Failures;
import feign.Feign;
import feign.Request;
import feign.RequestLine;
import feign.Retryer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.http.client.ReactorClientHttpRequestFactory;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.http.client.reactive.ReactorClientHttpConnector;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.netty.http.client.HttpClient;

/** Which failures of real HTTP clients count as an overloaded source. */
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
    WEB_CLIENT,
    FEIGN;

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
        case WEB_CLIENT ->
            WebClient.builder()
                .clientConnector(new ReactorClientHttpConnector(netty(timeout)))
                .build()
                .get()
                .uri(url)
                .retrieve()
                .bodyToMono(String.class)
                .block();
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

  @BeforeAll
  static void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/silent", exchange -> {});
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
    return catchThrowable(
        () ->
            client.get("http://127.0.0.1:" + server.getAddress().getPort() + "/" + path, timeout));
  }

  @ParameterizedTest
  @EnumSource
  void readTimeout_isAnOverload(Client client) {
    assertThat(failure(client, "silent", Duration.ofMillis(100)))
        .matches(failure -> Failures.isOverload(failure, List.of()));
  }

  @ParameterizedTest
  @EnumSource
  void ofAllStatuses_only503And504AreAnOverload(Client client) {
    assertThat(List.of("403", "404", "429", "429/retry", "500", "502", "503", "503/retry", "504"))
        .filteredOn(
            path -> Failures.isOverload(failure(client, path, Duration.ofMinutes(1)), List.of()))
        .containsExactly("503", "503/retry", "504");
  }
}
