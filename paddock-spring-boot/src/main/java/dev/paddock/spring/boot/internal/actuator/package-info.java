/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The health indicator, the actuator endpoint and the cache report.
 *
 * <p>{@code PaddockHealth} computes the health, and {@code PaddockEndpoint} is the endpoint. {@code
 * StatsCollector} counts the events from which {@code ReportBuilder} builds the report, and {@code
 * TuningAdvice} recommends settings. {@code StartupMeters} registers the meters, and {@code
 * LeaseTags} names the locks in them.
 */
@NullMarked
package dev.paddock.spring.boot.internal.actuator;

import org.jspecify.annotations.NullMarked;
