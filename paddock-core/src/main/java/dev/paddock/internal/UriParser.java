/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the parts that the stores' URIs have in common. {@link java.net.URI} cannot split a list
 * of hosts, and its errors quote the password.
 *
 * <p>Errors never quote any part of a URI, and have no cause. An unencoded {@code /}, {@code ?},
 * {@code #} or {@code @} can move part of a password into any other component.
 */
public final class UriParser {
  /** Matches a host and an optional port. Container host names can contain underscores. */
  private static final Pattern HOST_AND_PORT =
      Pattern.compile("([A-Za-z0-9._-]+|\\[[0-9A-Fa-f:.]+])(?::([0-9]+))?");

  private final String store;
  private final String syntaxHelp;

  /** Creates a parser whose errors name the store, and end with the help. */
  public UriParser(String store, String syntaxHelp) {
    this.store = store;
    this.syntaxHelp = syntaxHelp;
  }

  /** The servers as {@code host:port}, and either both a user and a password or neither. */
  public record Authority(List<String> servers, @Nullable String user, @Nullable String password) {
    /** Returns the servers without the credentials. */
    @Override
    public String toString() {
      return String.join(",", servers);
    }
  }

  /** Parses {@code user:password@host:port,host:port}. Credentials and ports are optional. */
  public Authority parseAuthority(String text, int defaultPort) {
    String user = null;
    String password = null;
    int at = text.lastIndexOf('@');
    if (at >= 0) {
      int colon = text.indexOf(':');
      if (colon <= 0 || colon > at) {
        throw malformed("the part before the '@' is not user:password");
      }
      user = percentDecode(text.substring(0, colon));
      password = percentDecode(text.substring(colon + 1, at));
    }
    List<String> servers = new ArrayList<>();
    for (String each : text.substring(at + 1).split(",", -1)) {
      Matcher server = HOST_AND_PORT.matcher(each);
      if (!server.matches()) {
        throw malformed("a host, or its port, is missing or malformed");
      }
      String port = server.group(2);
      servers.add(server.group(1) + ":" + (port == null ? defaultPort : parsePort(port)));
    }
    return new Authority(List.copyOf(servers), user, password);
  }

  public int parsePort(String digits) {
    int port = digits.matches("[0-9]{1,5}") ? Integer.parseInt(digits) : 0;
    if (port < 1 || port > 65_535) {
      throw malformed("the port must be a number from 1 to 65535");
    }
    return port;
  }

  public String percentDecode(String text) {
    try {
      // Escape plus signs, which URLDecoder would turn into spaces.
      return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
    } catch (IllegalArgumentException e) {
      // The cause is dropped, because its message contains part of the password.
      throw malformed("a '%' is not followed by two hexadecimal digits");
    }
  }

  /** Creates the exception for a malformed URI. The reason must not quote any part of the URI. */
  public IllegalArgumentException malformed(String reason) {
    return new IllegalArgumentException(
        "malformed " + store + " URI: " + reason + "; " + syntaxHelp);
  }
}
