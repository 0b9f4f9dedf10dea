/**
 * One caller's read of one key. It is a {@code BlockingCall}, an {@code AsyncCall}, or a {@code
 * ClaimCall} whose caller runs the load itself.
 *
 * <p>{@code LoadStack} detects recursion. {@code FallbackHandler} answers a caller that gets no
 * fresh value, and {@code WaitExceptions} words its exception.
 */
@NullMarked
package dev.paddock.internal.load.call;

import org.jspecify.annotations.NullMarked;
