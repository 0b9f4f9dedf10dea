/**
 * Implements {@code paddock soak}, which checks Paddock's guarantees on real servers under random
 * faults.
 *
 * <p>{@code Soak} starts a {@code Field} and a {@code Crew}, and {@code Nemesis} disrupts both. The
 * workers run {@code Stampede} and {@code Registers}. {@code History} records their messages and
 * passes them to the checks, such as {@code LoadCheck} and {@code FreshnessCheck}.
 */
@NullMarked
package dev.paddock.cli.soak;

import org.jspecify.annotations.NullMarked;
