/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.cli.process.Json;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Controls one tab of a headless Chromium through the DevTools protocol, for screenshots and tests.
 * Not thread-safe.
 */
final class Chromium implements AutoCloseable {
  static final String PATH_VARIABLE = "PADDOCK_CHROMIUM";

  private static final List<String> EXECUTABLE_NAMES =
      List.of("chromium", "chromium-browser", "google-chrome", "google-chrome-stable");
  private static final String LISTENING_PREFIX = "DevTools listening on ";
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final long POLL_MILLIS = 50;

  private final Path profile;
  private final Process process;
  private final WebSocket socket;
  private final AtomicLong lastCommandId = new AtomicLong();
  private final ConcurrentMap<Long, CompletableFuture<Map<String, Object>>> pendingReplies =
      new ConcurrentHashMap<>();
  private final List<String> pageErrors = new CopyOnWriteArrayList<>();
  private @Nullable String session;

  /**
   * Returns the Chromium executable, or null if none is installed.
   *
   * @throws IOException if the environment variable points to no executable
   */
  static @Nullable Path find() throws IOException {
    String named = System.getenv(PATH_VARIABLE);
    if (named != null && !named.isBlank()) {
      Path found =
          named.contains(File.separator) ? executableOrNull(Path.of(named)) : findOnPath(named);
      if (found == null) {
        throw new IOException(PATH_VARIABLE + " names " + named + ", which is not executable");
      }
      return found;
    }
    for (String name : EXECUTABLE_NAMES) {
      Path found = findOnPath(name);
      if (found != null) {
        return found;
      }
    }
    return null;
  }

  private static @Nullable Path findOnPath(String name) {
    String path = System.getenv("PATH");
    for (String folder : (path == null ? "" : path).split(File.pathSeparator, -1)) {
      Path found = executableOrNull(Path.of(folder, name));
      if (found != null) {
        return found;
      }
    }
    return null;
  }

  private static @Nullable Path executableOrNull(Path path) {
    return Files.isExecutable(path) && !Files.isDirectory(path) ? path : null;
  }

  Chromium(Path program) throws IOException, InterruptedException {
    profile = Files.createTempDirectory("paddock-chromium-");
    List<String> arguments = new ArrayList<>();
    arguments.add(program.toString());
    arguments.addAll(
        List.of(
            "--headless=new",
            "--remote-debugging-port=0",
            "--user-data-dir=" + profile,
            "--no-first-run",
            "--no-default-browser-check",
            "--disable-gpu",
            "--disable-extensions",
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-dev-shm-usage",
            "--force-color-profile=srgb",
            "--hide-scrollbars",
            "--mute-audio"));
    if ("root".equals(System.getProperty("user.name"))) {
      // Disable Chromium's sandbox, which does not work as root.
      arguments.add("--no-sandbox");
    }
    arguments.add("about:blank");
    process = new ProcessBuilder(arguments).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
    try {
      socket = connect(awaitAddress());
      Map<String, Object> target = command("Target.createTarget", Map.of("url", "about:blank"));
      Map<String, Object> attached =
          command(
              "Target.attachToTarget",
              Map.of("targetId", String.valueOf(target.get("targetId")), "flatten", true));
      session = String.valueOf(attached.get("sessionId"));
      command("Page.enable", Map.of());
      command("Runtime.enable", Map.of());
      command("Log.enable", Map.of());
    } catch (IOException | InterruptedException | RuntimeException e) {
      killAndCleanUp();
      throw e;
    }
  }

  private URI awaitAddress() throws IOException, InterruptedException {
    CompletableFuture<String> address = new CompletableFuture<>();
    Thread reader = new Thread(() -> readStderr(address), "paddock-chromium");
    reader.setDaemon(true);
    reader.start();
    return URI.create(await(address, "its address"));
  }

  private void readStderr(CompletableFuture<String> address) {
    List<String> output = new ArrayList<>();
    try (BufferedReader errors = process.errorReader(UTF_8)) {
      for (String line = errors.readLine(); line != null; line = errors.readLine()) {
        if (line.startsWith(LISTENING_PREFIX)) {
          address.complete(line.substring(LISTENING_PREFIX.length()).strip());
        } else if (output.size() < 20) {
          output.add(line);
        }
      }
    } catch (IOException e) {
      output.add(String.valueOf(e.getMessage()));
    }
    IOException gone = new IOException("Chromium ended: " + String.join("; ", output));
    address.completeExceptionally(gone);
    pendingReplies.values().forEach(each -> each.completeExceptionally(gone));
  }

  private WebSocket connect(URI address) throws IOException, InterruptedException {
    return await(
        HttpClient.newHttpClient()
            .newWebSocketBuilder()
            .buildAsync(address, new DevToolsListener()),
        "a connection");
  }

  private static <T> T await(CompletableFuture<T> future, String what)
      throws IOException, InterruptedException {
    try {
      return future.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw new IOException(String.valueOf(cause.getMessage()), cause);
    } catch (TimeoutException e) {
      throw new IOException("Chromium did not provide " + what + " in " + TIMEOUT, e);
    }
  }

  /** Sends a DevTools command and waits for its result. */
  Map<String, Object> command(String method, Map<String, ?> parameters)
      throws IOException, InterruptedException {
    long id = lastCommandId.incrementAndGet();
    Map<String, Object> message = new LinkedHashMap<>();
    message.put("id", id);
    message.put("method", method);
    message.put("params", parameters);
    if (session != null) {
      message.put("sessionId", session);
    }
    CompletableFuture<Map<String, Object>> reply = new CompletableFuture<>();
    pendingReplies.put(id, reply);
    try {
      await(socket.sendText(Json.write(message), true), "a chance to send " + method);
      return await(reply, "a reply to " + method);
    } finally {
      pendingReplies.remove(id);
    }
  }

  void setViewport(int width, int height, double scale, boolean dark)
      throws IOException, InterruptedException {
    command(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", height, "deviceScaleFactor", scale, "mobile", false));
    command(
        "Emulation.setEmulatedMedia",
        Map.of(
            "features",
            List.of(
                Map.of("name", "prefers-color-scheme", "value", dark ? "dark" : "light"),
                Map.of("name", "prefers-reduced-motion", "value", "reduce"))));
  }

  void open(String uri) throws IOException, InterruptedException {
    // Go through a blank page, because changing only the fragment does not reload.
    command("Page.navigate", Map.of("url", "about:blank"));
    command("Page.navigate", Map.of("url", uri));
    awaitTrue("document.readyState === 'complete' && location.href !== 'about:blank'", TIMEOUT);
  }

  /**
   * Evaluates JavaScript in the page and returns its value, awaiting it if it is a promise.
   *
   * @throws IOException if the expression throws
   */
  @Nullable Object evaluate(String expression) throws IOException, InterruptedException {
    Map<String, Object> result =
        command(
            "Runtime.evaluate",
            Map.of("expression", expression, "awaitPromise", true, "returnByValue", true));
    if (result.get("exceptionDetails") != null) {
      throw new IOException("in the page: " + Json.write(result.get("exceptionDetails")));
    }
    return result.get("result") instanceof Map<?, ?> value ? value.get("value") : null;
  }

  void awaitTrue(String expression, Duration limit) throws IOException, InterruptedException {
    long start = System.nanoTime();
    while (!Boolean.TRUE.equals(evaluate(expression))) {
      if (System.nanoTime() - start > limit.toNanos()) {
        throw new IOException("still false after " + limit + ": " + expression + "; " + pageErrors);
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  /** Returns a PNG of the top of the page. */
  byte[] screenshot(int width, int height) throws IOException, InterruptedException {
    Map<String, Object> result =
        command(
            "Page.captureScreenshot",
            Map.of(
                "format",
                "png",
                "captureBeyondViewport",
                true,
                "clip",
                Map.of("x", 0, "y", 0, "width", width, "height", height, "scale", 1)));
    return Base64.getDecoder().decode(String.valueOf(result.get("data")));
  }

  /** Returns the page's uncaught exceptions and the browser's logged errors. */
  List<String> pageErrors() {
    return List.copyOf(pageErrors);
  }

  @Override
  public void close() throws IOException {
    socket.abort();
    killAndCleanUp();
  }

  private void killAndCleanUp() throws IOException {
    List<ProcessHandle> all = new ArrayList<>(process.descendants().toList());
    all.add(process.toHandle());
    all.forEach(ProcessHandle::destroyForcibly);
    all.forEach(each -> each.onExit().join());
    Files.walkFileTree(
        profile,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            Files.deleteIfExists(file);
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path folder, @Nullable IOException e)
              throws IOException {
            Files.deleteIfExists(folder);
            return FileVisitResult.CONTINUE;
          }
        });
  }

  private final class DevToolsListener implements WebSocket.Listener {
    private final StringBuilder text = new StringBuilder();

    @Override
    public @Nullable CompletionStage<?> onText(
        WebSocket webSocket, CharSequence data, boolean isLast) {
      text.append(data);
      if (isLast) {
        String whole = text.toString();
        text.setLength(0);
        onMessage(whole);
      }
      webSocket.request(1);
      return null;
    }

    @SuppressWarnings("unchecked") // JSON objects have string keys.
    private void onMessage(String message) {
      Map<String, Object> json = Json.read(message, Map.class);
      if (json.get("id") instanceof Number id) {
        CompletableFuture<Map<String, Object>> reply = pendingReplies.get(id.longValue());
        if (reply == null) {
          return;
        }
        if (json.get("error") != null) {
          reply.completeExceptionally(new IOException(Json.write(json.get("error"))));
        } else {
          reply.complete((Map<String, Object>) json.getOrDefault("result", Map.of()));
        }
      } else if (json.get("method") instanceof String method) {
        boolean error =
            method.equals("Runtime.exceptionThrown")
                || (method.equals("Log.entryAdded")
                    && json.get("params") instanceof Map<?, ?> parameters
                    && parameters.get("entry") instanceof Map<?, ?> entry
                    && "error".equals(entry.get("level")));
        if (error) {
          pageErrors.add(message);
        }
      }
    }

    @Override
    public void onError(WebSocket webSocket, Throwable error) {
      pendingReplies
          .values()
          .forEach(each -> each.completeExceptionally(new IOException("Chromium: " + error)));
    }
  }
}
