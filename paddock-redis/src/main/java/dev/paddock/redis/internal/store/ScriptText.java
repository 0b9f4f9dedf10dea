/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.redis.internal.ScriptFiles;
import java.util.Locale;

/** A Lua script as it is sent to the server, with its SHA-1. */
public final class ScriptText {
  private final byte[] text;
  private final String sha1;

  private ScriptText(byte[] text) {
    this.text = text;
    this.sha1 = sha1(text);
  }

  /** Reads a script by its name, such as {@code FILL} for {@code fill.lua}. */
  public static ScriptText of(String name) {
    String file = name.toLowerCase(Locale.ROOT) + ".lua";
    return new ScriptText(ScriptFiles.read(file).getBytes(US_ASCII));
  }

  /** Returns the script without copying it, which would be too expensive for every call. */
  public byte[] bytes() {
    return text;
  }

  public String sha1() {
    return sha1;
  }

  static String sha1(byte[] bytes) {
    return RawValues.digest(bytes);
  }
}
