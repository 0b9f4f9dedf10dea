/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Adopting an application's Redis cache manager, and the order of its writes. */
package dev.paddock.spring.boot.adoption;
