/**
 * Implements {@code paddock doctor}. {@code Doctor} coordinates the checks: {@code Discovery} finds
 * the servers, {@code ServerChecks} assesses their state, and {@code CacheTrial} and {@code
 * LeaseTrial} run real operations. {@code Feature} lists the ACL rules.
 */
@NullMarked
package dev.paddock.cli.doctor;

import org.jspecify.annotations.NullMarked;
