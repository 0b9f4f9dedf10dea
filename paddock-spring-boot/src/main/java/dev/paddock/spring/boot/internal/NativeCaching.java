/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal;

/** Marks Paddock's own manager and its caches, in which there is nothing to adopt. */
public interface NativeCaching {}
