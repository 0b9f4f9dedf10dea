/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package org.springframework.cloud.context.environment;

import org.springframework.context.ApplicationEvent;

/** Stands in for the event that Spring Cloud publishes after it has changed the environment. */
public final class EnvironmentChangeEvent extends ApplicationEvent {
  private static final long serialVersionUID = 1;

  public EnvironmentChangeEvent(Object context) {
    super(context);
  }
}
