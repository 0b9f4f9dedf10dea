/**
 * {@code paddock doctor}: {@link dev.paddock.cli.doctor.DoctorCommand} reads the options, {@code
 * Examination} finds the servers behind an address and asks each for {@code NodeFacts}, {@code
 * KeyScan} looks at the keys, and {@code Judge} makes {@code Finding}s of what they said.
 *
 * <p>{@code Discovery} finds the topology, and {@code CacheTrial} and {@code LeaseTrial} run real
 * operations. {@code Feature} lists the ACL rules of each feature.
 */
@NullMarked
package dev.paddock.cli.doctor;

import org.jspecify.annotations.NullMarked;
