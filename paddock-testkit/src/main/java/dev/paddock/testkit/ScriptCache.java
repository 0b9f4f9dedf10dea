/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.redis.RedisReplyException;
import dev.paddock.testkit.internal.Sha1;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.luaj.vm2.Prototype;

/**
 * The scripts that one {@link InMemoryRedis} knows by their SHA-1. Instance methods need that
 * server's lock. Static methods are thread-safe.
 */
final class ScriptCache {
  private static final int MAX_COMPILED_SCRIPTS = 1000;

  /** The compiled scripts, which all servers share to avoid recompiling them. */
  private static final Map<ScriptKey, Script> COMPILED_SCRIPTS = new ConcurrentHashMap<>();

  private final Map<String, Script> scripts = new LinkedHashMap<>();

  void add(Script script) {
    scripts.put(script.sha1, script);
  }

  void clear() {
    scripts.clear();
  }

  Object executeScriptCommand(byte[][] words) {
    return switch (new String(words[1], UTF_8).toUpperCase(Locale.ROOT)) {
      case "LOAD" -> {
        Script script = getOrCompile(words[2]);
        add(script);
        yield script.sha1.getBytes(UTF_8);
      }
      case "FLUSH" -> {
        scripts.clear();
        yield "OK";
      }
      case "EXISTS" -> {
        List<Object> all = new ArrayList<>();
        for (int i = 2; i < words.length; i++) {
          all.add(scripts.containsKey(new String(words[i], UTF_8)) ? 1L : 0L);
        }
        yield all;
      }
      default -> throw new RedisReplyException("ERR unknown subcommand of SCRIPT");
    };
  }

  Script get(String sha1) {
    Script known = scripts.get(sha1);
    if (known == null) {
      known = scripts.get(sha1.toLowerCase(Locale.ROOT));
    }
    if (known == null) {
      throw new RedisReplyException("NOSCRIPT No matching script. Please use EVAL.");
    }
    return known;
  }

  @Nullable String textOf(String sha1) {
    Script known = scripts.get(sha1);
    return known == null ? null : known.text;
  }

  /** Returns the compiled form of a script, without making it known to any server's EVALSHA. */
  static Script getOrCompile(byte[] script) {
    ScriptKey bytes = new ScriptKey(script);
    Script known = COMPILED_SCRIPTS.get(bytes);
    if (known == null) {
      byte[] own = script.clone();
      known = new Script(own);
      if (COMPILED_SCRIPTS.size() >= MAX_COMPILED_SCRIPTS) {
        COMPILED_SCRIPTS.clear();
      }
      COMPILED_SCRIPTS.put(new ScriptKey(own), known);
    }
    return known;
  }

  static String decodeText(byte[] script) {
    Script known = COMPILED_SCRIPTS.get(new ScriptKey(script));
    return known == null ? new String(script, UTF_8) : known.text;
  }

  static byte[] cachedBytesOrCopy(byte[] script) {
    Script compiled = COMPILED_SCRIPTS.get(new ScriptKey(script));
    return compiled == null ? script.clone() : compiled.bytes;
  }

  static final class Script {
    private final byte[] bytes;
    private final String sha1;
    private final String text;
    private final Prototype prototype;

    Script(byte[] bytes) {
      this.bytes = bytes;
      this.sha1 = Sha1.hex(bytes);
      this.text = new String(bytes, UTF_8);
      this.prototype = LuaInterpreter.compile(bytes);
    }

    String sha1() {
      return sha1;
    }

    Prototype prototype() {
      return prototype;
    }
  }

  /** A script's bytes as a map key. For speed, the hash code is just their length. */
  private static final class ScriptKey {
    private final byte[] bytes;

    ScriptKey(byte[] bytes) {
      this.bytes = bytes;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof ScriptKey that && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
      return bytes.length;
    }
  }
}
