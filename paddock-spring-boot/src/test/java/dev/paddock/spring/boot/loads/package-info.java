/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/** What callers get while another one loads: sharing, hedging, bypass and load limits. */
package dev.paddock.spring.boot.loads;
