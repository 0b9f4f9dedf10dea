/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Coordinated caches, whose values another library stores. */
package dev.paddock.spring.boot.coordination;
