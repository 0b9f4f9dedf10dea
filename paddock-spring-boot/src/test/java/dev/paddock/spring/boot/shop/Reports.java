/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.shop;

import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import org.springframework.stereotype.Service;

/** A job that only one instance runs at a time. */
@Service
class Reports {
  @Leased(value = "report", whenHeld = Leased.WhenHeld.SKIP)
  public String write() {
    return CurrentLease.get().map(lease -> "leased").orElse("not leased");
  }
}
