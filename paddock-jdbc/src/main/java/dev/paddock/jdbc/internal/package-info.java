/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */

/** What Paddock's own integrations add to the outbox. Not for applications. */
@NullMarked
package dev.paddock.jdbc.internal;

import org.jspecify.annotations.NullMarked;
