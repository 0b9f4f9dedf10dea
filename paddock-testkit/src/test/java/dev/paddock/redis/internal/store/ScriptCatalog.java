/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import dev.paddock.redis.FencedWrite;
import java.util.Map;
import java.util.TreeMap;

/** Gives tests the text of every script, as clients send it, and the keys that each takes. */
public final class ScriptCatalog {
  private ScriptCatalog() {}

  /**
   * Returns the full text of each script.
   *
   * @return the texts by upper-case script name
   */
  public static Map<String, byte[]> texts() {
    Map<String, byte[]> all = new TreeMap<>();
    for (CacheScript each : CacheScript.values()) {
      all.put(each.name(), each.text().bytes());
    }
    for (LeaseScript each : LeaseScript.values()) {
      all.put(each.name(), each.text().bytes());
    }
    for (RedlockScript each : RedlockScript.values()) {
      all.put(each.name(), each.text().bytes());
    }
    all.put("FENCED_WRITE", FencedWrite.raiseFloor(new byte[0], 1).script());
    return all;
  }

  /** Returns a value's key and the key of its lease record. */
  public static byte[][] valueKeys(byte[] value) {
    return new byte[][] {value, SlotTags.leaseKey(value)};
  }

  /** Returns a fenced value's key and the key of its fence. */
  public static byte[][] fenceKeys(byte[] value) {
    return new byte[][] {value, SlotTags.fenceKey(value)};
  }

  /** Returns a lock's lease key and its token counter key. */
  public static byte[][] leaseKeys(String name) {
    return LeaseKeys.leaseAndCounterKeys(name);
  }

  /** Returns a Redlock lock's lease key, counters key and epoch key. */
  public static byte[][] redlockKeys(String name) {
    return RedlockKeys.forLock(name);
  }

  /** Returns the keys for Redlock scripts that act on a server's state rather than on a lease. */
  public static byte[][] redlockServerKeys() {
    return RedlockKeys.forServerState();
  }
}
