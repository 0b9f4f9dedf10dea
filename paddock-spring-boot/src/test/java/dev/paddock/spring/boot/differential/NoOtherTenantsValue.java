/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import java.util.stream.Stream;

/** Checks that no caller gets another tenant's value, whatever happens to Redis. */
final class NoOtherTenantsValue implements Invariant {
  @Override
  public Stream<String> violations(History history) {
    return history.calls.stream()
        .flatMap(call ->
            history
                .touchingInAnyTenant(call.action)
                .filter(origin -> origin.action.tenant() != call.action.tenant())
                .filter(origin -> origin.value().equals(call.answer))
                .map(origin -> "another tenant's value: " + call + " got that of " + origin));
  }
}
