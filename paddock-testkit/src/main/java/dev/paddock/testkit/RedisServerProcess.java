/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.StoreException;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.testkit.internal.Ports;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import redis.embedded.RedisExecProvider;
import redis.embedded.exceptions.OsDetectionException;

/**
 * Starts a real Redis server for a test. It listens on a free loopback port and uses a temporary
 * directory, with persistence off by default.
 *
 * <pre>{@code
 * try (RedisServerProcess server = RedisServerProcess.start();
 *     Paddock paddock = Paddock.connect(server.uri())) {
 *   server.kill(); // test an outage here
 *   server.restart();
 * }
 * }</pre>
 *
 * <p>By default it runs the binary from the embedded-redis library, on Linux and macOS. To use
 * another, set the system property or environment variable {@code PADDOCK_REDIS_SERVER} to its
 * path. The property takes precedence, and the value {@code bundled} selects the default. Any
 * server that accepts redis-server's options works, including Valkey.
 *
 * <p>This class is thread-safe. {@link #close()} stops the server and deletes its directory. A
 * server that is still running when the JVM exits is killed.
 *
 * @since 0.1.0
 */
public final class RedisServerProcess implements AutoCloseable {
  /** The name of the system property and environment variable that select the server binary. */
  public static final String PROPERTY = "PADDOCK_REDIS_SERVER";

  private static final String BUNDLED_PROPERTY_VALUE = "bundled";
  private static final int MAX_RESTART_ATTEMPTS = 5;
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(30);
  private static final long READY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);
  private static final long READY_POLL_MILLIS = 20;
  private static final long STOP_TIMEOUT_SECONDS = 10;
  private static final ReentrantLock EXTRACTION_LOCK = new ReentrantLock();
  private static @Nullable Path extractedBinary;

  private final Object lock = new Object();
  private final List<String> launchCommand;
  private final List<String> extraArguments;
  private final @Nullable String sentinelConfiguration;
  private final int port = Ports.reserve();
  private final Path folder;
  private final Thread shutdownHook;
  private @Nullable Process process;
  private @Nullable RedisCommands console;
  private boolean closed;

  private RedisServerProcess(
      List<String> launchCommand,
      List<String> extraArguments,
      @Nullable String sentinelConfiguration) {
    this.launchCommand = launchCommand;
    this.extraArguments = extraArguments;
    this.sentinelConfiguration = sentinelConfiguration;
    try {
      this.folder = Files.createTempDirectory("paddock-redis-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    this.shutdownHook = new Thread(this::killAndCleanUp, "paddock-redis-reaper");
  }

  /**
   * Starts a server and waits until it responds.
   *
   * @param settings additional command-line arguments, such as {@code "--maxmemory", "100mb"}
   * @throws IllegalStateException if it fails to start; the message includes its log
   */
  public static RedisServerProcess start(String... settings) {
    return start(resolveBinary(), settings);
  }

  /**
   * Like {@link #start(String...)}, for a server that is launched through a wrapper program.
   *
   * @param command the program and any arguments that precede redis-server's own options
   */
  public static RedisServerProcess start(List<String> command, String... settings) {
    return launch(new RedisServerProcess(List.copyOf(command), List.of(settings), null));
  }

  /** Starts a Sentinel. The port, address and directory are added to its configuration. */
  static RedisServerProcess startSentinel(List<String> command, String configuration) {
    return launch(new RedisServerProcess(List.copyOf(command), List.of(), configuration));
  }

  /** Like {@link #start(String...)}, with the given server binary. */
  public static RedisServerProcess start(Path program, String... settings) {
    return start(List.of(program.toString()), settings);
  }

  private static RedisServerProcess launch(RedisServerProcess server) {
    Runtime.getRuntime().addShutdownHook(server.shutdownHook);
    try {
      server.launchFirst();
      return server;
    } catch (RuntimeException e) {
      server.close();
      throw e;
    }
  }

  /**
   * Returns the path of the {@code redis-server} on the {@code PATH}.
   *
   * @throws IllegalStateException if there is none
   */
  public static Path installed() {
    String path = System.getenv("PATH");
    for (String each : (path == null ? "" : path).split(File.pathSeparator, -1)) {
      Path candidate = Paths.get(each, "redis-server");
      if (Files.isExecutable(candidate)) {
        return candidate;
      }
    }
    throw new IllegalStateException("no redis-server on the PATH");
  }

  /**
   * Returns the path of the server from the embedded-redis library, extracting it once per JVM.
   *
   * @throws IllegalStateException if there is no binary for this platform, or it cannot be
   *     extracted
   */
  public static Path bundled() {
    EXTRACTION_LOCK.lock();
    try {
      if (extractedBinary == null) {
        extractedBinary = RedisExecProvider.defaultProvider().get().toPath();
      }
      return extractedBinary;
    } catch (IllegalArgumentException | OsDetectionException e) {
      throw new IllegalStateException(
          "no bundled redis-server for this machine; set " + PROPERTY + " to the path of one", e);
    } catch (IOException | RuntimeException e) {
      throw new IllegalStateException(
          "the bundled redis-server cannot be extracted to the temporary directory, "
              + System.getProperty("java.io.tmpdir")
              + "; change java.io.tmpdir, or set "
              + PROPERTY
              + " to the path of a redis-server",
          e);
    } finally {
      EXTRACTION_LOCK.unlock();
    }
  }

  /** Returns the binary that {@link #start(String...)} runs. */
  public static Path resolveBinary() {
    String property = System.getProperty(PROPERTY);
    String choice = property == null ? System.getenv(PROPERTY) : property;
    return choice == null || choice.isEmpty() || choice.equals(BUNDLED_PROPERTY_VALUE)
        ? bundled()
        : Paths.get(choice);
  }

  /** Returns the port, which stays the same after a restart. */
  public int port() {
    return port;
  }

  /** Returns the URI, {@code redis://127.0.0.1:port}. */
  public String uri() {
    return "redis://127.0.0.1:" + port();
  }

  /** Returns the ID of the current or most recent process. */
  public long pid() {
    synchronized (lock) {
      return requireNonNull(process, "process").pid();
    }
  }

  /** Returns whether the process is alive. A paused process counts as running. */
  public boolean isRunning() {
    synchronized (lock) {
      return process != null && process.isAlive();
    }
  }

  /**
   * Returns a shared connection for test setup and assertions. After a restart or a connection
   * failure, call this method again to get a new one.
   *
   * @throws StoreException if the server can't be reached
   */
  public RedisCommands console() {
    synchronized (lock) {
      if (console == null || console.isClosed()) {
        console = connect();
      }
      return console;
    }
  }

  /**
   * Opens a new connection, which the caller must close.
   *
   * @throws StoreException if the server can't be reached
   */
  public RedisCommands connect() {
    return RedisCommands.connect(port(), REPLY_TIMEOUT);
  }

  /**
   * Suspends the process (SIGSTOP) until {@link #resume()}. On Linux, this method waits until it
   * has stopped.
   *
   * @throws IllegalStateException if the process cannot be paused
   */
  public void pause() {
    sendSignal("STOP");
    Path statFile = Paths.get("/proc", Long.toString(pid()), "stat");
    long start = System.nanoTime();
    while (Files.exists(statFile) && !isPaused(statFile)) {
      if (System.nanoTime() - start > READY_TIMEOUT_NANOS) {
        throw new IllegalStateException("process " + pid() + " did not pause");
      }
      sleepPollInterval();
    }
  }

  private static boolean isPaused(Path statFile) {
    try {
      // A paused process shows "pid (name) T ...". The name may contain ")", so find the last ")".
      String text = Files.readString(statFile, UTF_8);
      return text.startsWith(") T ", text.lastIndexOf(')'));
    } catch (IOException e) {
      throw new IllegalStateException("the process is gone", e);
    }
  }

  /** Resumes a paused process (SIGCONT). */
  public void resume() {
    sendSignal("CONT");
  }

  /** Kills the process (SIGKILL) if it is running, and waits for it to exit. */
  public void kill() {
    terminate(false);
  }

  /**
   * Shuts the process down gracefully (SIGTERM), and kills it if that takes more than ten seconds.
   * It does nothing if the process is not running.
   */
  public void stop() {
    terminate(true);
  }

  /**
   * Starts the server again with the same port and directory, killing it first if it is running.
   *
   * @throws IllegalStateException if it fails to start, or this object is closed
   */
  public void restart() {
    synchronized (lock) {
      kill();
      if (closed) {
        throw new IllegalStateException("the server was closed");
      }
      // Retry the launch, because lingering connections may keep the port in use for a moment.
      for (int attempt = 1; !launch(); attempt++) {
        if (attempt == MAX_RESTART_ATTEMPTS) {
          throw startupFailure("failed to restart on port " + port);
        }
      }
    }
  }

  /** Kills the process and deletes its directory. Calling it again has no effect. */
  @Override
  public void close() {
    synchronized (lock) {
      if (closed) {
        return;
      }
      closed = true;
      terminate(false);
    }
    Ports.release(port);
    deleteFolder();
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException e) {
      // The JVM is shutting down, so the hook cannot be removed. Running it does no harm.
      return;
    }
  }

  private void launchFirst() {
    synchronized (lock) {
      if (!launch()) {
        throw startupFailure("failed to start");
      }
    }
  }

  /** Starts the process. Returns false if it exits, for example because the port was taken. */
  private boolean launch() {
    List<String> command = new ArrayList<>(launchCommand);
    command.addAll(sentinelConfiguration == null ? serverArguments() : prepareSentinelArguments());
    Process started;
    try {
      started =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile().toFile()))
              .start();
    } catch (IOException e) {
      throw new IllegalStateException("can't run " + String.join(" ", launchCommand), e);
    }
    process = started;
    long start = System.nanoTime();
    while (started.isAlive()) {
      if (isReady(port, started.pid())) {
        return true;
      }
      if (System.nanoTime() - start > READY_TIMEOUT_NANOS) {
        terminate(false);
        throw startupFailure("started but does not respond");
      }
      sleepPollInterval();
    }
    return false;
  }

  private List<String> serverArguments() {
    List<String> options = new ArrayList<>();
    options.addAll(Arrays.asList("--port", Integer.toString(port), "--bind", "127.0.0.1"));
    options.addAll(Arrays.asList("--save", "", "--appendonly", "no", "--daemonize", "no"));
    options.addAll(Arrays.asList("--dir", folder.toString()));
    options.addAll(extraArguments);
    return options;
  }

  /**
   * Returns a Sentinel's arguments, and creates its config file if there is none. An existing file
   * is kept, because the Sentinel saves its state there.
   */
  private List<String> prepareSentinelArguments() {
    Path file = folder.resolve("sentinel-" + port + ".conf");
    try {
      if (!Files.exists(file)) {
        Files.writeString(
            file,
            "port " + port + "\nbind 127.0.0.1\ndir " + folder + "\n" + sentinelConfiguration,
            UTF_8);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return List.of(file.toString(), "--sentinel");
  }

  private static boolean isReady(int port, long pid) {
    try (RedisCommands probe = RedisCommands.connect(port, REPLY_TIMEOUT)) {
      return probe.text("PING").equals("PONG")
          && probe.text("INFO", "server").contains("process_id:" + pid + "\r\n");
    } catch (RedisReplyException e) {
      // A server with a password refuses INFO, so skip the pid check and accept NOAUTH as ready.
      return String.valueOf(e.getMessage()).startsWith("NOAUTH");
    } catch (RuntimeException e) {
      // The server is not listening yet.
      return false;
    }
  }

  private static void sleepPollInterval() {
    try {
      TimeUnit.MILLISECONDS.sleep(READY_POLL_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for a server", e);
    }
  }

  private void terminate(boolean gracefully) {
    synchronized (lock) {
      if (console != null) {
        console.close();
        console = null;
      }
      Process running = process;
      if (running == null || !running.isAlive()) {
        return;
      }
      if (gracefully) {
        // Resume the process first, because a paused process cannot handle SIGTERM. The process may
        // just have exited, so ignore a failure to resume it.
        trySignal("CONT", running.pid());
        running.destroy();
        if (awaitExit(running)) {
          return;
        }
      }
      running.destroyForcibly();
      if (!awaitExit(running)) {
        throw new IllegalStateException("process " + running.pid() + " did not exit");
      }
    }
  }

  private static boolean awaitExit(Process child) {
    boolean interrupted = false;
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(STOP_TIMEOUT_SECONDS);
    try {
      while (true) {
        try {
          return child.waitFor(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
          // Keep waiting, so that an interrupt does not leave a server running.
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void sendSignal(String name) {
    long pid = pid();
    if (!trySignal(name, pid)) {
      throw new IllegalStateException("kill -" + name + " " + pid + " failed");
    }
  }

  private static boolean trySignal(String name, long pid) {
    try {
      Process kill =
          new ProcessBuilder("kill", "-" + name, Long.toString(pid))
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      return awaitExit(kill) && kill.exitValue() == 0;
    } catch (IOException e) {
      throw new IllegalStateException("can't run kill", e);
    }
  }

  private void killAndCleanUp() {
    Process running = process;
    if (running != null) {
      running.destroyForcibly();
    }
    deleteFolder();
  }

  private Path logFile() {
    return folder.resolve("log");
  }

  private IllegalStateException startupFailure(String what) {
    String log;
    try {
      log = Files.readString(logFile(), UTF_8);
    } catch (IOException e) {
      log = e.toString();
    }
    return new IllegalStateException(
        String.join(" ", launchCommand) + ": " + what + "; its log: " + log);
  }

  private void deleteFolder() {
    try {
      Files.walkFileTree(
          folder,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
                throws IOException {
              Files.delete(file);
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path each, @Nullable IOException error)
                throws IOException {
              Files.delete(each);
              return FileVisitResult.CONTINUE;
            }
          });
    } catch (IOException e) {
      // Leftover temporary files should not fail a test.
      return;
    }
  }
}
