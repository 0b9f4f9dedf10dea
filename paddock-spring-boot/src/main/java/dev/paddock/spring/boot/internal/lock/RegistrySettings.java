/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import java.util.function.BooleanSupplier;

/** The settings of a registry's locks. Each lock adds renewal to {@code options} if needed. */
public record RegistrySettings(
    LeaseLock leaseLock, LeaseOptions options, BooleanSupplier renewsLocksWithTtl) {}
