/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Cache-aside on a {@code RedisTemplate}. */
package dev.paddock.spring.boot.aside;
