/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HexFormat;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.proto.CreateRequest;
import org.jspecify.annotations.Nullable;

/** Defines the paths and contents of lock nodes. The contents are text, for operators to read. */
final class NodeLayout {
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private final CuratorFramework client;
  private final String relativeParentPath;

  NodeLayout(CuratorFramework client, String path) {
    this.client = client;
    this.relativeParentPath = path + "/paddock/leases";
  }

  /** Returns the parent of all lock nodes, relative to the Curator namespace. */
  String relativeParentPath() {
    return relativeParentPath;
  }

  String absoluteParentPath() throws Exception {
    String child = absolutePath("x");
    return child.substring(0, child.lastIndexOf('/'));
  }

  String absolutePath(String name) throws Exception {
    return newCreateRequest(name, new byte[0]).getPath();
  }

  /** Builds a create request with the client's namespace and ACLs. */
  CreateRequest newCreateRequest(String name, byte[] data) throws Exception {
    CreateRequest request =
        (CreateRequest)
            client
                .transactionOp()
                .create()
                .withMode(CreateMode.EPHEMERAL)
                .forPath(relativeParentPath + "/" + percentEncode(name), data)
                .get()
                .toRequestRecord();
    // Curator may have compressed the data. Restore the plain text, which every process can read.
    request.setData(data);
    return request;
  }

  static String percentEncode(String name) {
    StringBuilder text = new StringBuilder();
    for (byte each : name.getBytes(UTF_8)) {
      char character = (char) (each & 0xff);
      if ((character >= 'a' && character <= 'z')
          || (character >= 'A' && character <= 'Z')
          || (character >= '0' && character <= '9')
          || character == '-'
          || character == '_') {
        text.append(character);
      } else {
        text.append('%').append(HEX.toHexDigits(each));
      }
    }
    return text.toString();
  }

  static byte[] encodeData(String owner, long leaseMillis, String holder) {
    return (owner + " " + leaseMillis + (holder.isEmpty() ? "" : " " + holder)).getBytes(UTF_8);
  }

  static @Nullable String parseHolder(String text) {
    String[] parts = text.split(" ", 3);
    return parts.length == 3 ? parts[2] : null;
  }

  static String parseOwner(String text) {
    int end = text.indexOf(' ');
    return end < 0 ? text : text.substring(0, end);
  }

  static long parseLeaseMillis(String text) {
    try {
      return Math.max(0, Long.parseLong(text.substring(text.indexOf(' ') + 1).split(" ", 2)[0]));
    } catch (NumberFormatException e) {
      return 0;
    }
  }
}
