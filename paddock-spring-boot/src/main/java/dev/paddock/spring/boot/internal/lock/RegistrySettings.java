/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import java.util.function.BooleanSupplier;

/** The settings that all locks of a registry share. {@code options} do not enable renewal. */
public record RegistrySettings(
    LeaseLock leaseLock, LeaseOptions options, BooleanSupplier renewsLocksWithTtl) {}
