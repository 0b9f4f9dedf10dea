/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Paddock's own cache manager. */
package dev.paddock.spring.boot.manager;
