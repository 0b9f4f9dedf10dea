/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static dev.paddock.redis.lettuce.internal.client.FakeServer.bulk;
import static dev.paddock.redis.lettuce.internal.client.LettuceTransports.open;
import static dev.paddock.testkit.internal.TransportTesting.awaitFailure;
import static dev.paddock.testkit.internal.TransportTesting.bytes;
import static dev.paddock.testkit.internal.TransportTesting.get;
import static dev.paddock.testkit.internal.TransportTesting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.paddock.PaddockInterruptedException;
import dev.paddock.StoreException;
import dev.paddock.internal.cache.protocol.FillStore;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.redis.lettuce.LettuceStoreProvider;
import dev.paddock.spi.StoreKey;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.RealTimeEnvironment;
import dev.paddock.testkit.RedisCommands;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.FaultProxy;
import dev.paddock.testkit.internal.Ports;
import dev.paddock.testkit.internal.TransportTesting;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class LettuceOpenIT {
  private static final String PASSWORD = "hunter22-s3cret";
  private static final byte[][] KEY = {bytes("k")};
  private static final byte[][] NONE = {};

  private static RedisServerProcess server;
  private static RedisServerProcess guarded;
  private static RedisCommands admin;
  private final RealTimeEnvironment environment = RealTimeEnvironment.create();
  private Logs logs;
  private boolean echoing;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
    guarded = RedisServerProcess.start();
    admin = guarded.connect();
    admin.command("ACL", "SETUSER", "boss", "on", ">boss", "~*", "&*", "+@all");
    admin.command("AUTH", "boss", "boss");
    admin.command("ACL", "SETUSER", "default", "resetpass", ">" + PASSWORD);
    admin.command("ACL", "SETUSER", "alice", "on", ">" + PASSWORD, "~*", "&*", "+@all");
    admin.command("ACL", "SETUSER", "deaf", "on", ">" + PASSWORD, "~*", "resetchannels", "+@all");
    admin.command("ACL", "SETUSER", "blind", "on", ">" + PASSWORD, "~*", "&*", "+@all", "-info");
    admin.command(
        "ACL", "SETUSER", "clueless", "on", ">" + PASSWORD, "~*", "&*", "+@all", "-info", "-hello");
    admin.command("ACL", "SETUSER", "fixed", "on", ">" + PASSWORD, "~*", "&*", "+@all", "-select");
  }

  @AfterAll
  static void stop() {
    admin.close();
    guarded.close();
    server.close();
  }

  @BeforeEach
  void log() {
    logs = new Logs();
  }

  /** Checks after every test that the password was not logged. */
  @AfterEach
  void password_isInNoLog() {
    environment.close();
    logs.close();
    assertThat(logs.lines())
        .filteredOn(line -> !(echoing && line.contains(" DEBUG ")))
        .noneMatch(line -> line.contains(PASSWORD));
  }

  /**
   * Exempts Lettuce's DEBUG output from the password check. That output includes every reply, so
   * Paddock cannot hide a password that the server echoes.
   */
  private void allowLettuceToDebugReplies() {
    echoing = true;
  }

  private static String as(String user, String password) {
    return "redis://" + user + ":" + password + "@127.0.0.1:" + guarded.port();
  }

  /** Expects connecting to fail, and checks that no exception contains the password. */
  private StoreException refusal(String uri, Duration connectTimeout) {
    LettuceStoreFactory factory = (LettuceStoreFactory) LettuceRedis.connect(uri);
    Throwable thrown =
        catchThrowable(() ->
            factory.open(environment, new StoreOptions(connectTimeout, Duration.ofSeconds(1))));
    assertThat(thrown).isInstanceOf(StoreException.class);
    assertThat(messages(thrown)).noneMatch(message -> message.contains(PASSWORD));
    assertThat(((StoreException) thrown).mayHaveHappened()).isFalse();
    return (StoreException) thrown;
  }

  private StoreException refusal(String uri) {
    return refusal(uri, TransportTesting.LONG_TIMEOUT_OPTIONS.connectTimeout());
  }

  private static List<String> messages(Throwable thrown) {
    List<String> messages = new ArrayList<>();
    collect(thrown, messages, Collections.newSetFromMap(new IdentityHashMap<>()));
    return messages;
  }

  private static void collect(
      @Nullable Throwable thrown, List<String> messages, Set<Throwable> seen) {
    if (thrown != null && seen.add(thrown)) {
      messages.add(thrown.toString());
      collect(thrown.getCause(), messages, seen);
      for (Throwable suppressed : thrown.getSuppressed()) {
        collect(suppressed, messages, seen);
      }
    }
  }

  @Test
  void storeFromTheProvider_opensOneConnection_andReleasesItOnClose() {
    FillStore store =
        new LettuceStoreProvider()
            .factory(server.uri())
            .open(environment, TransportTesting.LONG_TIMEOUT_OPTIONS);
    assertThat(store.nowMillis(StoreKey.of("k"))).isPositive();
    waitUntil(() -> clients() == 1);
    store.close();

    waitUntil(() -> clients() == 0);
  }

  @Test
  void aclUser_withTheCorrectPassword_connects() throws Exception {
    LettuceTransport transport = open(as("alice", PASSWORD) + "/3", environment);
    assertThat(get(transport.get(KEY[0]))).isNull();
    assertThat(get(transport.eval(bytes("return {'x'}"), KEY, NONE))).hasSize(1);
    assertThat(get(transport.subscribe(KEY[0], message -> {}).ready())).isTrue();
    transport.close();
  }

  @Test
  void defaultUser_withTheCorrectPassword_connects() throws Exception {
    LettuceTransport transport = open(as("", PASSWORD), environment);
    assertThat(get(transport.get(KEY[0]))).isNull();
    transport.close();
  }

  @Test
  void open_withAWrongPassword_errorNamesTheAddressAndSaysToCheckUserAndPassword() {
    assertThat(refusal(as("alice", PASSWORD + "x")))
        .hasMessageContaining("127.0.0.1:" + guarded.port())
        .hasMessageContaining("WRONGPASS")
        .hasMessageContaining("the user or the password (it said: WRONGPASS")
        .hasMessageEndingWith("check both");
  }

  @Test
  void open_withoutTheRequiredPassword_errorSaysToConnectWithUserAndPassword() {
    assertThat(refusal("redis://127.0.0.1:" + guarded.port()))
        .hasMessageContaining("NOAUTH")
        .hasMessageEndingWith("connect with user and password");
  }

  @Test
  void open_withADatabaseIndexOutOfRange_errorNamesTheIndex() {
    assertThat(refusal(server.uri() + "/99"))
        .hasMessageContaining("no database 99")
        .hasMessageContaining("DB index is out of range");
  }

  @Test
  void open_whenTheAclDeniesSelect_errorNamesTheDeniedCommand() {
    assertThat(refusal(as("fixed", PASSWORD) + "/1"))
        .hasMessageContaining("NOPERM")
        .hasMessageContaining("SELECT");
  }

  @Test
  void open_whenTheConnectionIsRefused_errorSaysSoAndNamesTheAddress() throws Exception {
    int port = Ports.reserve();
    assertThat(refusal("redis://u:" + PASSWORD + "@127.0.0.1:" + port))
        .hasMessageContaining("127.0.0.1:" + port)
        .hasMessageContaining("refused")
        .hasCauseInstanceOf(Exception.class);
  }

  @Test
  void open_withAnUnresolvableHost_errorNamesTheHost() {
    assertThat(refusal("redis://u:" + PASSWORD + "@no-such-host.invalid"))
        .hasMessageContaining("no-such-host.invalid:6379")
        .hasMessageContaining("host name");
  }

  @Test
  void serverThatNeverAnswers_endsWithTheConnectTimeout() throws Exception {
    try (ServerSocket deaf = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      long start = System.nanoTime();
      assertThat(
              refusal(
                  "redis://u:" + PASSWORD + "@127.0.0.1:" + deaf.getLocalPort(),
                  Duration.ofMillis(300)))
          .hasMessageContaining("connectTimeout of 300 ms")
          .hasMessageNotContaining("TLS");
      assertThat(System.nanoTime() - start).isLessThan(TimeUnit.SECONDS.toNanos(20));
    }
  }

  @Test
  void tlsUriToAPlainServer_errorMentionsTls() {
    assertThat(refusal(server.uri().replace("redis:", "rediss:"), Duration.ofMillis(500)))
        .hasMessageContaining("TLS");
  }

  @Test
  void sentinelGivenAsAServer_errorSuggestsTheSentinelScheme() throws Exception {
    try (FakeServer sentinel =
        new FakeServer(request ->
            switch (request.get(0)) {
              case "HELLO" -> FakeServer.hello("7.0.15");
              case "CLIENT" -> "+OK\r\n";
              case "INFO" -> bulk("redis_version:7.0.15\r\nredis_mode:sentinel\r\n");
              default -> "-ERR unknown command\r\n";
            })) {
      assertThat(refusal("redis://127.0.0.1:" + sentinel.port()))
          .hasMessageContaining("is a Sentinel")
          .hasMessageContaining("redis-sentinel://");
    }
  }

  @Test
  void open_whileTheRedisProcessIsPaused_failsWithTheConnectTimeout() {
    server.pause();
    try {
      assertThat(refusal(server.uri(), Duration.ofMillis(300)))
          .hasMessageContaining("connectTimeout of 300 ms");
    } finally {
      server.resume();
    }
  }

  @Test
  void serverClosesTheConnection_errorNamesTheAddress() {
    FaultProxy proxy = FaultProxy.to(server.port());
    proxy.refuse(true);
    assertThat(refusal("redis://u:" + PASSWORD + "@127.0.0.1:" + proxy.port()))
        .hasMessageContaining("127.0.0.1:" + proxy.port());
    proxy.close();
  }

  @Test
  void nonRedisServer_causesAStoreException() throws Exception {
    try (FakeServer web = new FakeServer(request -> "HTTP/1.1 400 Bad Request\r\n\r\n")) {
      refusal("redis://u:" + PASSWORD + "@127.0.0.1:" + web.port(), Duration.ofSeconds(2));
    }
  }

  @Test
  void tooOldVersion_isDetectedFromHelloIfInfoIsDenied() throws Exception {
    try (FakeServer old =
        new FakeServer(request ->
            switch (request.get(0)) {
              case "HELLO" -> FakeServer.hello("3.2.9");
              case "CLIENT" -> "+OK\r\n";
              default -> "-NOPERM this user has no permissions\r\n";
            })) {
      assertThat(refusal("redis://127.0.0.1:" + old.port())).hasMessageContaining("3.2.9");
    }
  }

  @Test
  void open_onRedis3WithoutTheHelloCommand_failsAndNamesTheServerVersion() throws Exception {
    allowLettuceToDebugReplies();
    try (FakeServer ancient =
        new FakeServer(request ->
            switch (request.get(0)) {
              case "HELLO" -> "-ERR unknown command `HELLO`, with args: " + request + "\r\n";
              case "AUTH", "PING", "CLIENT" -> "+OK\r\n";
              case "INFO" -> bulk("# Server\r\nredis_version:3.0.504\r\n");
              default -> "-ERR unknown command\r\n";
            })) {
      assertThat(refusal("redis://u:" + PASSWORD + "@127.0.0.1:" + ancient.port()))
          .hasMessageContaining("3.0.504");
    }
  }

  @Test
  void userDeniedInfo_connects() throws Exception {
    LettuceTransport transport = open(as("blind", PASSWORD), environment);
    assertThat(awaitFailure(transport.sendCommand("INFO", "server")))
        .isInstanceOf(RedisReplyException.class);
    assertThat(get(transport.get(KEY[0]))).isNull();
    transport.close();
  }

  @Test
  void userDeniedInfoAndHello_onResp2_connects() throws Exception {
    // Force RESP2, because the RESP3 handshake needs HELLO.
    RedisClient client = RedisClient.create();
    client.setOptions(
        io.lettuce.core.ClientOptions.builder()
            .protocolVersion(io.lettuce.core.protocol.ProtocolVersion.RESP2)
            .build());
    try {
      LettuceTransport transport =
          open(LettuceRedis.using(client, RedisURI.create(as("clueless", PASSWORD))), environment);
      assertThat(get(transport.get(KEY[0]))).isNull();
      transport.close();
    } finally {
      client.shutdown(0, 2, TimeUnit.SECONDS);
    }
  }

  @Test
  void userDeniedPubSub_worksWithoutNotificationsAndWarnsOnce() throws Exception {
    LettuceTransport transport = open(as("deaf", PASSWORD), environment);
    assertThat(get(transport.subscribe(KEY[0], message -> {}).ready())).isFalse();
    assertThat(get(transport.subscribe(KEY[0], message -> {}).ready())).isFalse();
    assertThat(transport.subscriptions().channelCount()).isZero();
    assertThat(get(transport.get(KEY[0]))).isNull();
    assertThat(get(transport.eval(bytes("return {'x'}"), KEY, NONE))).hasSize(1);
    transport.close();

    assertThat(logs.lines().stream().filter(line -> line.contains("refuses subscriptions")))
        .as("one warning, not one for each wait")
        .hasSize(1);
  }

  @Test
  void serverErrorEchoingThePassword_isRedacted() throws Exception {
    allowLettuceToDebugReplies();
    try (FakeServer echo =
        new FakeServer(request -> "-ERR unknown command, with args: " + request + "\r\n")) {
      assertThat(refusal("redis://u:" + PASSWORD + "@127.0.0.1:" + echo.port()))
          .hasMessageContaining(Redactor.REDACTED_MESSAGE);
    }
  }

  /** Redis quotes only the first 128 characters of an unknown command's arguments. */
  @Test
  void serverEchoingTheStartOfALongPassword_isRedacted() {
    allowLettuceToDebugReplies();
    try (RedisServerProcess withoutLogin =
        RedisServerProcess.start("--rename-command", "HELLO", "", "--rename-command", "AUTH", "")) {
      String token = PASSWORD + "x".repeat(200);

      assertThat(refusal("redis://u:" + token + "@127.0.0.1:" + withoutLogin.port()))
          .hasMessageContaining(Redactor.REDACTED_MESSAGE);
    }
  }

  @Test
  @Tag("ci")
  void aclUserDeletedWhileConnected_commandErrorsOmitThePassword() throws Exception {
    admin.command("ACL", "SETUSER", "leaver", "on", ">" + PASSWORD, "~*", "&*", "+@all");
    LettuceTransport transport =
        open(
            LettuceRedis.connect(as("leaver", PASSWORD)),
            environment,
            TransportTesting.SHORT_TIMEOUT_OPTIONS);
    assertThat(get(transport.get(KEY[0]))).isNull();
    admin.command("ACL", "DELUSER", "leaver");
    waitUntil(() -> !transport.gate().isUp());
    waitUntil(() -> {
      Throwable thrown = awaitFailure(transport.get(KEY[0]));
      assertThat(thrown).isInstanceOf(StoreException.class);
      assertThat(messages(thrown)).noneMatch(message -> message.contains(PASSWORD));
      return !((StoreException) thrown).mayHaveHappened();
    });

    // The transport must recover once the user exists again.
    admin.command("ACL", "SETUSER", "leaver", "on", ">" + PASSWORD, "~*", "&*", "+@all");
    waitUntil(() -> get(transport.get(KEY[0]).handle((value, thrown) -> thrown == null)));
    transport.close();
  }

  @Test
  void interruptedThread_opensNothing_andKeepsItsFlag() {
    Thread.currentThread().interrupt();
    assertThatExceptionOfType(PaddockInterruptedException.class)
        .isThrownBy(() -> open(server.uri(), environment));

    assertThat(Thread.interrupted()).isTrue();
    waitUntil(() -> clients() == 0);
  }

  @Test
  void failedOpening_leavesNoThreadAndNoConnection() throws Exception {
    refusal(server.uri() + "/99");
    try (FakeServer old = FakeServer.ofVersion("3.2.9")) {
      refusal("redis://127.0.0.1:" + old.port());
    }
    RedisClient client = RedisClient.create();
    Throwable thrown =
        catchThrowable(() ->
            open(LettuceRedis.using(client, RedisURI.create(server.uri() + "/99")), environment));
    assertThat(thrown).isInstanceOf(StoreException.class);

    waitUntil(() -> clients() == 0);
    client.shutdown(0, 2, TimeUnit.SECONDS);
    waitUntil(() ->
        Thread.getAllStackTraces().keySet().stream()
            .noneMatch(thread -> thread.getName().startsWith("lettuce-")));
  }

  private static long clients() {
    return server
        .console()
        .text("CLIENT", "LIST")
        .lines()
        .filter(line -> !line.contains("cmd=client"))
        .count();
  }
}
