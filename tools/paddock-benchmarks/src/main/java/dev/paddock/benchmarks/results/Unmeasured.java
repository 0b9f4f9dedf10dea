/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.results;

/** A benchmark that failed or was skipped. */
public record Unmeasured(String benchmark, String reason) {}
