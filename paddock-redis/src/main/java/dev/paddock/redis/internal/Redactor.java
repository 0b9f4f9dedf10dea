/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import dev.paddock.internal.async.FutureErrors;
import java.net.ConnectException;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Keeps passwords out of error messages. If a server or proxy does not know HELLO or AUTH, its
 * error reply repeats the command's arguments, including the password. The client then puts that
 * reply in a message, cause or suppressed exception.
 *
 * <p>Redis's own form of that reply is withheld whenever it holds a login, because it cuts a long
 * password short, and because the passwords of a credentials provider or an application's client
 * are not known here.
 */
public final class Redactor {
  public static final String REDACTED_MESSAGE =
      "the reason is not shown, because it contains the password";

  private static final Pattern ECHOED_LOGIN =
      Pattern.compile("(?i)unknown command .(AUTH., with args|HELLO., with args.*AUTH)");

  private final List<String> passwords;

  private Redactor(List<String> passwords) {
    this.passwords = passwords;
  }

  /** Returns an instance for a client whose passwords are not accessible. */
  public static Redactor noOp() {
    return new Redactor(List.of());
  }

  public static Redactor of(Collection<String> passwords) {
    return new Redactor(passwords.stream().filter(password -> !password.isEmpty()).toList());
  }

  public @Nullable Throwable nullIfContainsPassword(Throwable thrown) {
    return containsPassword(thrown, Collections.newSetFromMap(new IdentityHashMap<>()))
        ? null
        : thrown;
  }

  /** Describes the exception in one line, which is withheld if it contains a password. */
  public String redactedSummary(Throwable thrown) {
    Throwable failed = FutureErrors.unwrapAll(thrown);
    String message = failed.getMessage();
    if (failed instanceof ConnectException
        && message != null
        && message.startsWith("Connection refused")) {
      return "the connection was refused";
    }
    String text =
        failed.getClass().getSimpleName()
            + (message == null || message.isEmpty() ? "" : ": " + message);
    return redact(text);
  }

  public String redact(String text) {
    return containsPassword(text) ? REDACTED_MESSAGE : text;
  }

  private boolean containsPassword(@Nullable String text) {
    return text != null
        && (passwords.stream().anyMatch(text::contains) || ECHOED_LOGIN.matcher(text).find());
  }

  private boolean containsPassword(@Nullable Throwable thrown, Set<Throwable> seen) {
    if (thrown == null || !seen.add(thrown)) {
      return false;
    }
    if (containsPassword(thrown.toString()) || containsPassword(thrown.getCause(), seen)) {
      return true;
    }
    for (Throwable suppressed : thrown.getSuppressed()) {
      if (containsPassword(suppressed, seen)) {
        return true;
      }
    }
    return false;
  }
}
