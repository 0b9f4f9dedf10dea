/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The record of each cron job's last run, and the check that reports and catches up on it. Start
 * with {@link dev.paddock.internal.lock.job.JobWatch}.
 */
@NullMarked
package dev.paddock.internal.lock.job;

import org.jspecify.annotations.NullMarked;
