/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.demo;

import java.util.List;

/** The output of {@code demo --json}. {@code met} is true if all outcomes were as expected. */
record JsonReport(List<Row> experiments, boolean met) {
  static JsonReport of(List<Row> rows) {
    return new JsonReport(rows, rows.stream().allMatch(Row::met));
  }
}
