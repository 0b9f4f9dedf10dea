/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Implements {@code paddock advise}, which estimates the cost of a key's expiry and recommends
 * settings. {@code Workload} holds the input, which {@code PrometheusScrape} can read from a
 * scrape, and {@code Advice} holds the formulas.
 */
@NullMarked
package dev.paddock.cli.advise;

import org.jspecify.annotations.NullMarked;
