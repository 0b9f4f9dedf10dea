/**
 * The rules for waiting. {@code WaitPolicy} decides how long a caller waits and who loads next,
 * from the recent load times and from {@code RecentUnstoredLoads}.
 *
 * <p>{@code FallbackHandler} answers a caller that gets no fresh value, and {@code WaitExceptions}
 * words its exception.
 *
 * <p>{@code FailureClassifier} recognizes an overloaded source, and {@code BlankFailure} stands in
 * for another caller's exception. {@code LoadWarnings} logs slow and failing loads.
 */
@NullMarked
package dev.paddock.internal.cache.load.waiting;

import org.jspecify.annotations.NullMarked;
