/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Controls the worker processes.
 *
 * <p>An experiment uses its {@code ExperimentContext} to start each {@code Round} of reads. {@code
 * WorkerPool} holds a {@code WorkerProcess} for each worker, and {@code WarmUp} describes the reads
 * that precede a measurement.
 */
@NullMarked
package dev.paddock.cli.demo.coordinator;

import org.jspecify.annotations.NullMarked;
