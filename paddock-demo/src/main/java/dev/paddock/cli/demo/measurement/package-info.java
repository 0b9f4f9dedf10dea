/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Records what the workers report, and computes statistics from it.
 *
 * <p>{@code Journal} collects the messages. {@code Statistics} derives each {@code Load} from them,
 * and {@code WaitPercentiles} summarizes the callers' waits.
 */
@NullMarked
package dev.paddock.cli.demo.measurement;

import org.jspecify.annotations.NullMarked;
