/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * What a leased method's declaration says.
 *
 * <p>{@code LockKeyExpression} gives its keys, {@code Jobs} tells whether it is a job, and {@code
 * EmptyResults} whether its result can stand for a skipped call.
 */
@NullMarked
package dev.paddock.spring.boot.internal.lock.declaration;

import org.jspecify.annotations.NullMarked;
