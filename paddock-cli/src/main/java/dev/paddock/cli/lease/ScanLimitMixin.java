/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lease;

import dev.paddock.cli.tool.Terminal;
import picocli.CommandLine.Option;

/** The option that limits how many keys a command scans. */
final class ScanLimitMixin {
  @Option(
      names = "--scan-keys",
      paramLabel = "N",
      defaultValue = "1000000",
      description = "approximate number of keys to scan per primary (default: ${DEFAULT-VALUE})")
  private long keys;

  long validate(LeaseOptionsMixin options) {
    if (keys < 1) {
      throw options.usageError("--scan-keys: must be at least 1, is " + keys);
    }
    return keys;
  }

  void warnIfReached(LeaseInspector.ScanResult<?> result, Terminal terminal) {
    if (!result.complete()) {
      terminal.printError("not all keys were scanned: raise --scan-keys above " + keys);
    }
  }
}
