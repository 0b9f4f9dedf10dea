/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Benchmarks of distributed locks. {@code LockBenchmarks} and {@code Contention} take each {@code
 * LockSample}, and {@code Holds} checks that no two acquisitions overlap. {@code MultiLocks} times
 * calls that lock several keys.
 */
@NullMarked
package dev.paddock.benchmarks.suite.locks;

import org.jspecify.annotations.NullMarked;
