/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Properties and the protection switch. */
package dev.paddock.spring.boot.settings;
