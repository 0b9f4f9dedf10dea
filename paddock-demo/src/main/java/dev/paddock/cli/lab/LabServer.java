/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.paddock.cli.demo.LiveDemo;
import dev.paddock.cli.demo.LivePlan;
import dev.paddock.cli.process.Json;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * Serves the lab's page and API on the loopback interface. Every path must start with the access
 * token, and the Host header must name this server, which prevents DNS rebinding. A request that
 * breaks either rule, or has a foreign Origin header, gets status 403. Responses cannot be framed,
 * cached or read by other origins.
 */
final class LabServer implements AutoCloseable {
  private static final byte[] LOOPBACK = {127, 0, 0, 1};
  private static final int TOKEN_BYTES = 18;
  private static final int PLAN_BYTES_MAX = 4096;
  private static final int STREAMS_MAX = 16;
  private static final int BATCH_SIZE = 500;
  private static final long KEEP_ALIVE_MILLIS = 10_000;
  private static final long SHUTDOWN_GRACE_MILLIS = 1000;
  private static final String CSP =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: blob:;"
          + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  private final HttpServer server;
  private final ExecutorService threads =
      Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "paddock-lab-http");
        thread.setDaemon(true);
        return thread;
      });
  private final Semaphore streamPermits = new Semaphore(STREAMS_MAX);
  private final RunQueue runs = new RunQueue();
  private final String token;
  private final Set<String> allowedHosts;

  /** Starts the server. Port 0 picks a free port. */
  LabServer(int port) throws IOException {
    byte[] random = new byte[TOKEN_BYTES];
    new SecureRandom().nextBytes(random);
    token = Base64.getUrlEncoder().withoutPadding().encodeToString(random);
    server = HttpServer.create(new InetSocketAddress(InetAddress.getByAddress(LOOPBACK), port), 0);
    allowedHosts = Set.of("127.0.0.1:" + port(), "localhost:" + port());
    server.createContext("/", this::handle);
    server.setExecutor(threads);
    server.start();
  }

  int port() {
    return server.getAddress().getPort();
  }

  /** Returns the page's URL, including the access token. */
  String uri() {
    return "http://127.0.0.1:" + port() + "/" + token + "/";
  }

  /** Returns the run, or null if it is unknown or has been evicted. */
  @Nullable Run findRun(String id) {
    return runs.find(id);
  }

  private void handle(HttpExchange exchange) {
    try (exchange) {
      Headers headers = exchange.getResponseHeaders();
      headers.set("Content-Security-Policy", CSP);
      headers.set("X-Content-Type-Options", "nosniff");
      headers.set("Referrer-Policy", "no-referrer");
      headers.set("Cache-Control", "no-store");
      headers.set("Cross-Origin-Opener-Policy", "same-origin");
      headers.set("Cross-Origin-Resource-Policy", "same-origin");
      String refusal = rejectionReason(exchange);
      if (refusal != null) {
        respond(exchange, 403, "text/plain; charset=utf-8", (refusal + "\n").getBytes(UTF_8));
        return;
      }
      route(exchange, exchange.getRequestURI().getPath().substring(token.length() + 2));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      // The client has disconnected.
      return;
    }
  }

  private @Nullable String rejectionReason(HttpExchange exchange) {
    String host = exchange.getRequestHeaders().getFirst("Host");
    if (host == null || !allowedHosts.contains(host)) {
      return "Refused: the Host header does not match this server.";
    }
    String origin = exchange.getRequestHeaders().getFirst("Origin");
    if (origin != null && !origin.equals("http://" + host)) {
      return "Refused: cross-origin request.";
    }
    String path = exchange.getRequestURI().getPath();
    int end = path.indexOf('/', 1);
    String given = end < 0 ? "" : path.substring(1, end);
    if (!MessageDigest.isEqual(given.getBytes(UTF_8), token.getBytes(UTF_8))) {
      return "Refused: the token in the URL is missing or wrong. Use the URL that"
          + " ./paddock lab printed; it changes with every start.";
    }
    return null;
  }

  private void route(HttpExchange exchange, String path) throws IOException, InterruptedException {
    String method = exchange.getRequestMethod();
    if (path.equals("api/experiments") && method.equals("GET")) {
      sendJson(exchange, 200, LiveDemo.experimentsJson());
    } else if (path.equals("api/runs") && method.equals("POST")) {
      startRun(exchange);
    } else if (path.startsWith("api/runs/")) {
      String[] parts = path.split("/", -1);
      Run run = runs.find(parts[2]);
      if (run == null) {
        sendError(exchange, 404, "unknown or expired run");
      } else if (parts.length == 4 && parts[3].equals("events") && method.equals("GET")) {
        stream(exchange, run);
      } else if (parts.length == 3 && method.equals("DELETE")) {
        run.cancel();
        exchange.sendResponseHeaders(204, -1);
      } else {
        sendError(exchange, 405, "unsupported operation on a run");
      }
    } else {
      StaticFiles.StaticFile page = method.equals("GET") ? StaticFiles.find(path) : null;
      if (page == null) {
        sendError(exchange, 404, "not found");
      } else {
        respond(exchange, 200, page.type(), page.bytes());
      }
    }
  }

  private void startRun(HttpExchange exchange) throws IOException {
    LivePlan plan;
    try (InputStream body = exchange.getRequestBody()) {
      byte[] bytes = body.readNBytes(PLAN_BYTES_MAX + 1);
      if (bytes.length > PLAN_BYTES_MAX) {
        sendError(exchange, 413, "the plan is too long");
        return;
      }
      plan = Json.read(new String(bytes, UTF_8), LivePlan.class);
    } catch (JacksonException e) {
      sendError(exchange, 400, "the plan can't be read: " + e.getOriginalMessage());
      return;
    }
    try {
      sendJson(exchange, 201, Json.write(Map.of("id", runs.submit(plan).id())));
    } catch (IllegalArgumentException e) {
      sendError(exchange, 400, String.valueOf(e.getMessage()));
    } catch (RunQueue.FullException e) {
      sendError(exchange, 429, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Streams a run as batched server-sent events. A reconnecting client gets the events that it
   * missed.
   */
  private void stream(HttpExchange exchange, Run run) throws IOException, InterruptedException {
    if (!streamPermits.tryAcquire()) {
      sendError(exchange, 503, "too many pages are connected: at most " + STREAMS_MAX);
      return;
    }
    try {
      int known = lastEventId(exchange);
      exchange.getResponseHeaders().set("Content-Type", "text/event-stream; charset=utf-8");
      exchange.sendResponseHeaders(200, 0);
      OutputStream out = exchange.getResponseBody();
      List<String> lines = run.awaitEvents(known, BATCH_SIZE, KEEP_ALIVE_MILLIS);
      while (lines != null) {
        known += lines.size();
        String event =
            lines.isEmpty()
                ? ": still there\n\n"
                : "id: " + known + "\ndata: [" + String.join(",", lines) + "]\n\n";
        out.write(event.getBytes(UTF_8));
        out.flush();
        lines = run.awaitEvents(known, BATCH_SIZE, KEEP_ALIVE_MILLIS);
      }
      // Close the stream before releasing its permit, because LabServer.close() stops the server as
      // soon as all permits are free.
      out.close();
    } finally {
      streamPermits.release();
    }
  }

  private static int lastEventId(HttpExchange exchange) {
    String last = exchange.getRequestHeaders().getFirst("Last-Event-ID");
    try {
      return last == null ? 0 : Math.max(0, Integer.parseInt(last));
    } catch (NumberFormatException e) {
      // The ID is malformed, so send all events from the beginning.
      return 0;
    }
  }

  private static void sendError(HttpExchange exchange, int status, String why) throws IOException {
    sendJson(exchange, status, Json.write(Map.of("error", why)));
  }

  private static void sendJson(HttpExchange exchange, int status, String json) throws IOException {
    respond(exchange, status, "application/json; charset=utf-8", json.getBytes(UTF_8));
  }

  private static void respond(HttpExchange exchange, int status, String type, byte[] bytes)
      throws IOException {
    exchange.getResponseHeaders().set("Content-Type", type);
    exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
    exchange.getResponseBody().write(bytes);
  }

  @Override
  public void close() {
    runs.notifyShutdown();
    try {
      // Wait for the open streams to deliver the shutdown event.
      streamPermits.tryAcquire(STREAMS_MAX, SHUTDOWN_GRACE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    server.stop(0);
    threads.shutdownNow();
    runs.close();
  }
}
