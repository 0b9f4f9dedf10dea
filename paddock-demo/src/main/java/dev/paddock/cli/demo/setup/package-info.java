/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The settings of a run, which the coordinator and the workers share.
 *
 * <p>{@code Settings} holds the user's options and the {@code Topology}. {@code Strategy} selects
 * how callers read, and {@code CacheSpec} describes their cache. {@code DemoException} reports a
 * step that failed.
 */
@NullMarked
package dev.paddock.cli.demo.setup;

import org.jspecify.annotations.NullMarked;
