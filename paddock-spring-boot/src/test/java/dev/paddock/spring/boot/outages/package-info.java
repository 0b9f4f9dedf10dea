/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Redis is down, hangs, refuses writes or loses replies. */
package dev.paddock.spring.boot.outages;
