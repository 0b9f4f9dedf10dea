/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock;

import dev.paddock.LeaseInspection;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The settings that apply to all leases of a {@code LeaseLock}: the holder label that operators
 * see, and an offset that is added to the store's fencing tokens.
 */
public record LeaseIdentity(String holder, long tokenBase) {
  public static String hostAndPid() {
    return DefaultLabel.LABEL;
  }

  /** Converts the store's tokens to those that holders see. */
  LeaseInspection withTokenBase(LeaseInspection report) {
    return new LeaseInspection(
        report.name(), report.verdict(), report.nodes().stream().map(this::withTokenBase).toList());
  }

  private LeaseInspection.Node withTokenBase(LeaseInspection.Node node) {
    return new LeaseInspection.Node(
        node.node(),
        node.owner(),
        node.token() == 0 ? 0 : tokenBase + node.token(),
        node.remaining(),
        node.clockOffset(),
        node.error(),
        node.holder());
  }

  private static final class DefaultLabel {
    static final String LABEL = host() + ":" + ProcessHandle.current().pid();

    private static String host() {
      try {
        // Try this file first, because getLocalHost can block on DNS.
        Path linux = Path.of("/proc/sys/kernel/hostname");
        return Files.isReadable(linux)
            ? Files.readString(linux).strip()
            : InetAddress.getLocalHost().getHostName();
      } catch (IOException e) {
        return "unknown-host";
      }
    }
  }
}
