/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Implements {@code paddock demo}, which compares hand-written caching recipes with Paddock across
 * several JVMs.
 *
 * <p>{@code DemoCommand} parses the options, and {@code Demo} runs the experiments. Each gives a
 * {@code Row} of the {@code Table} or the {@code JsonReport}. {@code LiveDemo} runs a {@code
 * LivePlan} for the lab.
 *
 * <p>Each subpackage uses only those listed after it:
 *
 * <ul>
 *   <li>{@code experiments}: the scenarios and their pass criteria
 *   <li>{@code coordinator}: control of the worker processes
 *   <li>{@code worker}: the code that runs in each worker process
 *   <li>{@code measurement}: the workers' messages and statistics about them
 *   <li>{@code redis}: Redis servers, connections and command counts
 *   <li>{@code protocol}: the messages between the processes
 *   <li>{@code setup}: the settings of a run
 * </ul>
 */
@NullMarked
package dev.paddock.cli.demo;

import org.jspecify.annotations.NullMarked;
