/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import java.util.List;
import java.util.stream.Stream;

/**
 * A rule that every history must satisfy. It is also checked on the run without Paddock, which
 * shows that the rule itself is right.
 */
interface Invariant {
  List<Invariant> ALL =
      List.of(
          new CallsEnd(),
          new NoOtherTenantsValue(),
          new NoStaleAnswer(),
          new NoLostValue(),
          new NoNeedlessLoad(),
          new OwnLoadInTransaction(),
          new OutboxRules(),
          new NoNewException(),
          new OwnOutcome(),
          new NothingLeft());

  /** Returns a description of each violation. */
  Stream<String> violations(History history);

  static List<String> checkAll(History history) {
    return ALL.stream().flatMap(invariant -> invariant.violations(history)).toList();
  }
}
