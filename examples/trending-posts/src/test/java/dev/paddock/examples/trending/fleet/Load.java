/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.trending.fleet;

import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A load generator process. It sends requests at a constant rate however long the responses take,
 * because real visitors do not wait for each other.
 */
final class Load {
  private static final Duration ANSWER_MAX = Duration.ofSeconds(30);
  private static final int WARM_UPS = 300;

  /** An unparsed response. {@code response} is null after a timeout. */
  private record Reply(long dueAt, long tookMillis, @Nullable HttpResponse<String> response) {
    Answer parse() {
      if (response == null || response.statusCode() != 200) {
        int status = response == null ? 0 : response.statusCode();
        return new Answer(dueAt, tookMillis, status, OptionalLong.empty());
      }
      JsonNode body = JsonMapper.shared().readTree(response.body());
      Instant computedAt = Instant.parse(body.at("/board/computedAt").asString());
      return new Answer(
          dueAt,
          tookMillis,
          200,
          body.required("ranQuery").asBoolean()
              ? OptionalLong.of(computedAt.toEpochMilli())
              : OptionalLong.empty());
    }
  }

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<HttpRequest> requests;

  private Load(List<URI> addresses) {
    requests =
        addresses.stream()
            .map(address -> HttpRequest.newBuilder(address).timeout(ANSWER_MAX).build())
            .toList();
  }

  /**
   * Prints an empty line after the warm-up, and starts when its input is closed. At the end, it
   * prints an {@link Answer} for each request.
   *
   * @param options requests per second, seconds, and the addresses of the instances
   */
  public static void main(String[] options) throws IOException, InterruptedException {
    Load load = new Load(Arrays.stream(options).skip(2).map(URI::create).toList());
    load.warmUp();
    System.out.println();
    System.in.transferTo(OutputStream.nullOutputStream());
    for (Reply reply : load.send(Integer.parseInt(options[0]), Integer.parseInt(options[1]))) {
      System.out.println(reply.parse());
    }
  }

  /** Sends one request at a time, to warm up the client's and the server's JVM. */
  private void warmUp() throws IOException, InterruptedException {
    for (int i = 0; i < WARM_UPS; i++) {
      for (HttpRequest request : requests) {
        HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
          throw new IOException(request.uri() + " answers " + response.body());
        }
      }
    }
  }

  private List<Reply> send(int rate, int seconds) {
    List<CompletableFuture<Reply>> replies = new ArrayList<>();
    long startAt = System.currentTimeMillis();
    long start = System.nanoTime();
    for (int i = 0; i < rate * seconds; i++) {
      long due = TimeUnit.SECONDS.toNanos(i) / rate;
      for (long left = start + due - System.nanoTime();
          left > 0;
          left = start + due - System.nanoTime()) {
        LockSupport.parkNanos(left);
      }
      replies.add(
          client
              .sendAsync(requests.get(i % requests.size()), HttpResponse.BodyHandlers.ofString())
              .handle((response, failure) ->
                  new Reply(
                      startAt + TimeUnit.NANOSECONDS.toMillis(due),
                      TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start - due),
                      response)));
    }
    return replies.stream().map(CompletableFuture::join).toList();
  }
}
