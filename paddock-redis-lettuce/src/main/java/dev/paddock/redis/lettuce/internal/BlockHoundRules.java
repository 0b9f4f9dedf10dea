/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal;

import reactor.blockhound.BlockHound;
import reactor.blockhound.integration.BlockHoundIntegration;

/** Allows the calls that BlockHound reports as blocking although they wait for no I/O. */
public final class BlockHoundRules implements BlockHoundIntegration {
  private static final String SYSTEM_ENVIRONMENT_CLASS = "dev.paddock.internal.SystemEnvironment";

  /** Called by BlockHound's service loader. */
  public BlockHoundRules() {}

  @Override
  public void applyTo(BlockHound.Builder builder) {
    builder
        // Allow randomLong to read /dev/urandom, which never blocks.
        .allowBlockingCallsInside(SYSTEM_ENVIRONMENT_CLASS, "randomLong")
        // Allow the brief locks that the timer takes on its queue.
        .allowBlockingCallsInside(SYSTEM_ENVIRONMENT_CLASS, "schedule")
        .allowBlockingCallsInside(SYSTEM_ENVIRONMENT_CLASS, "cancel");
  }
}
