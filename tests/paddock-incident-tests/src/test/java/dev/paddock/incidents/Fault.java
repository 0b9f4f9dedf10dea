/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

/** What is wrong with the server. */
enum Fault {
  /** It reads commands, and runs them only when the fault ends. */
  FROZEN,
  /** It drops its connections and accepts no others. */
  DOWN,
  READ_ONLY,
  FULL,
  /** The user lacks the permission for every key. */
  DENIED,
  /** The user's password has changed, and the connections were dropped. */
  PASSWORD,
  /** It runs each command after the client's timeout. */
  SLOW,
  /** Only KEYS outlasts the timeout. This fault never ends. */
  SLOW_KEYS
}
