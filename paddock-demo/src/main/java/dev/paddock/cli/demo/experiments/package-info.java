/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The demo's scenarios and their pass criteria.
 *
 * <p>{@code Experiments} lists every {@code Experiment}, and {@code Workload} groups them. A run
 * gives a {@code RunResult} with a {@code Verdict}; {@code Verdicts} holds the pass criteria.
 * {@code CustomExperiment} is the one that users compose in the lab.
 */
@NullMarked
package dev.paddock.cli.demo.experiments;

import org.jspecify.annotations.NullMarked;
