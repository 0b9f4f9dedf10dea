/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Paddock;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.ProcessBuilder.Redirect;
import java.lang.reflect.Proxy;
import java.net.URISyntaxException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import tools.jackson.databind.json.JsonMapper;

/** An application in a child JVM that runs on the jars of the last release. */
final class ReleasedProcess<T> implements AutoCloseable {
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final String REPLY = "reply ";

  record Request(String method, List<Object> arguments) {}

  private final Class<T> type;
  private final Process process;

  /**
   * Starts the child JVM. The type selects the application. {@link AdoptedOperations} needs one
   * setting, the name of a {@link Front}, and {@link JobOperations} a holder and a cron expression.
   */
  ReleasedProcess(Class<T> type, String redisUri, String... settings) throws Exception {
    this.type = type;
    String jars = releasedJars();
    List<String> classPath = new ArrayList<>(List.of(location(getClass()), jars + "/*"));
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (entry.endsWith(".jar") && !new File(entry).getName().startsWith("paddock")) {
        classPath.add(entry);
      }
    }
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                String.join(File.pathSeparator, classPath),
                getClass().getName(),
                type.getName(),
                redisUri));
    Collections.addAll(command, settings);
    process = new ProcessBuilder(command).redirectErrorStream(true).start();
    assertThat(Path.of(readReply())).as("the child's paddock-core").startsWith(Path.of(jars));
  }

  /**
   * Returns the folder of the released jars. The lock keeps two test JVMs from both building them.
   */
  private static String releasedJars() throws IOException, InterruptedException {
    try (FileChannel lock = FileChannel.open(Path.of("target/baseline.lock"), CREATE, WRITE)) {
      lock.lock();
      Process baseline =
          new ProcessBuilder("../../.ci/baseline").redirectError(Redirect.INHERIT).start();
      String jars = baseline.inputReader(UTF_8).readLine();
      assertThat(baseline.waitFor()).as("exit code of .ci/baseline").isZero();
      return jars;
    }
  }

  T operations() {
    return type.cast(
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> {
              var request =
                  new Request(
                      method.getName(), arguments == null ? List.of() : Arrays.asList(arguments));
              process.outputWriter(UTF_8).append(JSON.writeValueAsString(request) + "\n").flush();
              return readReply();
            }));
  }

  private String readReply() throws IOException {
    StringBuilder log = new StringBuilder();
    for (String line; (line = process.inputReader(UTF_8).readLine()) != null; ) {
      if (line.startsWith(REPLY)) {
        return JSON.readValue(line.substring(REPLY.length()), String.class);
      }
      log.append(line).append('\n');
    }
    throw new AssertionError("the released process exited:\n" + log);
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }

  private static String location(Class<?> type) throws URISyntaxException {
    return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI()).toString();
  }

  /** Answers requests from standard input until it is closed. */
  public static void main(String[] args) throws Exception {
    BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    Class<?> type = Class.forName(args[0]);
    try (AutoCloseable application = start(type, args)) {
      reply(location(Paddock.class));
      for (String line; (line = requests.readLine()) != null; ) {
        Request request = JSON.readValue(line, Request.class);
        Class<?>[] types =
            Collections.nCopies(request.arguments().size(), String.class).toArray(Class<?>[]::new);
        reply(
            type.getMethod(request.method(), types)
                .invoke(application, request.arguments().toArray()));
      }
    }
  }

  private static AutoCloseable start(Class<?> type, String[] args) throws SQLException {
    if (type == AdoptedOperations.class) {
      return Front.valueOf(args[2]).start(args[1]);
    }
    if (type == JobOperations.class) {
      return new JobApplication(args[1], args[2], args[3]);
    }
    return type == OutboxOperations.class
        ? new OutboxApplication(args[1])
        : new Application(args[1]);
  }

  private static void reply(Object result) {
    System.out.println(REPLY + JSON.writeValueAsString(result));
  }
}
