/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** Startup, ahead-of-time processing, event loops, and applications in JVMs of their own. */
package dev.paddock.spring.boot.runtime;
