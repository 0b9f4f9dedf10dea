/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * What the operator's commands, the demo and the soak test have in common: {@code Durations} and
 * {@code Numbers} parse options, {@code Quoting} escapes output, {@code RedisClients} connects with
 * the user's {@code Certificates}, and {@code Logging} sets up a JVM.
 */
@NullMarked
package dev.paddock.cli.common;

import org.jspecify.annotations.NullMarked;
