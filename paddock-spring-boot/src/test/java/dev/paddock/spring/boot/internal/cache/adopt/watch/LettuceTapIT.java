/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.adopt.watch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.testkit.RedisClusterProcess;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.SentinelGroup;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ReadFrom;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.ReactiveStringRedisTemplate;
import org.springframework.data.redis.core.StringRedisTemplate;

/** Tests that each delete is reported once, on its sender's thread, however Lettuce routes it. */
@Tag("ci")
@Timeout(120)
final class LettuceTapIT {
  private record Report(String key, Thread thread) {}

  private final List<Report> reports = new CopyOnWriteArrayList<>();
  private final BiConsumer<WatchedCommand, List<String>> listener = this::onCommand;

  private void onCommand(WatchedCommand command, List<String> keys) {
    assertThat(command).isEqualTo(WatchedCommand.DEL);
    keys.forEach(key -> reports.add(new Report(key, Thread.currentThread())));
  }

  @Test
  void delete_onACluster_firstToAShardRedirectedOrAfterAReconnect() {
    try (RedisClusterProcess cluster = RedisClusterProcess.start()) {
      var nodes =
          new RedisClusterConfiguration(
              List.of("127.0.0.1:" + cluster.masters().getFirst().port()));
      withFactories(
          nodes,
          LettuceClientConfiguration.defaultConfiguration(),
          factory -> {
            // These keys are on three different shards.
            assertReportedOnce(factory, "a");
            assertReportedOnce(factory, "b", "c");

            int slot = RedisClusterProcess.slotOf("moved".getBytes(UTF_8));
            cluster.migrate(slot, cluster.otherMaster(slot)).run();
            assertReportedOnce(factory, "moved");

            cluster.masters().forEach(LettuceTapIT::dropClients);
            assertReportedOnce(factory, "a", "b", "c");
          });
    }
  }

  @Test
  void delete_withSentinelAndReplicaReads_firstToThePrimaryOrAfterAReconnect() {
    try (SentinelGroup group = SentinelGroup.start(Duration.ofMinutes(1))) {
      withFactories(
          new RedisSentinelConfiguration(
              SentinelGroup.NAME, Set.of(group.addresses().split(",", -1))),
          LettuceClientConfiguration.builder().readFrom(ReadFrom.REPLICA_PREFERRED).build(),
          factory -> {
            assertReportedOnce(factory, "a");
            dropClients(group.primary());
            assertReportedOnce(factory, "a");
          });
    }
  }

  @Test
  void delete_withStaticReplicas_firstToThePrimary() {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      withFactories(
          new RedisStaticMasterReplicaConfiguration("127.0.0.1", redis.port()),
          LettuceClientConfiguration.defaultConfiguration(),
          factory -> {
            assertReportedOnce(factory, "a");

            reports.clear();
            new ReactiveStringRedisTemplate(factory).delete("b").block();
            assertThat(reports).containsExactly(new Report("b", Thread.currentThread()));
          });
    }
  }

  @Test
  void delete_thatBeginsWithAKeyOfPaddock_isNotParsed() {
    try (RedisServerProcess redis = RedisServerProcess.start()) {
      withFactories(
          new RedisStandaloneConfiguration("127.0.0.1", redis.port()),
          LettuceClientConfiguration.defaultConfiguration(),
          factory -> {
            assertReportedOnce(factory, "pdk", "a");

            reports.clear();
            new StringRedisTemplate(factory).delete(List.of("pdk:lease", "a"));
            assertThat(reports).isEmpty();
          });
    }
  }

  @Test
  void attach_withReplicaReads_keepsTheClientsOtherOptions() {
    ClientOptions options =
        ClientOptions.builder().useHashIndexQueue(false).replayFilter(_ -> true).build();
    var factory =
        new LettuceConnectionFactory(
            new RedisStandaloneConfiguration("127.0.0.1"),
            LettuceClientConfiguration.builder()
                .readFrom(ReadFrom.REPLICA)
                .clientOptions(options)
                .build());
    factory.start();
    try {
      LettuceTap.attach(factory, listener);

      assertThat(factory.getRequiredNativeClient().getOptions())
          .usingRecursiveComparison()
          .ignoringFields("readOnlyCommands")
          .isEqualTo(options);
    } finally {
      factory.destroy();
    }
  }

  /** Runs a test with a factory that connects after it is tapped, and one that connects before. */
  private void withFactories(
      RedisConfiguration servers,
      LettuceClientConfiguration client,
      Consumer<LettuceConnectionFactory> test) {
    for (boolean eager : List.of(false, true)) {
      var factory = new LettuceConnectionFactory(servers, client);
      factory.setEagerInitialization(eager);
      factory.start();
      try {
        assertThat(LettuceTap.attach(factory, listener)).isTrue();
        assertThat(LettuceTap.attach(factory, listener)).isTrue();
        test.accept(factory);
      } finally {
        factory.destroy();
      }
    }
  }

  private void assertReportedOnce(LettuceConnectionFactory factory, String... keys) {
    reports.clear();
    new StringRedisTemplate(factory).delete(List.of(keys));
    assertThat(reports).extracting(Report::key).containsExactlyInAnyOrder(keys);
    assertThat(reports).extracting(Report::thread).containsOnly(Thread.currentThread());
  }

  private static void dropClients(RedisServerProcess server) {
    server.console().command("CLIENT", "KILL", "TYPE", "normal");
  }
}
