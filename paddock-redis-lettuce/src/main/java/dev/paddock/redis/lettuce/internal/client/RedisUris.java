/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static dev.paddock.redis.internal.RedisUriText.malformed;
import static java.util.Objects.requireNonNull;

import dev.paddock.redis.internal.ConnectErrors;
import dev.paddock.redis.internal.Redactor;
import dev.paddock.redis.internal.RedisAddress;
import dev.paddock.redis.internal.RedisUriText;
import dev.paddock.spi.StoreOptions;
import io.lettuce.core.RedisCredentials;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslVerifyMode;
import io.lettuce.core.StaticCredentialsProvider;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/** Parses, validates and copies Lettuce's URIs. Error messages never quote a URI. */
public final class RedisUris {
  private RedisUris() {}

  /**
   * Reads {@code redlock://user:password@host1:6379,host2:6379/0}, or {@code redlocks://} for TLS:
   * one URI for each server, all with the same user, password, database and parameters.
   */
  public static List<RedisURI> parseRedlock(String text) {
    return uriPerHost(RedisAddress.parseRedlock(text));
  }

  public static RedisURI parse(String text) {
    RedisAddress address = RedisAddress.parse(text);
    if (address.primaryName() == null) {
      if (address.hosts().size() > 1) {
        throw malformed("it lists several hosts where one is expected");
      }
      return uriPerHost(address).get(0);
    }
    RedisURI.Builder uri = builderWithSettings(address).withSentinelMasterId(address.primaryName());
    address.hosts().forEach(host -> uri.withSentinel(RedisURI.create(host.name(), host.port())));
    // Apply the TLS settings again, so that they cover the Sentinels too.
    return validatedCopy(applyTls(uri, address).build());
  }

  private static List<RedisURI> uriPerHost(RedisAddress address) {
    return address.hosts().stream()
        .map(host ->
            builderWithSettings(address).withHost(host.name()).withPort(host.port()).build())
        .toList();
  }

  @SuppressWarnings("deprecation") // Deprecated in Lettuce 7.9, but 6.6 lacks the replacement.
  private static RedisURI.Builder builderWithSettings(RedisAddress address) {
    LettuceVersion.requireSupported();
    RedisURI.Builder uri = applyTls(RedisURI.builder(), address).withDatabase(address.database());
    String password = address.password();
    if (password != null) {
      // With Lettuce 7's own provider, each handshake would need a thread of the common pool.
      uri.withAuthentication(new StaticCredentialsProvider(address.user(), password.toCharArray()));
    }
    address
        .parameters()
        .forEach((name, value) -> {
          switch (name) {
            case "clientname" -> uri.withClientName(value);
            case "libraryname" -> uri.withLibraryName(value);
            case "libraryversion" -> uri.withLibraryVersion(value);
            default -> {}
          }
        });
    return uri;
  }

  private static RedisURI.Builder applyTls(RedisURI.Builder uri, RedisAddress address) {
    return uri.withSsl(address.tls())
        .withVerifyPeer(SslVerifyMode.valueOf(address.tlsVerification().name()));
  }

  /** Copies the seed URIs. All of them get the first URI's settings, except for host and port. */
  public static List<RedisURI> validatedSeedCopies(Collection<RedisURI> nodes) {
    List<RedisURI> seeds = new ArrayList<>();
    for (RedisURI node : nodes) {
      RedisURI own = validatedCopy(node);
      if (hasSentinels(own)) {
        throw new IllegalArgumentException("the URI of a cluster node must not list Sentinels");
      }
      if (own.getDatabase() != 0) {
        throw new IllegalArgumentException(RedisAddress.CLUSTER_DATABASE_MESSAGE);
      }
      RedisURI first = seeds.isEmpty() ? own : seeds.get(0);
      seeds.add(RedisURI.builder(first).withHost(own.getHost()).withPort(own.getPort()).build());
    }
    if (seeds.isEmpty()) {
      throw new IllegalArgumentException("specify at least one cluster node");
    }
    return List.copyOf(seeds);
  }

  /** Reads {@code redis://user:password@host:6379,host:6379}: one URI for each host. */
  public static List<RedisURI> parseSeedList(String text) {
    return uriPerHost(RedisAddress.parse(text));
  }

  static ConnectErrors connectErrorsFor(RedisURI uri, Redactor redactor, StoreOptions options) {
    return new ConnectErrors(
        "Redis at " + address(uri),
        uri.getDatabase(),
        uri.isSsl(),
        redactor,
        options,
        LettuceErrors.INSTANCE);
  }

  /** Collects the passwords to hide in messages. It never waits for a credentials provider. */
  static Redactor redactorFor(RedisURI uri) {
    List<String> passwords = new ArrayList<>();
    collectPasswords(uri, passwords);
    for (RedisURI sentinel : uri.getSentinels()) {
      collectPasswords(sentinel, passwords);
    }
    return Redactor.of(passwords);
  }

  @SuppressWarnings("deprecation") // Deprecated in Lettuce 7.9, but 6.6 lacks the replacement.
  private static void collectPasswords(RedisURI uri, List<String> passwords) {
    RedisCredentials credentials = null;
    try {
      credentials = uri.getCredentialsProvider().resolveCredentials().toFuture().getNow(null);
    } catch (RuntimeException e) {
      // Skip a failing credentials provider. Connecting will report its error.
      return;
    }
    if (credentials != null && credentials.hasPassword() && credentials.getPassword().length > 0) {
      passwords.add(new String(credentials.getPassword()));
    }
  }

  /** Validates a URI and returns a copy, because RedisURI is mutable. */
  public static RedisURI validatedCopy(RedisURI uri) {
    requireNonNull(uri, "uri");
    if (uri.getSentinels().isEmpty() && uri.getSentinelMasterId() == null) {
      checkHost(uri, "the RedisURI");
      return copyWithTimeout(uri, uri.getTimeout());
    }
    String name = uri.getSentinelMasterId();
    if (uri.getSentinels().isEmpty() || name == null || name.isEmpty()) {
      throw new IllegalArgumentException(
          "the RedisURI must name both Sentinels and the primary they watch over, or neither");
    }
    if (uri.getHost() != null || uri.getSocket() != null) {
      throw new IllegalArgumentException("the RedisURI names both a server and Sentinels");
    }
    for (RedisURI sentinel : uri.getSentinels()) {
      checkHost(sentinel, "the RedisURI of a Sentinel");
    }
    return copyWithTimeout(uri, uri.getTimeout());
  }

  private static void checkHost(RedisURI uri, String what) {
    if (uri.getSocket() != null || uri.getHost() == null || uri.getHost().isEmpty()) {
      throw new IllegalArgumentException(what + " names no host");
    }
    if (uri.getPort() < 1 || uri.getPort() > 65535) {
      throw new IllegalArgumentException(
          "the port of " + what + " must be between 1 and 65535, is " + uri.getPort());
    }
  }

  static boolean hasSentinels(RedisURI uri) {
    return !uri.getSentinels().isEmpty();
  }

  /** Returns a copy with another timeout, which Lettuce applies to the handshake. */
  static RedisURI copyWithTimeout(RedisURI uri, Duration timeout) {
    RedisURI.Builder builder = RedisURI.builder(uri).withTimeout(timeout);
    if (!hasSentinels(uri)) {
      return builder.build();
    }
    // The builder drops the original URI's Sentinels, and overwrites the TLS settings of any added
    // Sentinel. So build with a placeholder Sentinel, then swap in copies of the real Sentinels.
    List<RedisURI> sentinels =
        uri.getSentinels().stream().map(sentinel -> copyWithTimeout(sentinel, timeout)).toList();
    RedisURI copy =
        builder
            .withSentinel(RedisURI.create(uri.getSentinels().get(0).getHost(), 1))
            .withSentinelMasterId(uri.getSentinelMasterId())
            .build();
    copy.getSentinels().clear();
    copy.getSentinels().addAll(sentinels);
    return copy;
  }

  /** Splits the timeout evenly, so that a hanging Sentinel leaves time for the other servers. */
  static Duration connectTimeoutPerServer(RedisURI uri, Duration connectTimeout) {
    return connectTimeout.dividedBy(uri.getSentinels().size() + 1L);
  }

  public static String address(RedisURI uri) {
    if (hasSentinels(uri)) {
      return uri.getSentinelMasterId()
          + " of the Sentinels "
          + uri.getSentinels().stream().map(RedisUris::address).collect(Collectors.joining(","));
    }
    return RedisUriText.formatAddress(uri.getHost(), uri.getPort());
  }
}
