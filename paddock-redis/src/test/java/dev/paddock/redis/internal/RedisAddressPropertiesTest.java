/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Property tests of the URI parser, with a fixed seed. */
final class RedisAddressPropertiesTest {
  private static final String AWKWARD = "aZ09@:/?#%&=+,;[] .-_\n\"\u00e9\u4e16";

  private final Random random = new Random(6379);

  private String any(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private String text() {
    return random
        .ints(1 + random.nextInt(5), 0, AWKWARD.length())
        .mapToObj(i -> AWKWARD.substring(i, i + 1))
        .collect(Collectors.joining());
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  private RedisAddress address() {
    List<RedisAddress.HostPort> hosts =
        random
            .ints(1 + random.nextInt(3), 1, 65536)
            .mapToObj(port ->
                new RedisAddress.HostPort(
                    any(
                        "localhost",
                        "my_redis",
                        "a-1.example",
                        "127.0.0.1",
                        "[::1]",
                        "[::ffff:127.0.0.1]"),
                    port))
            .toList();
    String primary = any(null, "main", "my-primary.1");
    return new RedisAddress(
        hosts,
        random.nextBoolean(),
        any(null, text()),
        "secret" + text() + "secret",
        primary == null && hosts.size() > 1 ? 0 : random.nextInt(16),
        primary,
        random.nextBoolean() ? Map.of() : Map.of("clientname", text()));
  }

  private String typed(RedisAddress address, String credentials) {
    String suffix = (address.tls() ? "s" : "") + (address.primaryName() == null ? "" : "-sentinel");
    String scheme =
        suffix.isEmpty() && random.nextBoolean()
            ? ""
            : any("redis", "REDIS", "valkey", "Valkey") + suffix + "://";
    return any("", " ", "\t")
        + scheme
        + credentials
        + address.hosts().stream()
            .map(host -> host.name() + ":" + host.port())
            .collect(Collectors.joining(","))
        + (address.database() == 0 ? any("", "/", "/0") : "/" + address.database())
        + (address.parameters().isEmpty()
            ? ""
            : "?clientName=" + encoded(address.parameters().get("clientname")))
        + (address.primaryName() == null ? "" : "#" + address.primaryName())
        + any("", " ", "\r\n");
  }

  private String typed(RedisAddress address) {
    return typed(
        address,
        encoded(Objects.toString(address.user(), "")) + ":" + encoded(address.password()) + "@");
  }

  @Test
  void uriVariants_inSchemeCaseWhitespaceAndDefaults_parseToTheSameAddress() {
    for (int i = 0; i < 2_000; i++) {
      RedisAddress address = address();
      String uri = typed(address);
      assertThat(RedisAddress.parse(uri)).as(uri).isEqualTo(address);
      assertThat(RedisUriText.listsClusterSeeds(uri))
          .as(uri)
          .isEqualTo(address.primaryName() == null && address.hosts().size() > 1);
      assertThat(
              RedisAddress.parse(
                  RedisUriText.withCredentials(
                      typed(address, ""), address.user(), address.password())))
          .isEqualTo(address);
    }
  }

  @Test
  void unencodedPassword_neverLeaksIntoAHostOrAnErrorMessage() {
    int refused = 0;
    for (int i = 0; i < 2_000; i++) {
      RedisAddress address = address();
      String uri =
          typed(address, "user:" + any("", "123/", "123#", "123?") + address.password() + "@");
      try {
        assertThat(RedisAddress.parse(uri).hosts()).as(uri).isEqualTo(address.hosts());
      } catch (IllegalArgumentException e) {
        assertThat(e).hasMessageNotContaining("secret").hasNoCause();
        refused++;
      }
    }
    assertThat(refused).isBetween(100, 1_950);
  }

  @Test
  void randomlyCorruptedUri_parsesToValidHosts_orIsRejectedWithoutShowingThePassword() {
    for (int i = 0; i < 5_000; i++) {
      StringBuilder uri = new StringBuilder(typed(address()));
      int at = random.nextInt(uri.length());
      uri.replace(at, at + random.nextInt(4), any("", text()));
      try {
        assertThat(RedisAddress.parse(uri.toString()).hosts())
            .isNotEmpty()
            .allMatch(host -> host.port() > 0 && host.port() < 65536);
      } catch (IllegalArgumentException e) {
        assertThat(e)
            .hasMessageStartingWith("malformed Redis URI")
            .hasMessageNotContaining("secret");
      }
    }
  }
}
