/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.adopt;

import dev.paddock.CacheConfiguration;
import dev.paddock.FillTimeoutException;
import dev.paddock.LoadFailedException;
import dev.paddock.TooManyLoadsException;
import dev.paddock.internal.async.Completions;
import dev.paddock.internal.claim.Claim;
import dev.paddock.spring.boot.internal.load.Outcome;
import dev.paddock.spring.boot.internal.load.UnstoredResult;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Interprets a claim that has ended without a grant. */
final class ClaimAnswers {
  private ClaimAnswers() {}

  /** Returns the bytes of another caller's load, or throws why there are none. */
  static byte[] bytes(CompletableFuture<Claim.Answer> ended, AdoptedCache cache) {
    Claim.Answer answer;
    try {
      answer = ended.join();
    } catch (CompletionException | CancellationException e) {
      throw translate(Completions.unwrap(e), cache);
    }
    if (answer instanceof Claim.Value value) {
      return value.bytes();
    }
    throw answer instanceof Claim.Unstored unstored
            && unstored.note() instanceof UnstoredResult result
        ? result
        : new UnstoredResult(null);
  }

  /** Paddock's own exceptions reach only applications that have configured what causes them. */
  private static RuntimeException translate(Throwable failure, AdoptedCache cache) {
    if (failure.getCause() instanceof Outcome.Failure failed) {
      return failed;
    }
    CacheConfiguration<?, ?> configuration = cache.engine().configuration();
    boolean configured =
        (failure instanceof TooManyLoadsException && configuration.loadLimit() != null)
            || (failure instanceof FillTimeoutException && cache.options().hasMaxWait())
            || (failure instanceof LoadFailedException && !configuration.coolDown().isZero());
    if (configured) {
      return (RuntimeException) failure;
    }
    // An interrupted caller runs its method with the flag set, and must not take the lease for
    // that.
    return new UnstoredResult(
        failure instanceof CancellationException ? Outcome.UNAVAILABLE : Outcome.UNANSWERED);
  }
}
