/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * The messages between the coordinator and its workers, one line of JSON each.
 *
 * <p>The coordinator sends an {@code Instruction}, and a worker sends a {@code WorkerMessage}.
 */
@NullMarked
package dev.paddock.cli.demo.protocol;

import org.jspecify.annotations.NullMarked;
