/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks;

/** A benchmark that failed or was skipped. */
record Unmeasured(String figure, String reason) {}
