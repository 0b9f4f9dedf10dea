/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import static java.util.Objects.requireNonNull;

import dev.paddock.internal.UriParser;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Parses etcd URIs. Like those of {@link UriParser}, its errors never quote the URI. */
final class EtcdUris {
  private static final UriParser PARSER =
      new UriParser(
          "etcd",
          "write etcd://user:password@host1:2379,host2:2379 (etcds:// for TLS) and percent-encode"
              + " special characters of user and password");
  private static final int DEFAULT_PORT = 2379;

  private EtcdUris() {}

  record ParsedUri(
      boolean tls, List<URI> endpoints, @Nullable String user, @Nullable String password) {

    /** Returns the endpoints without the credentials, for use in messages. */
    @Override
    public String toString() {
      List<String> shown = new ArrayList<>();
      endpoints.forEach(endpoint -> shown.add(endpoint.getRawAuthority()));
      return String.join(",", shown);
    }
  }

  static boolean hasEtcdScheme(String uri) {
    return uri.regionMatches(true, 0, "etcd://", 0, 7)
        || uri.regionMatches(true, 0, "etcds://", 0, 8);
  }

  static ParsedUri parse(String uri) {
    requireNonNull(uri, "uri");
    if (!hasEtcdScheme(uri)) {
      throw PARSER.malformed("it does not begin with etcd:// or etcds://");
    }
    int colon = uri.indexOf(':');
    boolean tls = uri.substring(0, colon).toLowerCase(Locale.ROOT).equals("etcds");
    String rest = uri.substring(colon + 3);
    if (rest.endsWith("/")) {
      rest = rest.substring(0, rest.length() - 1);
    }
    UriParser.Authority authority = PARSER.parseAuthority(rest, DEFAULT_PORT);
    String scheme = tls ? "https://" : "http://";
    List<URI> endpoints =
        authority.servers().stream().map(server -> parseEndpoint(scheme + server)).toList();
    return new ParsedUri(tls, endpoints, authority.user(), authority.password());
  }

  private static URI parseEndpoint(String url) {
    try {
      return new URI(url).parseServerAuthority();
    } catch (URISyntaxException e) {
      // The cause is dropped, because its message quotes the host.
      throw PARSER.malformed("a host is malformed");
    }
  }
}
