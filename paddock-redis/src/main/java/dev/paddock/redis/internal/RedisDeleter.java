/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.paddock.internal.claim.Deleter;
import dev.paddock.redis.AdoptedForm;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The Redis commands of a {@link Deleter}, over whatever connection the application uses. */
public abstract class RedisDeleter implements Deleter {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");
  private static final byte[] REVOKE = script("adopted_revoke");
  private static final byte[] DELETE = script("adopted_delete");

  /** Spares no key. */
  public static final Sweep EVERYTHING = only(key -> true);

  private final AtomicBoolean refused = new AtomicBoolean();

  protected abstract CompletionStage<?> del(byte[] key);

  /** Sends a script with one key. */
  protected abstract CompletionStage<?> eval(byte[] script, byte[] key, byte[]... args);

  /** Lists the keys that match, and deletes those that the sweep returns. */
  protected abstract CompletionStage<?> sweep(byte[] pattern, Sweep sweep);

  /** Whether a failure is anything but an error reply. */
  protected abstract boolean isOutage(Throwable failure);

  @Override
  public boolean isDirect() {
    return true;
  }

  @Override
  public CompletionStage<?> revoke(byte[] key, @Nullable String owner, @Nullable String replaces) {
    byte[] lease = AdoptedForm.leaseKey(key);
    return revocation(
        owner == null
            ? del(lease)
            : orIfRefused(
                eval(REVOKE, lease, ascii(owner), ascii(replaces == null ? "" : replaces)),
                failure -> del(lease)));
  }

  @Override
  public CompletionStage<?> revokeAll(byte[] pattern, Predicate<byte[]> spared) {
    return revocation(
        sweep(AdoptedForm.leasePattern(pattern), only(lease -> !spared.test(valueKey(lease)))));
  }

  @Override
  public CompletionStage<?> delete(byte[] key, @Nullable String keep) {
    return keep == null
        ? del(key)
        : orIfRefused(eval(DELETE, key, ascii(keep)), failure -> del(key));
  }

  @Override
  public CompletionStage<?> deleteAll(byte[] pattern, Sweep sweep) {
    return sweep(pattern, sweep);
  }

  /** Continues with another command if the server answered with an error. */
  protected final CompletionStage<?> orIfRefused(
      CompletionStage<?> first, Function<Throwable, CompletionStage<?>> second) {
    return first
        .thenApply(reply -> true)
        .exceptionallyCompose(
            failure ->
                isOutage(failure)
                    ? CompletableFuture.failedFuture(failure)
                    : second.apply(failure).thenApply(reply -> true));
  }

  private CompletionStage<?> revocation(CompletionStage<?> command) {
    return orIfRefused(
        command.thenRun(() -> refused.set(false)),
        failure -> {
          if (!refused.getAndSet(true)) {
            LOGGER.log(
                System.Logger.Level.WARNING,
                "Redis refused to revoke a lease, so a load in progress may store its value after"
                    + " an eviction. Check that it accepts writes and that its ACL allows pdk:* keys.");
          }
          return completedFuture(true);
        });
  }

  /** A slot tag has no braces, so the first closing one ends it, and a colon follows. */
  private static byte[] valueKey(byte[] lease) {
    int end = new String(lease, ISO_8859_1).indexOf('}');
    return Arrays.copyOfRange(lease, end + 2, lease.length);
  }

  private static Sweep only(Predicate<byte[]> test) {
    return new Sweep() {
      @Override
      public List<byte[]> beginBatch(List<byte[]> found) {
        return found.stream().filter(test).toList();
      }

      @Override
      public void endBatch() {}
    };
  }

  private static byte[] ascii(String text) {
    return text.getBytes(US_ASCII);
  }

  private static byte[] script(String name) {
    try (InputStream in = AdoptedForm.class.getResourceAsStream(name + ".lua")) {
      return requireNonNull(in, name).readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
