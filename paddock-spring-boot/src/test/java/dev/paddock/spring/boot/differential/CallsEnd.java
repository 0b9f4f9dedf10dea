/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import java.util.stream.Stream;

/** Every call ends once all gates are open and Redis is back. */
final class CallsEnd implements Invariant {
  @Override
  public Stream<String> violations(History history) {
    return history.calls.stream()
        .filter(call -> call.hung)
        .map(call -> "hung call: " + call + " did not end");
  }
}
