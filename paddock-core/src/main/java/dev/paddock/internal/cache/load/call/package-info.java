/**
 * One caller's read of one key. It is a {@code BlockingCall}, an {@code AsyncCall}, or a {@code
 * ClaimCall} whose caller runs the load itself.
 *
 * <p>{@code LoadStack} detects recursion.
 */
@NullMarked
package dev.paddock.internal.cache.load.call;

import org.jspecify.annotations.NullMarked;
