/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.paddock.cli.demo.experiments.ColdStartStats;
import dev.paddock.cli.demo.experiments.HandWrittenFigures;
import dev.paddock.cli.demo.measurement.WaitPercentiles;
import org.jspecify.annotations.Nullable;

/**
 * One row of the report. The components are JSON properties, which {@code demo --help} explains.
 *
 * @param callers the total across all processes
 * @param met whether the observed outcome matches the expected one
 */
record Row(
    String name,
    int processes,
    int callers,
    int loads,
    int mostLoadsAtOnce,
    int staleAnswers,
    WaitPercentiles waitMillis,
    @Nullable Long redisCommands,
    String expected,
    String observed,
    boolean met,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable ColdStartStats coldStart,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable HandWrittenFigures handWritten) {}
