/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The code that runs in each worker process.
 *
 * <p>{@code WorkerCommand} executes the coordinator's instructions. Its {@code Callers} read
 * through a {@code CacheReader}, such as {@code HandWrittenReader} or {@code PaddockReader}, which
 * loads from the {@code SimulatedDatabase}.
 */
@NullMarked
package dev.paddock.cli.demo.worker;

import org.jspecify.annotations.NullMarked;
