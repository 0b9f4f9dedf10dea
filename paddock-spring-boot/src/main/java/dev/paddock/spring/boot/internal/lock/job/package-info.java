/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Decides which cron jobs of a Spring application are watched, and runs their catch-ups. */
@NullMarked
package dev.paddock.spring.boot.internal.lock.job;

import org.jspecify.annotations.NullMarked;
