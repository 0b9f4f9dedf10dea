/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** {@code @Leased}, and the adapters for ShedLock and Spring Integration. */
package dev.paddock.spring.boot.locks;
