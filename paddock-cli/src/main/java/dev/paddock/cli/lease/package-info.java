/**
 * Implements {@code paddock lease}. {@code LeaseInspector} talks to Redis, and {@code LeaseView}
 * formats the state of one lease.
 */
@NullMarked
package dev.paddock.cli.lease;

import org.jspecify.annotations.NullMarked;
