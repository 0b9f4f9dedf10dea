/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.examples.blog;

import org.springframework.stereotype.Component;

/** The job's collaborator, which tests replace with a mock. */
@Component
class Reports {
  void write() {}
}
