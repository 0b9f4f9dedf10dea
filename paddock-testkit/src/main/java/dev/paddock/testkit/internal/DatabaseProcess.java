/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs an installed database or connection pooler on a free loopback port, in a temporary
 * directory. If the program is not installed, the calling test is skipped. If an environment
 * variable gives a wrong path for the program, the test fails.
 */
public final class DatabaseProcess {
  private static final long STARTUP_TIMEOUT_SECONDS = 120;
  private static final String OS_USER_NAME = System.getProperty("user.name");

  private final Path folder = Files.createTempDirectory("paddock-database");
  private final int port = Ports.reserve();
  private @Nullable Process process;
  private String url = "";

  private DatabaseProcess() throws IOException {}

  public static DatabaseProcess startMariaDb() throws IOException, InterruptedException {
    String advice = "install mariadb-server";
    String installer = findProgramOrSkipTest("mariadb-install-db", advice);
    String program = findProgramOrSkipTest("mariadbd", advice);
    DatabaseProcess server = new DatabaseProcess();
    server.runToCompletion(
        server.mySqlCommand(
            installer, "--auth-root-authentication-method=normal", "--skip-test-db"));
    server.startAndAwaitReady(
        server.mySqlServerCommand(program),
        "jdbc:mariadb://127.0.0.1:%d/mysql?user=root&sslMode=DISABLED");
    return server;
  }

  public static DatabaseProcess startMySql() throws IOException, InterruptedException {
    String program = System.getenv("PADDOCK_MYSQL");
    if (program == null) {
      String advice = "set PADDOCK_MYSQL to MySQL's mysqld";
      program = findProgramOrSkipTest("mysqld", advice);
      Process version = new ProcessBuilder(program, "--version").start();
      assumeFalse(
          new String(version.getInputStream().readAllBytes(), UTF_8).contains("MariaDB"),
          "the mysqld on the PATH is MariaDB: " + advice);
    }
    String unsynced = "--innodb-flush-method=nosync";
    DatabaseProcess server = new DatabaseProcess();
    server.runToCompletion(server.mySqlCommand(program, "--initialize-insecure", unsynced));
    server.startAndAwaitReady(
        server.mySqlServerCommand(
            program, unsynced, "--mysqlx=OFF", "--skip-log-bin", "--performance-schema=OFF"),
        "jdbc:mysql://127.0.0.1:%d/shop?user=root&createDatabaseIfNotExist=true&sslMode=DISABLED");
    return server;
  }

  /**
   * Starts PgBouncer in transaction mode. It exposes the server's {@code postgres} database under
   * two names: {@code postgres}, and {@code single}, which has a pool of one connection.
   */
  public static DatabaseProcess startPgBouncer(int postgresPort)
      throws IOException, InterruptedException {
    String named = System.getenv("PADDOCK_PGBOUNCER");
    String program =
        named != null ? named : findProgramOrSkipTest("pgbouncer", "install pgbouncer");
    DatabaseProcess server = new DatabaseProcess();
    Path settings =
        Files.writeString(
            server.folder.resolve("pgbouncer.ini"),
            """
            [databases]
            postgres = host=127.0.0.1 port=%1$d user=postgres
            single = host=127.0.0.1 port=%1$d user=postgres dbname=postgres pool_size=1
            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = %2$d
            unix_socket_dir =
            auth_type = any
            pool_mode = transaction
            ignore_startup_parameters = extra_float_digits
            """
                .formatted(postgresPort, server.port));
    server.startAndAwaitReady(
        // Switch from root to the user "nobody", because PgBouncer refuses to run as root.
        OS_USER_NAME.equals("root")
            ? List.of(program, "-u", "nobody", settings.toString())
            : List.of(program, settings.toString()),
        "jdbc:postgresql://127.0.0.1:%d/postgres?user=postgres&prepareThreshold=0");
    return server;
  }

  static String findProgramOrSkipTest(String program, String advice) {
    return Stream.concat(
            Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator)),
            Stream.of("/usr/sbin"))
        .map(folder -> Path.of(folder, program))
        .filter(Files::isExecutable)
        .map(Path::toString)
        .findFirst()
        .orElseGet(() -> abort(program + " is not on the PATH: " + advice));
  }

  private List<String> mySqlCommand(String program, String... options) {
    List<String> command =
        new ArrayList<>(
            List.of(
                program,
                "--no-defaults",
                "--user=" + OS_USER_NAME,
                "--datadir=" + folder.resolve("data")));
    command.addAll(List.of(options));
    return command;
  }

  private List<String> mySqlServerCommand(String program, String... options) {
    List<String> command = mySqlCommand(program, options);
    command.addAll(
        List.of(
            "--port=" + port,
            "--bind-address=127.0.0.1",
            "--socket=" + folder.resolve("socket"),
            "--pid-file=" + folder.resolve("pid"),
            "--innodb-flush-log-at-trx-commit=0",
            "--innodb-lock-wait-timeout=60"));
    return command;
  }

  private void launch(List<String> command) throws IOException {
    process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile())
            .start();
  }

  private void runToCompletion(List<String> command) throws IOException, InterruptedException {
    launch(command);
    if (!process().waitFor(STARTUP_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        || process().exitValue() != 0) {
      throw stopAndDescribeFailure(command, null);
    }
  }

  private void startAndAwaitReady(List<String> command, String urlFormat)
      throws IOException, InterruptedException {
    url = urlFormat.replace("%d", Integer.toString(port));
    launch(command);
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(STARTUP_TIMEOUT_SECONDS);
    while (true) {
      try {
        DriverManager.getConnection(url).close();
        return;
      } catch (SQLException e) {
        if (process().waitFor(100, TimeUnit.MILLISECONDS) || System.nanoTime() - deadline > 0) {
          throw stopAndDescribeFailure(command, e);
        }
      }
    }
  }

  private Process process() {
    return requireNonNull(process);
  }

  private IllegalStateException stopAndDescribeFailure(
      List<String> command, @Nullable Throwable cause) throws IOException, InterruptedException {
    String log = Files.readString(folder.resolve("log"));
    stop();
    return new IllegalStateException(command.get(0) + " failed: " + log, cause);
  }

  public String url() {
    return url;
  }

  public void stop() throws IOException, InterruptedException {
    process().destroyForcibly().waitFor();
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
