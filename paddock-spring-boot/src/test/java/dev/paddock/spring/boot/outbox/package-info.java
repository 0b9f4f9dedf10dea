/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** The transactional outbox. */
package dev.paddock.spring.boot.outbox;
