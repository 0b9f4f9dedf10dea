/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.testkit.internal.Ports;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.nio.file.attribute.UserPrincipal;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.h2.tools.Server;
import org.jspecify.annotations.Nullable;

/**
 * The soak test's own database server: PostgreSQL or, if that is unavailable, H2. The outbox
 * workload requires PostgreSQL.
 */
final class Database implements AutoCloseable {
  private static final long STARTUP_TIMEOUT_SECONDS = 60;
  private static final String PATH_VARIABLE = "PADDOCK_POSTGRES";
  private static final String INSTALL_ADVICE =
      "Install it with \"apt-get install postgresql\", \"brew install postgresql\" or"
          + " \"micromamba install -c conda-forge postgresql\", and if initdb is then neither on the PATH nor in /usr/lib/postgresql, set "
          + PATH_VARIABLE
          + " to its folder.";

  /** The ID of the group called {@code nogroup} on Debian and {@code nobody} elsewhere. */
  private static final int UNPRIVILEGED_GROUP = 65534;

  private static final Path DEBIAN_INSTALL_DIR = Paths.get("/usr/lib/postgresql");

  private final String name;
  private final String url;
  private final Path folder;
  private final List<Long> pids;
  private final Closeable server;

  private Database(String name, String url, Path folder, List<Long> pids, Closeable server) {
    this.name = name;
    this.url = url;
    this.folder = folder;
    this.pids = pids;
    this.server = server;
  }

  /** Starts PostgreSQL in an empty folder, or prints why it cannot and falls back to H2. */
  static Database start(Path folder, PrintStream progress)
      throws IOException, InterruptedException {
    try {
      Path programs = findBinaries();
      if (programs != null) {
        return launchPostgres(programs, folder);
      }
      progress.println("No PostgreSQL is installed: the registers are in H2.");
    } catch (SoakException e) {
      progress.println("The registers are in H2: " + e.getMessage());
    }
    return startH2(folder);
  }

  /** Starts PostgreSQL, or throws with installation instructions. */
  static Database startPostgres(Path folder) throws IOException, InterruptedException {
    Path programs = findBinaries();
    if (programs == null) {
      throw new SoakException("PostgreSQL is not installed. " + INSTALL_ADVICE);
    }
    return launchPostgres(programs, folder);
  }

  private static @Nullable Path findBinaries() throws IOException {
    String named = System.getenv(PATH_VARIABLE);
    if (named != null && !named.isEmpty()) {
      Path folder = Paths.get(named).toAbsolutePath();
      if (!hasBinaries(folder)) {
        throw new SoakException(
            PATH_VARIABLE
                + " names "
                + folder
                + ", which has no initdb and postgres. "
                + INSTALL_ADVICE);
      }
      return folder;
    }
    List<Path> folders = new ArrayList<>();
    String path = System.getenv("PATH");
    for (String each : (path == null ? "" : path).split(File.pathSeparator, -1)) {
      folders.add(Paths.get(each).toAbsolutePath());
    }
    if (Files.isDirectory(DEBIAN_INSTALL_DIR)) {
      try (Stream<Path> versions = Files.list(DEBIAN_INSTALL_DIR)) {
        versions
            .sorted(Comparator.reverseOrder())
            .map(version -> version.resolve("bin"))
            .forEach(folders::add);
      }
    }
    return folders.stream().filter(Database::hasBinaries).findFirst().orElse(null);
  }

  private static boolean hasBinaries(Path folder) {
    return Files.isExecutable(folder.resolve("initdb"))
        && Files.isExecutable(folder.resolve("postgres"));
  }

  /**
   * Finds a user to run PostgreSQL as. Debian creates {@code postgres}, but conda-forge does not.
   */
  private static UserPrincipal unprivilegedUser() {
    for (String name : List.of("postgres", "nobody")) {
      try {
        return FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByName(name);
      } catch (IOException e) {
        // Try the next name.
      }
    }
    throw new SoakException("PostgreSQL refuses to run as root: run the soak as another user");
  }

  /**
   * Builds a command line that drops root privileges, because PostgreSQL refuses to run as root.
   */
  private static List<String> unprivilegedCommand(Path program, String... options) {
    List<String> command = new ArrayList<>();
    if ("root".equals(System.getProperty("user.name"))) {
      command.addAll(
          List.of(
              "setpriv",
              "--reuid=" + unprivilegedUser().getName(),
              "--regid=" + UNPRIVILEGED_GROUP,
              "--clear-groups",
              "--"));
    }
    command.add(program.toString());
    command.addAll(List.of(options));
    return command;
  }

  private static Database launchPostgres(Path programs, Path folder)
      throws IOException, InterruptedException {
    Path home = Files.createDirectory(folder.resolve("postgres"));
    if ("root".equals(System.getProperty("user.name"))) {
      Files.setOwner(home, unprivilegedUser());
    }
    Path data = home.resolve("data");
    Path log = folder.resolve("postgres.log");
    Process init =
        run(
            log,
            unprivilegedCommand(
                programs.resolve("initdb"),
                "--pgdata=" + data,
                "--username=soak",
                "--auth=trust",
                "--encoding=UTF8",
                "--locale=C",
                "--no-sync"));
    if (!init.waitFor(STARTUP_TIMEOUT_SECONDS, TimeUnit.SECONDS) || init.exitValue() != 0) {
      init.destroyForcibly();
      throw new SoakException("initdb failed: " + Files.readString(log, UTF_8).strip());
    }
    int port = Ports.reserve();
    Process process =
        runUntilJvmExit(
            log,
            unprivilegedCommand(
                programs.resolve("postgres"),
                "-D",
                data.toString(),
                "-p",
                Integer.toString(port),
                "-h",
                "127.0.0.1",
                "-k",
                home.toString(),
                "-c",
                "fsync=off",
                "-c",
                "max_connections=200"));
    String url = "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=soak";
    long start = System.nanoTime();
    while (true) {
      try (Connection connection = DriverManager.getConnection(url)) {
        String version = connection.getMetaData().getDatabaseProductVersion();
        return new Database(
            "PostgreSQL " + version, url, folder, List.of(process.pid()), () -> stop(process));
      } catch (SQLException e) {
        if (!process.isAlive()
            || System.nanoTime() - start > TimeUnit.SECONDS.toNanos(STARTUP_TIMEOUT_SECONDS)) {
          process.destroyForcibly();
          throw new SoakException(
              "PostgreSQL did not start: " + Files.readString(log, UTF_8).strip(), e);
        }
        TimeUnit.MILLISECONDS.sleep(50);
      }
    }
  }

  private static Process runUntilJvmExit(Path log, List<String> command) {
    Process process = run(log, command);
    Runtime.getRuntime()
        .addShutdownHook(new Thread(process::destroyForcibly, "paddock-soak-database"));
    return process;
  }

  private static Process run(Path log, List<String> command) {
    try {
      return new ProcessBuilder(command)
          .directory(new File("/"))
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
          .start();
    } catch (IOException e) {
      throw new SoakException("can't run " + command.get(0), e);
    }
  }

  private static Database startH2(Path folder) throws IOException {
    try {
      Server server =
          Server.createTcpServer(
                  "-tcpPort", "0", "-ifNotExists", "-baseDir", folder.toAbsolutePath().toString())
              .start();
      String url = "jdbc:h2:tcp://127.0.0.1:" + server.getPort() + "/./soak;LOCK_TIMEOUT=10000";
      try (Connection connection = DriverManager.getConnection(url)) {
        String version = connection.getMetaData().getDatabaseProductVersion();
        return new Database("H2 " + version, url, folder, List.of(), server::stop);
      }
    } catch (SQLException e) {
      throw new IOException("H2 did not start: " + e.getMessage(), e);
    }
  }

  String name() {
    return name;
  }

  String url() {
    return url;
  }

  List<Long> pids() {
    return pids;
  }

  Connection connect() throws SQLException {
    return DriverManager.getConnection(url);
  }

  Path folder() {
    return folder;
  }

  @Override
  public void close() {
    try {
      server.close();
    } catch (IOException e) {
      throw new SoakException("the database did not stop", e);
    }
  }

  private static void stop(Process process) {
    try {
      // Use SIGINT, because after SIGTERM PostgreSQL waits for its clients to disconnect.
      new ProcessBuilder("kill", "-INT", Long.toString(process.pid())).start().waitFor();
      if (!process.waitFor(10, TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    } catch (IOException e) {
      process.destroyForcibly();
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }
}
