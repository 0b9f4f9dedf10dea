/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import static dev.paddock.redis.internal.RedisUriText.PARSER;
import static dev.paddock.redis.internal.RedisUriText.malformed;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A parsed Redis URI, the same for every client. Errors never quote the URI.
 *
 * <p>It accepts more than {@code UriParser.parseAuthority}: a password without a user, an IPv6
 * address with a zone, and an empty port.
 *
 * @param hosts a server, Sentinels, cluster seed nodes or Redlock servers
 * @param primaryName the name that Sentinels know the primary by; null without Sentinels
 * @param parameters decoded values by lower-case name
 */
public record RedisAddress(
    List<HostPort> hosts,
    boolean tls,
    @Nullable String user,
    @Nullable String password,
    int database,
    @Nullable String primaryName,
    Map<String, String> parameters) {
  public static final String CLUSTER_DATABASE_MESSAGE =
      "a cluster has only database 0, except on Valkey 9 with cluster-databases: give a single node there";

  private static final Pattern HOST =
      Pattern.compile("[A-Za-z0-9._-]+|\\[[0-9A-Fa-f.]*:[0-9A-Fa-f:.]+(%[A-Za-z0-9._-]+)?]");
  private static final Pattern URI_PARTS =
      Pattern.compile("([^/?#]*)([^?#]*)(?:\\?([^#]*))?(?:#(.*))?", Pattern.DOTALL);
  private static final Pattern NEEDS_ENCODING = Pattern.compile("[\\s\\p{Cntrl}\"<>\\\\^`{|}]");
  private static final Set<String> ALLOWED_PARAMETERS =
      Set.of("clientname", "libraryname", "libraryversion", "verifypeer");

  /** A host name or IP address (IPv6 in brackets), and a port. */
  public record HostPort(String name, int port) {}

  public enum TlsVerification {
    FULL,
    CA,
    NONE
  }

  /** Parses the URI of a server, of Sentinels or of cluster seed nodes. */
  public static RedisAddress parse(String text) {
    if (!RedisUriText.isRedisUri(text)) {
      throw malformed(
          "it does not begin with redis://, rediss://, redis-sentinel:// or rediss-sentinel://");
    }
    RedisAddress address = parseNormalized(RedisUriText.normalize(text));
    if (address.primaryName == null && address.hosts.size() > 1 && address.database != 0) {
      throw malformed(CLUSTER_DATABASE_MESSAGE);
    }
    return address;
  }

  public static RedisAddress parseRedlock(String text) {
    if (!RedisUriText.hasRedlockScheme(text)) {
      throw malformed("it does not begin with redlock:// or redlocks://");
    }
    return parseNormalized(RedisUriText.normalize(text));
  }

  private static RedisAddress parseNormalized(String uri) {
    int slashes = uri.indexOf("://");
    String scheme = uri.substring(0, slashes).toLowerCase(Locale.ROOT);
    boolean sentinels = scheme.endsWith("-sentinel");
    Matcher parts = URI_PARTS.matcher(uri.substring(slashes + 3));
    if (NEEDS_ENCODING.matcher(uri).find() || !parts.matches()) {
      throw malformed("it contains a space or another character that must be percent-encoded");
    }
    String authority = parts.group(1);
    String path = parts.group(2);
    String fragment = parts.group(4);
    if (path.contains("@") || (fragment != null && (!sentinels || fragment.contains("@")))) {
      throw malformed("it contains a misplaced '/' or '#', perhaps in the password");
    }
    if (!path.matches("(/[0-9]{0,9})?")) {
      throw malformed("the path is not a database number");
    }
    Map<String, String> parameters = parameters(parts.group(3), sentinels);
    String primary =
        parameters.getOrDefault(
            "sentinelmasterid", fragment == null ? null : PARSER.percentDecode(fragment));
    if (sentinels && (primary == null || !primary.matches("[A-Za-z0-9._-]+"))) {
      throw malformed("the name of the primary after '#' is missing or malformed");
    }
    int at = authority.lastIndexOf('@');
    List<HostPort> hosts = new ArrayList<>();
    for (String host : authority.substring(at + 1).split(",", -1)) {
      hosts.add(parseHost(host, sentinels ? 26379 : 6379));
    }
    String credentials = authority.substring(0, Math.max(0, at));
    int colon = credentials.indexOf(':');
    String password = PARSER.percentDecode(credentials.substring(colon + 1));
    return new RedisAddress(
        List.copyOf(hosts),
        scheme.startsWith("rediss") || scheme.equals("redlocks"),
        colon > 0 ? PARSER.percentDecode(credentials.substring(0, colon)) : null,
        password.isEmpty() ? null : password,
        path.length() > 1 ? Integer.parseInt(path.substring(1)) : 0,
        primary,
        parameters);
  }

  private static Map<String, String> parameters(@Nullable String query, boolean sentinels) {
    if (query == null) {
      return Map.of();
    }
    Map<String, String> parameters = new HashMap<>();
    for (String parameter : query.split("[&;]", -1)) {
      int equals = parameter.indexOf('=');
      String name = parameter.substring(0, Math.max(0, equals)).toLowerCase(Locale.ROOT);
      if (name.equals("timeout")) {
        throw malformed("a timeout is set with connectTimeout and commandTimeout of Paddock");
      }
      if (!ALLOWED_PARAMETERS.contains(name) && !(sentinels && name.equals("sentinelmasterid"))) {
        throw malformed("a parameter is neither clientName nor verifyPeer");
      }
      parameters.put(name, PARSER.percentDecode(parameter.substring(equals + 1)));
    }
    return Map.copyOf(parameters);
  }

  private static HostPort parseHost(String text, int defaultPort) {
    int colon = text.lastIndexOf(':');
    boolean hasPort = colon > text.lastIndexOf(']');
    String name = hasPort ? text.substring(0, colon) : text;
    if (!HOST.matcher(name).matches()) {
      throw malformed("a host is missing or malformed (an IPv6 address goes in brackets)");
    }
    if (!hasPort || colon == text.length() - 1) {
      return new HostPort(name, defaultPort);
    }
    return new HostPort(name, PARSER.parsePort(text.substring(colon + 1)));
  }

  public TlsVerification tlsVerification() {
    return switch (parameters.getOrDefault("verifypeer", "full").toLowerCase(Locale.ROOT)) {
      case "full", "true" -> TlsVerification.FULL;
      case "ca" -> TlsVerification.CA;
      case "none", "false" -> TlsVerification.NONE;
      default -> throw malformed("verifyPeer must be FULL, CA or NONE");
    };
  }

  @Override
  public String toString() {
    return hosts + "/" + database;
  }
}
