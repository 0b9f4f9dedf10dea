/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */

/** Outbox extension points for Paddock's own integrations. Not for applications. */
@NullMarked
package dev.paddock.jdbc.internal;

import org.jspecify.annotations.NullMarked;
