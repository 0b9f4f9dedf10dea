/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.paddock.redis.RedisReplyException;
import dev.paddock.testkit.internal.Sha1;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.luaj.vm2.Globals;
import org.luaj.vm2.LuaClosure;
import org.luaj.vm2.LuaError;
import org.luaj.vm2.LuaString;
import org.luaj.vm2.LuaTable;
import org.luaj.vm2.LuaValue;
import org.luaj.vm2.Prototype;
import org.luaj.vm2.Varargs;
import org.luaj.vm2.compiler.LuaC;
import org.luaj.vm2.lib.BaseLib;
import org.luaj.vm2.lib.MathLib;
import org.luaj.vm2.lib.PackageLib;
import org.luaj.vm2.lib.StringLib;
import org.luaj.vm2.lib.TableLib;
import org.luaj.vm2.lib.VarArgFunction;

/**
 * Runs scripts on LuaJ with the behavior of Redis's Lua 5.1. Numbers are formatted as in C, strings
 * are bytes, and scripts cannot add globals.
 *
 * <p>This class is thread-safe, because each run has its own table of globals.
 */
final class LuaInterpreter {
  private static final String[] BASE_FUNCTIONS = {
    "assert",
    "getmetatable",
    "ipairs",
    "next",
    "pairs",
    "rawequal",
    "rawget",
    "rawset",
    "select",
    "setmetatable",
    "type"
  };
  private static final String[] STRING_FUNCTIONS = {
    "byte", "char", "find", "gmatch", "gsub", "len", "match", "rep", "reverse", "sub"
  };
  private static final String[] MATH_FUNCTIONS = {
    "abs", "ceil", "exp", "floor", "fmod", "huge", "max", "min", "modf", "pi", "pow", "sqrt"
  };
  private static final LuaString ERROR_FIELD = LuaString.valueOf("err");
  private static final LuaString STATUS_FIELD = LuaString.valueOf("ok");

  private static final LuaString KEYS_GLOBAL_NAME = LuaString.valueOf("KEYS");
  private static final LuaString ARGV_GLOBAL_NAME = LuaString.valueOf("ARGV");
  private static final LuaString REDIS_GLOBAL_NAME = LuaString.valueOf("redis");
  private static final LuaString TOSTRING_GLOBAL_NAME = LuaString.valueOf("tostring");

  /** Executes {@code redis.call} for the script that is running on the current thread. */
  private static final ThreadLocal<Function<byte[][], @Nullable Object>> COMMAND_EXECUTOR =
      new ThreadLocal<>();

  private static final LuaTable BASE_GLOBALS = createBaseGlobals();
  private static final LuaTable REDIS_TABLE = createRedisTable();
  private static final LuaTable GLOBALS_METATABLE = createGlobalsMetatable();

  private LuaInterpreter() {}

  private static LuaTable createBaseGlobals() {
    LuaTable base = new LuaTable();
    Globals stock = new Globals();
    stock.load(new BaseLib());
    stock.load(new PackageLib());
    stock.load(new StringLib());
    stock.load(new TableLib());
    stock.load(new MathLib());
    for (String name : BASE_FUNCTIONS) {
      base.set(name, stock.get(name));
    }
    base.set("math", copyEntries(stock.get("math").checktable(), MATH_FUNCTIONS));
    LuaTable string = copyEntries(stock.get("string").checktable(), STRING_FUNCTIONS);
    string.set("format", toLuaFunction(CNumbers::format));
    string.set("lower", toLuaFunction(args -> changeCase(args, 'A', 'Z', 'a' - 'A')));
    string.set("upper", toLuaFunction(args -> changeCase(args, 'a', 'z', 'A' - 'a')));
    base.set("string", string);
    LuaTable table =
        copyEntries(stock.get("table").checktable(), new String[] {"insert", "remove", "sort"});
    table.set("concat", toLuaFunction(LuaInterpreter::tableConcat));
    base.set("table", table);
    base.set("unpack", stock.get("table").get("unpack"));
    base.set("_VERSION", "Lua 5.1");
    base.set("tonumber", toLuaFunction(LuaInterpreter::tonumber));
    base.set("error", toLuaFunction(LuaInterpreter::raiseError));
    base.set("pcall", toLuaFunction(LuaInterpreter::pcall));
    return base;
  }

  private static LuaTable copyEntries(LuaTable from, String[] names) {
    LuaTable picked = new LuaTable();
    for (String name : names) {
      LuaValue value = from.get(name);
      if (value.isnil()) {
        throw new IllegalStateException("the interpreter has no " + name);
      }
      picked.set(name, value);
    }
    return picked;
  }

  static Prototype compile(byte[] script) {
    try {
      return LuaC.instance.compile(new ByteArrayInputStream(script), "@user_script");
    } catch (LuaError | IOException e) {
      throw new RedisReplyException("ERR Error compiling script (new function): " + e.getMessage());
    }
  }

  /**
   * Runs a script, and returns its reply as one of the types that {@link RedisKeyspace} uses.
   *
   * @param runId the server's run ID, from which the interpreter's memory address is derived
   * @param redis executes the script's commands
   * @throws RedisReplyException if the script raises or returns an error
   */
  static @Nullable Object run(
      Prototype script,
      String sha1,
      byte[][] keys,
      byte[][] args,
      String runId,
      Function<byte[][], @Nullable Object> redis) {
    LuaTable env = new LuaTable(0, 4);
    env.rawset(KEYS_GLOBAL_NAME, toLuaStringTable(keys));
    env.rawset(ARGV_GLOBAL_NAME, toLuaStringTable(args));
    env.rawset(REDIS_GLOBAL_NAME, REDIS_TABLE);
    env.rawset(TOSTRING_GLOBAL_NAME, toLuaFunction(call -> tostring(call.checkvalue(1), runId)));
    env.setmetatable(GLOBALS_METATABLE);
    COMMAND_EXECUTOR.set(redis);
    try {
      return toReply(new LuaClosure(script, env).call());
    } catch (LuaError e) {
      LuaValue thrown = thrownValue(e);
      String message =
          isError(thrown) ? thrown.get(ERROR_FIELD).tojstring() : "ERR " + thrown.tojstring();
      throw new RedisReplyException(message + " script: " + sha1 + ", on @user_script.");
    } finally {
      COMMAND_EXECUTOR.remove();
    }
  }

  /** Gives the math library an address that changes with each restart, as on a real server. */
  private static LuaString tostring(LuaValue value, String runId) {
    return value.raweq(BASE_GLOBALS.get("math"))
        ? LuaString.valueOf("table: 0x7e" + runId.substring(0, 10))
        : CNumbers.toLuaString(value);
  }

  private static LuaTable createGlobalsMetatable() {
    LuaTable guard = new LuaTable();
    guard.set(
        LuaValue.INDEX,
        toLuaFunction(lookup -> {
          LuaValue found = BASE_GLOBALS.get(lookup.arg(2));
          if (found.isnil()) {
            throw new LuaError(
                "Script attempted to access nonexistent global variable '"
                    + lookup.arg(2).tojstring()
                    + "'");
          }
          return found;
        }));
    guard.set(
        LuaValue.NEWINDEX,
        toLuaFunction(ignored -> {
          throw new LuaError("Attempt to modify a readonly table");
        }));
    return guard;
  }

  /** The {@code redis} table. It is read-only once built, because all scripts share it. */
  private static final class ReadOnlyTable extends LuaTable {
    private boolean frozen;

    @Override
    public void rawset(LuaValue key, LuaValue value) {
      if (frozen) {
        throw new LuaError("Attempt to modify a readonly table");
      }
      super.rawset(key, value);
    }

    @Override
    public void rawset(int key, LuaValue value) {
      rawset(LuaValue.valueOf(key), value);
    }
  }

  private static LuaTable createRedisTable() {
    ReadOnlyTable library = new ReadOnlyTable();
    library.set(
        "call",
        toLuaFunction(args -> {
          LuaValue reply = executeCommand(args);
          if (isError(reply)) {
            throw new LuaError(reply);
          }
          return reply;
        }));
    library.set("pcall", toLuaFunction(LuaInterpreter::executeCommand));
    library.set("error_reply", toLuaFunction(args -> newSingleFieldTable(ERROR_FIELD, args)));
    library.set("status_reply", toLuaFunction(args -> newSingleFieldTable(STATUS_FIELD, args)));
    library.set("sha1hex", toLuaFunction(args -> LuaString.valueOf(Sha1.hex(bytes(args.arg(1))))));
    library.set("log", toLuaFunction(args -> LuaValue.NONE));
    library.set("LOG_DEBUG", 0);
    library.set("LOG_VERBOSE", 1);
    library.set("LOG_NOTICE", 2);
    library.set("LOG_WARNING", 3);
    library.set("REDIS_VERSION", "7.0.15");
    library.set("REDIS_VERSION_NUM", 0x0007000f);
    library.frozen = true;
    return library;
  }

  private static LuaTable newSingleFieldTable(LuaString name, Varargs args) {
    LuaTable table = new LuaTable();
    table.set(name, args.checkstring(1));
    return table;
  }

  private static LuaValue executeCommand(Varargs args) {
    if (args.narg() == 0) {
      return newErrorTable("ERR Please specify at least one argument for this redis.call() call");
    }
    byte[][] words = new byte[args.narg()][];
    for (int i = 0; i < words.length; i++) {
      LuaValue word = args.arg(i + 1);
      if (word.type() != LuaValue.TSTRING && word.type() != LuaValue.TNUMBER) {
        return newErrorTable("ERR Lua redis lib command arguments must be strings or integers");
      }
      words[i] = bytes(word);
    }
    try {
      return toLua(COMMAND_EXECUTOR.get().apply(words));
    } catch (RedisReplyException e) {
      return newErrorTable(String.valueOf(e.getMessage()));
    }
  }

  private static boolean isError(LuaValue reply) {
    return reply.istable() && !reply.get(ERROR_FIELD).isnil();
  }

  private static LuaTable newErrorTable(String message) {
    LuaTable table = new LuaTable();
    table.set(ERROR_FIELD, LuaString.valueOf(message));
    return table;
  }

  private static LuaValue toLua(@Nullable Object reply) {
    if (reply == null) {
      return LuaValue.FALSE;
    }
    if (reply instanceof byte[] bytes) {
      // No copy is needed, because neither replies nor Lua strings are ever modified.
      return LuaString.valueUsing(bytes);
    }
    if (reply instanceof Long number) {
      return LuaValue.valueOf((double) number);
    }
    if (reply instanceof String status) {
      LuaTable table = new LuaTable();
      table.set(STATUS_FIELD, LuaString.valueOf(status));
      return table;
    }
    List<?> items = (List<?>) reply;
    LuaTable table = new LuaTable(items.size(), 0);
    for (int i = 0; i < items.size(); i++) {
      table.set(i + 1, toLua(items.get(i)));
    }
    return table;
  }

  private static @Nullable Object toReply(LuaValue value) {
    return switch (value.type()) {
      case LuaValue.TSTRING -> bytes(value);
      case LuaValue.TNUMBER -> (long) value.todouble();
      case LuaValue.TBOOLEAN -> value.toboolean() ? 1L : null;
      case LuaValue.TTABLE -> toReply(value.checktable());
      default -> null;
    };
  }

  private static Object toReply(LuaTable table) {
    if (isError(table)) {
      throw new RedisReplyException(table.get(ERROR_FIELD).tojstring());
    }
    if (!table.get(STATUS_FIELD).isnil()) {
      return table.get(STATUS_FIELD).tojstring();
    }
    List<@Nullable Object> items = new ArrayList<>();
    for (int i = 1; !table.rawget(i).isnil(); i++) {
      items.add(toReply(table.rawget(i)));
    }
    return items;
  }

  private static byte[] bytes(LuaValue value) {
    if (value.type() == LuaValue.TNUMBER) {
      return CNumbers.formatRedisArgument(value.todouble()).getBytes(ISO_8859_1);
    }
    LuaString string = value.checkstring();
    byte[] copy = new byte[string.m_length];
    System.arraycopy(string.m_bytes, string.m_offset, copy, 0, copy.length);
    return copy;
  }

  private static LuaTable toLuaStringTable(byte[][] strings) {
    LuaTable table = new LuaTable(strings.length, 0);
    for (int i = 0; i < strings.length; i++) {
      table.set(i + 1, LuaString.valueUsing(strings[i]));
    }
    return table;
  }

  private static LuaValue tonumber(Varargs args) {
    LuaValue value = args.checkvalue(1);
    if (!args.isnoneornil(2) && args.checkint(2) != 10) {
      return CNumbers.tonumber(value.checkstring(), args.checkint(2));
    }
    return switch (value.type()) {
      case LuaValue.TNUMBER -> value;
      case LuaValue.TSTRING -> CNumbers.tonumber(value.checkstring());
      default -> LuaValue.NIL;
    };
  }

  /** Replaces LuaJ's {@code error}, which turns tables into text and always adds a line number. */
  private static Varargs raiseError(Varargs args) {
    LuaValue thrown = args.arg(1);
    throw thrown.type() == LuaValue.TSTRING && args.optint(2, 1) > 0
        ? new LuaError(thrown.tojstring(), args.optint(2, 1))
        : new LuaError(thrown);
  }

  /** Implements {@code pcall}. Like Redis, it returns a command's error as text, not as a table. */
  private static Varargs pcall(Varargs args) {
    try {
      return LuaValue.varargsOf(LuaValue.TRUE, args.checkvalue(1).invoke(args.subargs(2)));
    } catch (LuaError e) {
      LuaValue message = thrownValue(e);
      return LuaValue.varargsOf(
          LuaValue.FALSE, isError(message) ? message.get(ERROR_FIELD) : message);
    }
  }

  private static LuaValue thrownValue(LuaError error) {
    LuaValue thrown = error.getMessageObject();
    return thrown == null ? LuaString.valueOf(String.valueOf(error.getMessage())) : thrown;
  }

  private static LuaValue tableConcat(Varargs args) {
    LuaTable table = args.checktable(1);
    byte[] separator = bytes(args.optstring(2, LuaString.valueOf("")));
    int from = args.optint(3, 1);
    int to = args.optint(4, table.length());
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (int i = from; i <= to; i++) {
      LuaValue item = table.get(i);
      if (item.type() != LuaValue.TSTRING && item.type() != LuaValue.TNUMBER) {
        throw new LuaError(
            "invalid value (" + item.typename() + ") at index " + i + " in table for 'concat'");
      }
      byte[] piece = bytes(CNumbers.toLuaString(item));
      out.write(piece, 0, piece.length);
      if (i < to) {
        out.write(separator, 0, separator.length);
      }
    }
    return LuaString.valueUsing(out.toByteArray());
  }

  private static LuaValue changeCase(Varargs args, char from, char to, int shift) {
    byte[] bytes = bytes(args.checkstring(1));
    for (int i = 0; i < bytes.length; i++) {
      if (bytes[i] >= from && bytes[i] <= to) {
        bytes[i] += (byte) shift;
      }
    }
    return LuaString.valueUsing(bytes);
  }

  private static VarArgFunction toLuaFunction(Function<Varargs, Varargs> body) {
    return new VarArgFunction() {
      @Override
      public Varargs invoke(Varargs args) {
        return body.apply(args);
      }
    };
  }
}
