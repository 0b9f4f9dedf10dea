/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo.experiments;

import dev.paddock.cli.demo.measurement.WaitPercentiles;
import org.jspecify.annotations.Nullable;

/**
 * The results of the hand-written cache that an experiment runs after Paddock, for comparison. The
 * components are JSON properties, with the same meaning as in the experiment's own row.
 */
public record HandWrittenFigures(
    int loads,
    int mostLoadsAtOnce,
    int staleAnswers,
    WaitPercentiles waitMillis,
    @Nullable Long redisCommands) {}
