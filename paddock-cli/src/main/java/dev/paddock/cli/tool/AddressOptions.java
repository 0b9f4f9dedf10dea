/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.tool;

import dev.paddock.cli.common.Certificates;
import dev.paddock.cli.common.Durations;
import io.lettuce.core.RedisURI;
import java.io.Console;
import java.io.File;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options for connecting to Redis. The password can come from the environment or a prompt. */
public final class AddressOptions {
  /** The environment variable that supplies the URI when {@code --redis} is absent. */
  public static final String URI_VARIABLE = "PADDOCK_REDIS_URI";

  /** The environment variable that supplies the password when the URI has none. */
  public static final String PASSWORD_VARIABLE = "PADDOCK_REDIS_PASSWORD";

  /** The end of the help text of every command that has these options. */
  public static final String COMMON_HELP =
      """
      An internal error or a failed build exits with 70, and Ctrl-C with 130.

      TIME needs a unit, as in 500ms, 1.5s, 5min, 1h30m, 7d or PT1M.
      Other users of this machine can see your arguments, so keep passwords out of URIs. All nodes,
      except Sentinels, get the same password. The Redis user needs the ACL rules for "tools".
      Without --cert and --cacert, TLS uses the JVM's key store and trust store, as in
      JDK_JAVA_OPTIONS='-Djavax.net.ssl.keyStore=FILE -Djavax.net.ssl.keyStorePassword=...'.
      NO_COLOR turns colors off, and CLICOLOR_FORCE=1 turns them on.\
      """;

  private static final Duration TIMEOUT_MIN = Duration.ofMillis(10);
  private static final Duration TIMEOUT_MAX = Duration.ofMinutes(5);

  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec spec;

  @Option(
      names = "--redis",
      paramLabel = "URI",
      description =
          "redis://user@host:6379/0 (rediss:// for TLS), redis-sentinel://host,host/0#name,"
              + " nodes of a cluster redis://host,host, or redlock://host,host,host; default:"
              + " the environment variable "
              + URI_VARIABLE
              + ". The password comes from "
              + PASSWORD_VARIABLE
              + " or --ask-password")
  private @Nullable String redis;

  @Option(
      names = "--redlock",
      paramLabel = "URI",
      arity = "1..*",
      description =
          "all servers of a Redlock, one redis:// URI each, spelled as in the application")
  private List<String> redlock = new ArrayList<>();

  @Option(names = "--user", paramLabel = "NAME", description = "ACL user, if the URI has none")
  private @Nullable String user;

  @Option(
      names = "--ask-password",
      description =
          "prompt for the password instead of reading "
              + PASSWORD_VARIABLE
              + " (a password in the URI takes precedence)")
  private boolean askPassword;

  @Option(names = "--cert", paramLabel = "FILE", description = "client certificate for TLS, in PEM")
  private @Nullable File cert;

  @Option(names = "--key", paramLabel = "FILE", description = "private key of --cert, in PEM")
  private @Nullable File key;

  @Option(
      names = "--cacert",
      paramLabel = "FILE",
      description = "certificate authority that has signed the server's certificate, in PEM")
  private @Nullable File cacert;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "5s",
      converter = Durations.class,
      description = "timeout for connecting and for each command (default: ${DEFAULT-VALUE})")
  private Duration timeout = Duration.ofSeconds(5);

  private Map<String, String> environment = System.getenv();

  /** Replaces the environment variables, for tests. */
  public void environment(Map<String, String> variables) {
    environment = Map.copyOf(variables);
  }

  public Duration timeout() {
    if (timeout.compareTo(TIMEOUT_MIN) < 0 || timeout.compareTo(TIMEOUT_MAX) > 0) {
      throw usageError("--timeout: must be from 10ms to 5m");
    }
    return timeout;
  }

  /** Returns whether an option or the environment names a server. */
  public boolean hasAddress() {
    return redis != null
        || !redlock.isEmpty()
        || !environment.getOrDefault(URI_VARIABLE, "").isEmpty();
  }

  /** Returns whether the address is that of etcd, ZooKeeper or a Redlock. */
  public boolean namesOtherLockStore() {
    return !redlock.isEmpty() || uri().matches("(?is)\\s*(etcd|zookeeper|redlock)s?://.*");
  }

  private String uri() {
    return redis == null ? environment.getOrDefault(URI_VARIABLE, "") : redis;
  }

  /**
   * Returns the Redis address.
   *
   * @throws ParameterException if the options are invalid; the message contains no password
   */
  public Address address() {
    Address address = parseMainAddress();
    if ((cert != null || cacert != null)
        && address.redisUris().stream().noneMatch(RedisURI::isSsl)) {
      throw usageError("--cert and --cacert need a URI with TLS, such as rediss://host:6379");
    }
    return address;
  }

  private Address parseMainAddress() {
    if (redis != null && !redlock.isEmpty()) {
      throw usageError("--redis and --redlock are mutually exclusive");
    }
    try {
      if (!redlock.isEmpty()) {
        return Address.redlock(redlock, user, password(), certificates());
      }
      if (uri().isEmpty()) {
        throw usageError("no server given: pass --redis URI or set " + URI_VARIABLE);
      }
      return Address.of(uri(), user, password(), certificates());
    } catch (IllegalArgumentException e) {
      throw usageError(
          (redlock.isEmpty() ? "--redis: " : "--redlock: ") + withLoginAdvice(e.getMessage()));
    }
  }

  public static String withLoginAdvice(@Nullable String message) {
    String text = String.valueOf(message);
    String advice = loginAdvice(text);
    return advice.isEmpty() ? text : text + "; " + advice;
  }

  /** Returns advice on passing credentials, or "" if the error is about something else. */
  public static String loginAdvice(String message) {
    if (message.contains("authentication with a Sentinel failed")) {
      return "this tool cannot log in to Sentinels: pass the primary's address to --redis";
    }
    if (message.contains("client certificate")) {
      return "pass the certificate with --cert and --key, or in the JVM's key store";
    }
    if (message.contains("trust store knows the issuer")) {
      return "if the issuer is your own, pass its certificate with --cacert";
    }
    return message.contains("the user or the password")
            || message.contains("wants a password")
            || message.contains("a user and no password")
        ? "set " + PASSWORD_VARIABLE + " or use --ask-password, and --user for the user"
        : "";
  }

  /**
   * Parses a second URI, such as that of {@code --old-primary}, with the same credentials.
   *
   * @throws ParameterException if the URI is malformed; the message does not include it
   */
  public Address parseAddress(String option, String uri) {
    try {
      return Address.of(uri, user, password(), certificates());
    } catch (IllegalArgumentException e) {
      throw usageError(option + ": " + withLoginAdvice(e.getMessage()));
    }
  }

  private Certificates certificates() {
    return new Certificates(cert, key, cacert);
  }

  private @Nullable String promptedPassword;

  @SuppressWarnings("SystemConsoleNull") // System.console() can be null.
  private @Nullable String password() {
    if (!askPassword) {
      return environment.get(PASSWORD_VARIABLE);
    }
    if (promptedPassword == null) {
      Console console = System.console();
      char[] typed = console == null ? null : console.readPassword("Password: ");
      if (typed == null) {
        throw usageError("--ask-password needs a terminal; set " + PASSWORD_VARIABLE);
      }
      promptedPassword = new String(typed);
    }
    return promptedPassword;
  }

  private ParameterException usageError(String message) {
    if (spec == null) {
      throw new IllegalStateException(message);
    }
    return new ParameterException(spec.commandLine(), message);
  }
}
