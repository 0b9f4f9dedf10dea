/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The demo's Redis servers and its plain connections to them.
 *
 * <p>{@code LocalServers} starts servers and injects faults. {@code RedisConnection} connects to a
 * {@code RedisAddress}, and {@code CommandCounter} counts commands with MONITOR.
 */
@NullMarked
package dev.paddock.cli.demo.redis;

import org.jspecify.annotations.NullMarked;
