/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import java.util.HashMap;
import java.util.Map;

/** Reads the replies to {@code INFO} and {@code CLUSTER INFO}. */
public final class InfoReply {
  private InfoReply() {}

  /** Returns the values of the lines that have the form {@code name:value}, by name. */
  public static Map<String, String> parse(String reply) {
    Map<String, String> fields = new HashMap<>();
    for (String line : reply.split("\n", -1)) {
      int colon = line.indexOf(':');
      if (colon > 0 && !line.startsWith("#")) {
        fields.put(line.substring(0, colon), line.substring(colon + 1).strip());
      }
    }
    return fields;
  }
}
