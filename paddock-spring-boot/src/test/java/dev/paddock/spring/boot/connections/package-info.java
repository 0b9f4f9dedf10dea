/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** How Paddock reaches Redis: topologies, ACLs, proxies and factories that change. */
package dev.paddock.spring.boot.connections;
