/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import java.util.function.BooleanSupplier;

/**
 * The settings that all locks of a registry share.
 *
 * @param options the registry's lease time, without renewal
 * @param renewsTimedLocks whether locks with a time to live are renewed too
 */
public record RegistrySettings(
    LeaseLock leases, LeaseOptions options, BooleanSupplier renewsTimedLocks) {}
