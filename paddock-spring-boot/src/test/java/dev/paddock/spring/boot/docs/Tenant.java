/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.docs;

import org.springframework.core.task.TaskDecorator;
import org.springframework.stereotype.Component;

/** The bean of docs/guides/tenants.md. */
@Component("tenant")
class Tenant implements TaskDecorator {
  static final ScopedValue<String> ID = ScopedValue.newInstance();

  public String id() {
    return ID.get();
  }

  @Override
  public Runnable decorate(Runnable task) {
    if (!ID.isBound()) {
      return task;
    }
    String id = ID.get();
    return () -> ScopedValue.where(ID, id).run(task);
  }
}
