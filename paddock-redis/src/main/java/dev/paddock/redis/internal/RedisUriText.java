/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.internal.UriParser;
import java.net.URLEncoder;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Client-independent helpers for the text of Redis URIs. Errors never quote any part of a URI. */
public final class RedisUriText {
  static final UriParser PARSER =
      new UriParser(
          "Redis",
          "write redis://user:password@host:6379/0 (rediss:// for TLS) and percent-encode special"
              + " characters of user and password. With Sentinels:"
              + " redis-sentinel://user:password@host1:26379,host2:26379/0#name-of-the-primary");

  /** Matches an address without a scheme. It needs a port, or any word would pass for a host. */
  private static final Pattern HOST_AND_PORT = Pattern.compile("[^/?#]+:[0-9]+([/?].*)?");

  private static final String SENTINEL_SCHEME = "redis-sentinel://";
  private static final String SENTINEL_TLS_SCHEME = "rediss-sentinel://";
  private static final String REDLOCK_SCHEME = "redlock://";
  private static final String REDLOCK_TLS_SCHEME = "redlocks://";

  private RedisUriText() {}

  /** Strips whitespace, adds {@code redis://} to {@code host:port}, and maps Valkey's schemes. */
  static String normalize(String input) {
    String uri = requireNonNull(input, "uri").strip();
    if (!uri.contains("://")) {
      return HOST_AND_PORT.matcher(uri).matches() ? "redis://" + uri : uri;
    }
    return uri.replaceFirst("(?i)^valkey", "redis");
  }

  public static boolean isRedisUri(String input) {
    String uri = normalize(input);
    return uri.regionMatches(true, 0, "redis://", 0, 8)
        || uri.regionMatches(true, 0, "rediss://", 0, 9)
        || hasSentinelScheme(uri);
  }

  public static boolean hasSentinelScheme(String input) {
    String uri = normalize(input);
    return uri.regionMatches(true, 0, SENTINEL_SCHEME, 0, SENTINEL_SCHEME.length())
        || uri.regionMatches(true, 0, SENTINEL_TLS_SCHEME, 0, SENTINEL_TLS_SCHEME.length());
  }

  public static boolean hasRedlockScheme(String input) {
    String uri = normalize(input);
    return uri.regionMatches(true, 0, REDLOCK_SCHEME, 0, REDLOCK_SCHEME.length())
        || uri.regionMatches(true, 0, REDLOCK_TLS_SCHEME, 0, REDLOCK_TLS_SCHEME.length());
  }

  /**
   * Adds a user and password to a URI, where it lacks them. In {@code redis://name@host}, this
   * method takes {@code name} as the user, although clients take it as the password.
   *
   * @param input a URI, which may be malformed
   * @param password null or empty for none
   * @throws IllegalArgumentException if the URI names a different user, or the user has no
   *     password. Without a password, a client would silently connect as the default user
   */
  public static String withCredentials(
      String input, @Nullable String user, @Nullable String password) {
    String text = normalize(input);
    int slashes = text.indexOf("://");
    if (slashes < 0) {
      return text;
    }
    int from = slashes + 3;
    int at = Math.max(from, text.lastIndexOf('@'));
    String given = text.substring(from, at);
    int colon = given.indexOf(':');
    String name = colon < 0 ? given : given.substring(0, colon);
    String secret = colon < 0 ? "" : given.substring(colon + 1);
    if (user != null && !user.isEmpty()) {
      if (!name.isEmpty() && !name.equals(percentEncode(user))) {
        throw new IllegalArgumentException(
            "a user is set both in the URI and separately: remove one");
      }
      name = percentEncode(user);
    }
    if (secret.isEmpty() && password != null) {
      secret = percentEncode(password);
    }
    if (secret.isEmpty()) {
      if (name.isEmpty()) {
        return text;
      }
      throw new IllegalArgumentException(
          "there is a user and no password (a password alone is written redis://:password@host)");
    }
    String hosts = text.substring(text.startsWith("@", at) ? at + 1 : at);
    return text.substring(0, from) + name + ":" + secret + "@" + hosts;
  }

  private static String percentEncode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  public static boolean listsClusterSeeds(String text) {
    return isRedisUri(text)
        && !hasSentinelScheme(text)
        && hostsAndPorts(normalize(text)).indexOf(',') >= 0;
  }

  private static String hostsAndPorts(String text) {
    int from = text.indexOf("://") + 3;
    return text.substring(Math.max(from, text.lastIndexOf('@') + 1), authorityEnd(text));
  }

  private static int authorityEnd(String text) {
    int from = Math.max(text.indexOf("://") + 3, text.lastIndexOf('@') + 1);
    int end = from;
    while (end < text.length() && "/?#".indexOf(text.charAt(end)) < 0) {
      end++;
    }
    return end;
  }

  /** Creates the exception for a malformed URI. The reason must not quote any part of the URI. */
  public static IllegalArgumentException malformed(String what) {
    return PARSER.malformed(what);
  }

  public static String formatAddress(String host, int port) {
    boolean bareIpv6 = host.indexOf(':') >= 0 && !host.startsWith("[");
    return (bareIpv6 ? "[" + host + "]" : host) + ":" + port;
  }
}
