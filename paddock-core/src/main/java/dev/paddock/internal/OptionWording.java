/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal;

import dev.paddock.StoreException;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Translates the option names in messages into the names that the user configures.
 *
 * <p>Messages are written for plain Java. Their <em>terms</em> are the names of builder methods,
 * such as {@code maxWait}, and the constants of this class. A subclass gives a term another name,
 * such as a Spring property, or says that it does not apply. Add cache keys to a message only after
 * rewording it, because a key could look like a term.
 */
public class OptionWording {
  public static final String PERMITS_TERM = "the limit's permits";
  public static final String FALLBACK_TERM = "Otherwise.fallback";
  public static final String OUTBOX_TERM = "the transactional outbox";
  public static final String CODEC_TERM = "the codec";
  public static final String REFRESH_ON_CALLER_TERM = "refreshOnCaller";

  /** Spring's {@code otherwise=run-method}, which plain Java does not have. */
  public static final String RUN_METHOD_TERM = "runMethod";

  public static final OptionWording PLAIN_JAVA = new OptionWording();

  private static final Pattern TERM_PATTERN =
      Pattern.compile(
          String.join("|", PERMITS_TERM, Pattern.quote(FALLBACK_TERM), OUTBOX_TERM, CODEC_TERM)
              + "|(?<![\\w.\\[-])[a-z]+(?:[A-Z][a-z]+)+\\b");
  private static final ScopedValue<OptionWording> CURRENT = ScopedValue.newInstance();

  protected OptionWording() {}

  /** Returns the wording set by an enclosing {@link #applyWhileBuilding}, or else the default. */
  public static OptionWording current() {
    return CURRENT.orElse(PLAIN_JAVA);
  }

  /**
   * Runs a builder so that the object it creates uses this wording. A scoped value carries the
   * wording, because builders have no public option for it.
   */
  public final <T> T applyWhileBuilding(Supplier<T> builder) {
    return ScopedValue.where(CURRENT, this).call(builder::get);
  }

  /**
   * Returns the name under which the user sets an option, or null if the user cannot set it. A term
   * that is not an option is returned unchanged.
   */
  protected @Nullable String userFacingName(String term) {
    return term.equals("overloadExceptions") || term.equals(RUN_METHOD_TERM) ? null : term;
  }

  /** Returns sentences for the log that say how calls behave while Redis is unreachable. */
  public String outageDescription() {
    return "Each process loads keys independently.";
  }

  /** Returns false if the cache's keys are hashes rather than real Redis keys. */
  public boolean hasUnhashedKeys() {
    return true;
  }

  public final String reword(String text) {
    return TERM_PATTERN
        .matcher(text)
        .replaceAll(term ->
            Matcher.quoteReplacement(
                Objects.requireNonNullElse(userFacingName(term.group()), term.group())));
  }

  /** Like {@link #reword}, but returns "" if the text names an option that the user cannot set. */
  public final String rewordOrOmit(String text) {
    return TERM_PATTERN
            .matcher(text)
            .results()
            .anyMatch(term -> userFacingName(term.group()) == null)
        ? ""
        : reword(text);
  }

  public final <S> S withRewordedErrors(Supplier<S> store) {
    try {
      return store.get();
    } catch (StoreException e) {
      String message = String.valueOf(e.getMessage());
      String reworded = reword(message);
      throw reworded.equals(message)
          ? e
          : new StoreException(reworded, e.getCause(), e.mayHaveHappened());
    }
  }
}
