/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.cli.demo.setup.DemoException;
import io.lettuce.core.RedisURI;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class RedisAddressTest {
  private static String user(RedisURI uri) {
    var credentials = uri.getCredentialsProviderAsync().resolveCredentialsAsync();
    return credentials.toCompletableFuture().join().getUsername();
  }

  @ParameterizedTest
  @CsvSource({
    "redis://localhost,localhost,6379,0,false",
    "REDIS://localhost:6380/2,localhost,6380,2,false",
    "rediss://user:pass@example.org:6390,example.org,6390,0,true",
    "redis://:un@escaped@127.0.0.1:6380,127.0.0.1,6380,0,false",
    "redis://my_redis:6380/1,my_redis,6380,1,false",
    "redis://my_redis,my_redis,6379,0,false"
  })
  void parse_uri_yieldsHostPortDatabaseAndTls(
      String text, String host, int port, int database, boolean tls) {
    List<RedisURI> uris = RedisAddress.parse(text);
    assertThat(uris).hasSize(1);
    RedisURI uri = uris.get(0);
    assertThat(uri.getHost()).isEqualTo(host);
    assertThat(uri.getPort()).isEqualTo(port);
    assertThat(uri.getDatabase()).isEqualTo(database);
    assertThat(uri.isSsl()).isEqualTo(tls);
  }

  @Test
  @Tag("ci")
  void awaitLocalServer_serverNeverAnswers_throwsSayingThatTheMachineIsTooBusy() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String uri = "redis://127.0.0.1:" + silent.getLocalPort();
      assertThatThrownBy(() -> RedisAddress.awaitLocalServer(uri, Duration.ofSeconds(1)))
          .isInstanceOf(DemoException.class)
          .hasMessage(
              "the demo's own Redis did not answer within 1 s: this machine is too busy;"
                  + " try again");
    }
  }

  @Test
  void parse_severalNodes_yieldsOneUriEachWithSharedCredentialsAndOptions() {
    List<RedisURI> uris =
        RedisAddress.parse("RedisS://app:s,cr@t@node1:7001,node_2:7002,node3?verifyPeer=CA");
    assertThat(uris).extracting(RedisURI::getHost).containsExactly("node1", "node_2", "node3");
    assertThat(uris).extracting(RedisURI::getPort).containsExactly(7001, 7002, 6379);
    assertThat(uris)
        .allSatisfy(uri -> {
          assertThat(uri.isSsl()).isTrue();
          assertThat(user(uri)).isEqualTo("app");
          assertThat(uri.getVerifyMode()).hasToString("CA");
        });
  }

  @Test
  void parse_sentinelUri_yieldsOneUriListingAllSentinels() {
    List<RedisURI> uris =
        RedisAddress.parse("redis-sentinel://app:secret@s1:26379,s2:26380/3#mymaster");
    assertThat(uris).hasSize(1);
    RedisURI uri = uris.get(0);
    assertThat(uri.getSentinelMasterId()).isEqualTo("mymaster");
    assertThat(uri.getSentinels()).extracting(RedisURI::getHost).containsExactly("s1", "s2");
    assertThat(uri.getSentinels()).extracting(RedisURI::getPort).containsExactly(26379, 26380);
    assertThat(uri.getDatabase()).isEqualTo(3);
    assertThat(user(uri)).isEqualTo("app");
  }

  @ParameterizedTest
  @ValueSource(strings = {"cache:6380", " valkey://cache:6380 "})
  void parse_commonAddressSpellings_areAccepted(String uri) {
    assertThat(RedisAddress.parse(uri))
        .extracting(each -> each.getHost() + ":" + each.getPort())
        .containsExactly("cache:6380");
  }
}
