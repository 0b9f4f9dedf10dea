/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.UriParser;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses ZooKeeper URIs. Like those of {@link UriParser}, its errors never quote the URI. */
final class ZooKeeperUris {
  private static final String SCHEME = "zookeeper://";
  private static final UriParser PARSER =
      new UriParser(
          "ZooKeeper",
          "write zookeeper://user:password@host1:2181,host2:2181/path and percent-encode special"
              + " characters of user and password");
  private static final int DEFAULT_PORT = 2181;

  /** The quantifier is possessive, because a greedy one would use stack for each segment. */
  private static final Pattern VALID_PATH = Pattern.compile("(?:/[A-Za-z0-9._~-]+)*+");

  private ZooKeeperUris() {}

  /** A parsed URI. The path is empty or like {@code /a/b}; credentials are user:password. */
  record Parsed(String connectString, String path, @Nullable String credentials) {
    /** Returns the servers and the path without the credentials, for use in messages. */
    @Override
    public String toString() {
      return connectString + path;
    }
  }

  static boolean hasZooKeeperScheme(String uri) {
    return uri.regionMatches(true, 0, SCHEME, 0, SCHEME.length());
  }

  static Parsed parse(String uri) {
    requireNonNull(uri, "uri");
    if (!hasZooKeeperScheme(uri)) {
      throw PARSER.malformed("it does not begin with zookeeper://");
    }
    String rest = uri.substring(SCHEME.length());
    // A slash before the last '@' belongs to the credentials.
    int slash = rest.indexOf('/', rest.lastIndexOf('@') + 1);
    UriParser.Authority authority =
        PARSER.parseAuthority(slash < 0 ? rest : rest.substring(0, slash), DEFAULT_PORT);
    String path = slash < 0 ? "" : rest.substring(slash);
    if (path.endsWith("/")) {
      path = path.substring(0, path.length() - 1);
    }
    if (!VALID_PATH.matcher(path).matches()
        || List.of(path.split("/")).contains("..")
        || List.of(path.split("/")).contains(".")) {
      throw PARSER.malformed("the path is malformed");
    }
    String credentials =
        authority.user() == null ? null : authority.user() + ":" + authority.password();
    return new Parsed(String.join(",", authority.servers()), path, credentials);
  }
}
