/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import dev.paddock.redis.internal.ScriptFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.luaj.vm2.Globals;
import org.luaj.vm2.LuaTable;
import org.luaj.vm2.LuaValue;
import org.luaj.vm2.Varargs;
import org.luaj.vm2.lib.VarArgFunction;
import org.luaj.vm2.lib.jse.JsePlatform;

/** Reads the Lua scripts, and runs their shared code in an interpreter without a server. */
final class LuaScripts {
  private LuaScripts() {}

  /** Returns a file as it is written, with its comments and include lines. */
  static String source(String file) throws IOException {
    try (InputStream in =
        requireNonNull(LuaScripts.class.getResourceAsStream("/dev/paddock/redis/" + file), file)) {
      return new String(in.readAllBytes(), US_ASCII);
    }
  }

  /** Evaluates a Lua expression that may use the locals of common.lua and rules.lua. */
  static LuaValue inPrelude(String expression) {
    Globals globals = JsePlatform.standardGlobals();
    LuaTable redis = new LuaTable();
    redis.set("pcall", new OnlyTime());
    globals.set("redis", redis);
    globals.set(
        "KEYS", LuaValue.listOf(new LuaValue[] {LuaValue.valueOf("v"), LuaValue.valueOf("l")}));
    byte[] chunk =
        ScriptFiles.prepare("--#include common.lua\n--#include rules.lua\nreturn " + expression)
            .getBytes(US_ASCII);
    return globals.load(new ByteArrayInputStream(chunk), "prelude", "t", globals).call();
  }

  private static final class OnlyTime extends VarArgFunction {
    @Override
    public Varargs invoke(Varargs args) {
      return LuaValue.listOf(
          new LuaValue[] {LuaValue.valueOf("1795966624"), LuaValue.valueOf("165999")});
    }
  }
}
