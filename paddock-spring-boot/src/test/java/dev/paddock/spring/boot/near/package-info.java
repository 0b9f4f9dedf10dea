/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */

/** The near cache of adopted caches. */
package dev.paddock.spring.boot.near;
