/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Records evictions in the transactional outbox. */
@NullMarked
package dev.paddock.spring.boot.internal.outbox;

import org.jspecify.annotations.NullMarked;
