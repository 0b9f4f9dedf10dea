/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.internal.cache.adopt.KeyRange;
import dev.paddock.redis.RedisReplyException;
import dev.paddock.spi.StoreKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one server and the commands on them, as Redis 7.0 executes them. Not thread-safe.
 *
 * <p>Replies: {@code byte[]} for a bulk string, {@link String} for a simple string, {@link Long},
 * {@link List}, or null for nil. Errors are thrown.
 */
final class RedisKeyspace {
  private static final String WRONG_TYPE_ERROR =
      "WRONGTYPE Operation against a key holding the wrong kind of value";
  private static final String INVALID_INTEGER_ERROR = "ERR value is not an integer or out of range";
  private static final String SYNTAX_ERROR = "ERR syntax error";
  private static final long MAX_STRING_BYTES = 512L * 1024 * 1024;
  private static final long NO_EXPIRY = -1;
  private static final Set<String> EXPIRE_CONDITIONS = Set.of("NX", "XX", "GT", "LT");

  static final class CommandContext {
    final long nowMicros;
    final boolean outOfMemory;
    final boolean readOnly;
    final boolean mayPublish;

    final ToLongFunction<PubSubMessage> subscriberCounter;

    /** The script's KEYS, or null outside a script, where all keys are accessible. */
    final byte @Nullable [][] declaredKeys;

    private final StoreKey @Nullable [] cachedStoreKeys;

    final UnaryOperator<String> infoTextBySection;

    final List<PubSubMessage> publishedMessages = new ArrayList<>();

    /** Whether the script has run a write command. Only its first write checks the memory limit. */
    boolean hasWritten;

    CommandContext(
        long nowMicros,
        boolean outOfMemory,
        boolean readOnly,
        boolean mayPublish,
        ToLongFunction<PubSubMessage> subscriberCounter,
        UnaryOperator<String> infoTextBySection,
        byte @Nullable [][] declaredKeys) {
      this.nowMicros = nowMicros;
      this.outOfMemory = outOfMemory;
      this.readOnly = readOnly;
      this.mayPublish = mayPublish;
      this.subscriberCounter = subscriberCounter;
      this.infoTextBySection = infoTextBySection;
      this.declaredKeys = declaredKeys;
      this.cachedStoreKeys = declaredKeys == null ? null : new StoreKey[declaredKeys.length];
    }

    private StoreKey toStoreKey(byte[] key) {
      if (declaredKeys != null && cachedStoreKeys != null) {
        for (int i = 0; i < declaredKeys.length; i++) {
          if (Arrays.equals(declaredKeys[i], key)) {
            StoreKey name = cachedStoreKeys[i];
            if (name == null) {
              name = StoreKey.of(key);
              cachedStoreKeys[i] = name;
            }
            return name;
          }
        }
      }
      return StoreKey.of(key);
    }

    boolean inScript() {
      return declaredKeys != null;
    }

    long nowMillis() {
      return nowMicros / 1000;
    }
  }

  static final class PubSubMessage {
    private final StoreKey channel;
    private final byte[] payload;
    private final boolean sharded;

    private PubSubMessage(StoreKey channel, byte[] payload, boolean sharded) {
      this.channel = channel;
      this.payload = payload;
      this.sharded = sharded;
    }

    StoreKey channel() {
      return channel;
    }

    byte[] payload() {
      return payload;
    }

    boolean sharded() {
      return sharded;
    }
  }

  @FunctionalInterface
  interface Handler {
    @Nullable Object run(RedisKeyspace space, CommandContext call, byte[][] words);
  }

  enum KeyAccess {
    NONE,
    READ,
    WRITE,
    /** A write that may allocate memory, and is rejected when the server is out of memory. */
    ALLOCATE
  }

  /** A supported command. The arity counts its name and arguments, and -N means at least N. */
  record CommandSpec(int arity, KeyAccess access, boolean multiKey, Handler handler) {}

  private static final class StoredValue {
    Object value;
    long expiresAtMillis = NO_EXPIRY;

    /** The last snapshot of this key, which is reused until the next write to any key. */
    private @Nullable KeyState cachedState;

    private long cachedAtWriteCount;

    StoredValue(Object value) {
      this.value = value;
    }
  }

  private static final Map<String, CommandSpec> COMMANDS = createCommandTable();

  private final Map<StoreKey, StoredValue> entries = new LinkedHashMap<>();
  private long writeCount;

  private static Map<String, CommandSpec> createCommandTable() {
    Map<String, CommandSpec> all = new TreeMap<>();
    all.put("PING", new CommandSpec(-1, KeyAccess.NONE, false, (s, c, w) -> "PONG"));
    all.put("ECHO", new CommandSpec(2, KeyAccess.NONE, false, (s, c, w) -> w[1]));
    all.put("TIME", new CommandSpec(1, KeyAccess.NONE, false, (s, c, w) -> time(c)));
    all.put(
        "PUBLISH", new CommandSpec(3, KeyAccess.NONE, false, (s, c, w) -> publish(c, w, false)));
    all.put(
        "SPUBLISH", new CommandSpec(3, KeyAccess.NONE, false, (s, c, w) -> publish(c, w, true)));
    all.put("INFO", new CommandSpec(-1, KeyAccess.NONE, false, RedisKeyspace::info));
    all.put(
        "DBSIZE", new CommandSpec(1, KeyAccess.NONE, false, (s, c, w) -> (long) s.entries.size()));
    all.put("SCAN", new CommandSpec(-2, KeyAccess.NONE, false, RedisKeyspace::scan));
    all.put("FLUSHALL", new CommandSpec(-1, KeyAccess.WRITE, false, (s, c, w) -> s.flush()));

    all.put("EXISTS", new CommandSpec(-2, KeyAccess.READ, true, RedisKeyspace::exists));
    all.put("TYPE", new CommandSpec(2, KeyAccess.READ, false, RedisKeyspace::type));
    all.put("PTTL", new CommandSpec(2, KeyAccess.READ, false, (s, c, w) -> s.ttl(c, w, 1)));
    all.put("TTL", new CommandSpec(2, KeyAccess.READ, false, (s, c, w) -> s.ttl(c, w, 1000)));
    all.put("DEL", new CommandSpec(-2, KeyAccess.WRITE, true, RedisKeyspace::del));
    all.put("UNLINK", new CommandSpec(-2, KeyAccess.WRITE, true, RedisKeyspace::del));
    all.put(
        "PEXPIRE",
        new CommandSpec(-3, KeyAccess.WRITE, false, (s, c, w) -> s.expire(c, w, 1, false)));
    all.put(
        "EXPIRE",
        new CommandSpec(-3, KeyAccess.WRITE, false, (s, c, w) -> s.expire(c, w, 1000, false)));
    all.put(
        "PEXPIREAT",
        new CommandSpec(-3, KeyAccess.WRITE, false, (s, c, w) -> s.expire(c, w, 1, true)));
    all.put("PERSIST", new CommandSpec(2, KeyAccess.WRITE, false, RedisKeyspace::persist));

    all.put("GET", new CommandSpec(2, KeyAccess.READ, false, (s, c, w) -> s.getString(c, w[1])));
    all.put("MGET", new CommandSpec(-2, KeyAccess.READ, true, RedisKeyspace::mget));
    all.put("STRLEN", new CommandSpec(2, KeyAccess.READ, false, (s, c, w) -> s.strlen(c, w)));
    all.put("GETRANGE", new CommandSpec(4, KeyAccess.READ, false, RedisKeyspace::getRange));
    all.put("SET", new CommandSpec(-3, KeyAccess.ALLOCATE, false, RedisKeyspace::set));
    all.put("SETRANGE", new CommandSpec(4, KeyAccess.ALLOCATE, false, RedisKeyspace::setRange));
    all.put("APPEND", new CommandSpec(3, KeyAccess.ALLOCATE, false, RedisKeyspace::append));
    all.put("INCR", new CommandSpec(2, KeyAccess.ALLOCATE, false, RedisKeyspace::incr));
    all.put("INCRBY", new CommandSpec(3, KeyAccess.ALLOCATE, false, RedisKeyspace::incr));

    all.put("HGET", new CommandSpec(3, KeyAccess.READ, false, RedisKeyspace::hget));
    all.put("HMGET", new CommandSpec(-3, KeyAccess.READ, false, RedisKeyspace::hmget));
    all.put("HGETALL", new CommandSpec(2, KeyAccess.READ, false, RedisKeyspace::hgetall));
    all.put("HEXISTS", new CommandSpec(3, KeyAccess.READ, false, RedisKeyspace::hexists));
    all.put("HLEN", new CommandSpec(2, KeyAccess.READ, false, RedisKeyspace::hlen));
    all.put("HSET", new CommandSpec(-4, KeyAccess.ALLOCATE, false, RedisKeyspace::hset));
    all.put("HINCRBY", new CommandSpec(4, KeyAccess.ALLOCATE, false, RedisKeyspace::hincrby));
    all.put("HDEL", new CommandSpec(-3, KeyAccess.WRITE, false, RedisKeyspace::hdel));
    all.put("RPUSH", new CommandSpec(-3, KeyAccess.ALLOCATE, false, RedisKeyspace::rpush));
    return Map.copyOf(all);
  }

  private static @Nullable CommandSpec findCommand(String name) {
    CommandSpec command = COMMANDS.get(name);
    return command == null ? COMMANDS.get(name.toUpperCase(Locale.ROOT)) : command;
  }

  @Nullable Object execute(CommandContext call, byte[][] words) {
    CommandSpec command = findCommand(new String(words[0], UTF_8));
    if (command == null) {
      String name = new String(words[0], UTF_8);
      throw error(
          call.inScript()
              ? "ERR Unknown Redis command called from script"
              : "ERR unknown command '" + name + "', with args beginning with: ");
    }
    if (command.arity >= 0 ? words.length != command.arity : words.length < -command.arity) {
      throw error(
          call.inScript()
              ? "ERR Wrong number of args calling Redis command from script"
              : "ERR wrong number of arguments for '"
                  + ascii(words[0]).toLowerCase(Locale.ROOT)
                  + "' command");
    }
    if (command.access == KeyAccess.READ
        || ((command.access == KeyAccess.WRITE || command.access == KeyAccess.ALLOCATE)
            && words.length > 1)) {
      checkKeysDeclared(call, words, command.multiKey);
    }
    if (command.access == KeyAccess.WRITE || command.access == KeyAccess.ALLOCATE) {
      if (call.readOnly) {
        throw error("READONLY You can't write against a read only replica.");
      }
      if (command.access == KeyAccess.ALLOCATE && call.outOfMemory && !call.hasWritten) {
        throw error("OOM command not allowed when used memory > 'maxmemory'.");
      }
      call.hasWritten = true;
      writeCount++;
    }
    return command.handler.run(this, call, words);
  }

  private static void checkKeysDeclared(CommandContext call, byte[][] words, boolean multiKey) {
    byte[][] declaredKeys = call.declaredKeys;
    if (declaredKeys == null) {
      return;
    }
    for (int i = 1; i < (multiKey ? words.length : 2); i++) {
      if (!contains(declaredKeys, words[i])) {
        throw error("ERR Script attempted to access a key that is not among its KEYS");
      }
    }
  }

  private static boolean contains(byte[][] keys, byte[] wanted) {
    for (byte[] key : keys) {
      if (Arrays.equals(key, wanted)) {
        return true;
      }
    }
    return false;
  }

  /** Implements SCAN by returning all matching keys in one reply. */
  private Object scan(CommandContext call, byte[][] words) {
    boolean match = words.length > 3 && ascii(words[2]).equalsIgnoreCase("MATCH");
    return List.of(
        new byte[] {'0'}, keysMatching(match ? words[3] : new byte[] {'*'}, call.nowMillis()));
  }

  List<Object> keysMatching(byte[] glob, long nowMillis) {
    Predicate<KeyRange> wanted = KeyRange.pattern(glob).matcher();
    return snapshot(nowMillis).keySet().stream()
        .map(StoreKey::bytes)
        .filter(key -> wanted.test(KeyRange.key(key)))
        .map(Object.class::cast)
        .toList();
  }

  RedisKeyspace copy() {
    RedisKeyspace copy = new RedisKeyspace();
    copy.copyFrom(this);
    return copy;
  }

  void copyFrom(RedisKeyspace other) {
    entries.clear();
    other.entries.forEach((key, entry) -> {
      // Copy hashes, but share strings and lists, which are never modified in place.
      StoredValue own =
          new StoredValue(
              entry.value instanceof Map<?, ?> ? new LinkedHashMap<>(getHash(entry)) : entry.value);
      own.expiresAtMillis = entry.expiresAtMillis;
      entries.put(key, own);
    });
  }

  Map<StoreKey, KeyState> snapshot(long nowMillis) {
    Map<StoreKey, KeyState> all = new LinkedHashMap<>();
    for (StoreKey key : List.copyOf(entries.keySet())) {
      StoredValue entry = findUnexpired(nowMillis, key);
      if (entry != null) {
        all.put(key, keyState(entry, nowMillis));
      }
    }
    return all;
  }

  @Nullable KeyState keyState(StoreKey key, long nowMillis) {
    StoredValue entry = findUnexpired(nowMillis, key);
    return entry == null ? null : keyState(entry, nowMillis);
  }

  private KeyState keyState(StoredValue entry, long nowMillis) {
    long ttlMillis =
        entry.expiresAtMillis == NO_EXPIRY ? NO_EXPIRY : entry.expiresAtMillis - nowMillis;
    KeyState cachedState = entry.cachedState;
    if (cachedState == null || entry.cachedAtWriteCount != writeCount) {
      cachedState = keyState(entry);
    } else if (cachedState.ttlMillis() == ttlMillis) {
      return cachedState;
    }
    cachedState =
        new KeyState(cachedState.type(), cachedState.string(), cachedState.fields(), ttlMillis);
    entry.cachedState = cachedState;
    entry.cachedAtWriteCount = writeCount;
    return cachedState;
  }

  private static KeyState keyState(StoredValue entry) {
    Map<String, String> fields = new LinkedHashMap<>();
    if (entry.value instanceof Map<?, ?>) {
      getHash(entry)
          .forEach((field, value) ->
              fields.put(new String(field.bytes(), ISO_8859_1), new String(value, ISO_8859_1)));
    }
    return new KeyState(
        typeOf(entry),
        entry.value instanceof byte[] bytes ? new String(bytes, ISO_8859_1) : null,
        fields,
        NO_EXPIRY);
  }

  private static List<@Nullable Object> time(CommandContext call) {
    return mutableListOf(
        ascii(Long.toString(call.nowMicros / 1_000_000)),
        ascii(Long.toString(call.nowMicros % 1_000_000)));
  }

  private static Object publish(CommandContext call, byte[][] words, boolean sharded) {
    if (!call.mayPublish) {
      throw error("NOPERM this user has no permissions to access one of the channels used");
    }
    PubSubMessage message = new PubSubMessage(StoreKey.of(words[1]), words[2].clone(), sharded);
    call.publishedMessages.add(message);
    return call.subscriberCounter.applyAsLong(message);
  }

  private static Object info(RedisKeyspace space, CommandContext call, byte[][] words) {
    String section = words.length > 1 ? ascii(words[1]).toLowerCase(Locale.ROOT) : "default";
    return ascii(call.infoTextBySection.apply(section));
  }

  private Object flush() {
    entries.clear();
    return "OK";
  }

  private static Object exists(RedisKeyspace space, CommandContext call, byte[][] words) {
    long count = 0;
    for (int i = 1; i < words.length; i++) {
      count += space.findUnexpired(call, words[i]) == null ? 0 : 1;
    }
    return count;
  }

  private static Object type(RedisKeyspace space, CommandContext call, byte[][] words) {
    StoredValue entry = space.findUnexpired(call, words[1]);
    return entry == null ? "none" : typeOf(entry);
  }

  private static String typeOf(StoredValue entry) {
    return entry.value instanceof byte[] ? "string" : entry.value instanceof Map ? "hash" : "list";
  }

  private Object ttl(CommandContext call, byte[][] words, int unit) {
    StoredValue entry = findUnexpired(call, words[1]);
    if (entry == null) {
      return -2L;
    }
    if (entry.expiresAtMillis == NO_EXPIRY) {
      return -1L;
    }
    long left = Math.max(0, entry.expiresAtMillis - call.nowMillis());
    return unit == 1 ? left : (left + unit / 2) / unit;
  }

  private static Object del(RedisKeyspace space, CommandContext call, byte[][] words) {
    long count = 0;
    for (int i = 1; i < words.length; i++) {
      if (space.findUnexpired(call, words[i]) != null) {
        space.entries.remove(call.toStoreKey(words[i]));
        count++;
      }
    }
    return count;
  }

  private Object expire(CommandContext call, byte[][] words, long unit, boolean absolute) {
    List<String> conditions = new ArrayList<>();
    for (int i = 3; i < words.length; i++) {
      String condition = ascii(words[i]).toUpperCase(Locale.ROOT);
      if (!EXPIRE_CONDITIONS.contains(condition)) {
        throw error("ERR Unsupported option " + ascii(words[i]));
      }
      conditions.add(condition);
    }
    long value = parseInteger(words[2]);
    long at;
    try {
      at = Math.multiplyExact(value, unit);
      at = absolute ? at : Math.addExact(at, call.nowMillis());
    } catch (ArithmeticException e) {
      throw error(
          "ERR invalid expire time in '" + ascii(words[0]).toLowerCase(Locale.ROOT) + "' command");
    }
    StoredValue entry = findUnexpired(call, words[1]);
    if (entry == null) {
      return 0L;
    }
    for (String condition : conditions) {
      boolean ok =
          switch (condition) {
            case "NX" -> entry.expiresAtMillis == NO_EXPIRY;
            case "XX" -> entry.expiresAtMillis != NO_EXPIRY;
            case "GT" -> entry.expiresAtMillis != NO_EXPIRY && at > entry.expiresAtMillis;
            default -> entry.expiresAtMillis == NO_EXPIRY || at < entry.expiresAtMillis;
          };
      if (!ok) {
        return 0L;
      }
    }
    if (at <= call.nowMillis()) {
      entries.remove(call.toStoreKey(words[1]));
    } else {
      entry.expiresAtMillis = at;
    }
    return 1L;
  }

  private static Object persist(RedisKeyspace space, CommandContext call, byte[][] words) {
    StoredValue entry = space.findUnexpired(call, words[1]);
    if (entry == null || entry.expiresAtMillis == NO_EXPIRY) {
      return 0L;
    }
    entry.expiresAtMillis = NO_EXPIRY;
    return 1L;
  }

  private byte @Nullable [] getString(CommandContext call, byte[] key) {
    StoredValue entry = findUnexpired(call, key);
    if (entry == null) {
      return null;
    }
    if (entry.value instanceof byte[] bytes) {
      return bytes;
    }
    throw error(WRONG_TYPE_ERROR);
  }

  /** Implements MGET. Like Redis, it returns nil for a key of another type. */
  private static Object mget(RedisKeyspace space, CommandContext call, byte[][] words) {
    List<@Nullable Object> all = mutableListOf();
    for (int i = 1; i < words.length; i++) {
      StoredValue entry = space.findUnexpired(call, words[i]);
      all.add(entry != null && entry.value instanceof byte[] bytes ? bytes : null);
    }
    return all;
  }

  private Object strlen(CommandContext call, byte[][] words) {
    byte[] value = getString(call, words[1]);
    return value == null ? 0L : (long) value.length;
  }

  private static Object getRange(RedisKeyspace space, CommandContext call, byte[][] words) {
    long start = parseInteger(words[2]);
    long end = parseInteger(words[3]);
    byte[] value = space.getString(call, words[1]);
    if (value == null || (start < 0 && end < 0 && start > end)) {
      return new byte[0];
    }
    start = Math.max(0, start < 0 ? start + value.length : start);
    end = Math.min(value.length - 1L, Math.max(0, end < 0 ? end + value.length : end));
    if (start > end || value.length == 0) {
      return new byte[0];
    }
    return Arrays.copyOfRange(value, (int) start, (int) end + 1);
  }

  private static @Nullable Object set(RedisKeyspace space, CommandContext call, byte[][] words) {
    boolean onlyNew = false;
    boolean onlyOld = false;
    boolean keepTtl = false;
    boolean get = false;
    long expiresAt = NO_EXPIRY;
    for (int i = 3; i < words.length; i++) {
      String option = ascii(words[i]).toUpperCase(Locale.ROOT);
      switch (option) {
        case "NX" -> onlyNew = true;
        case "XX" -> onlyOld = true;
        case "KEEPTTL" -> keepTtl = true;
        case "GET" -> get = true;
        case "EX", "PX", "EXAT", "PXAT" -> {
          if (++i == words.length || expiresAt != NO_EXPIRY) {
            throw error(SYNTAX_ERROR);
          }
          expiresAt = toExpiryMillis(call, option, parseInteger(words[i]));
        }
        default -> throw error(SYNTAX_ERROR);
      }
    }
    if ((onlyNew && onlyOld) || (keepTtl && expiresAt != NO_EXPIRY)) {
      throw error(SYNTAX_ERROR);
    }
    byte[] before = get ? space.getString(call, words[1]) : null;
    StoredValue old = space.findUnexpired(call, words[1]);
    if ((onlyNew && old != null) || (onlyOld && old == null)) {
      return before;
    }
    StoredValue entry = new StoredValue(words[2].clone());
    entry.expiresAtMillis = keepTtl && old != null ? old.expiresAtMillis : expiresAt;
    space.entries.put(call.toStoreKey(words[1]), entry);
    return get ? before : "OK";
  }

  private static long toExpiryMillis(CommandContext call, String option, long value) {
    String invalid = "ERR invalid expire time in 'set' command";
    if (value <= 0) {
      throw error(invalid);
    }
    try {
      long millis = option.startsWith("EX") ? Math.multiplyExact(value, 1000L) : value;
      return option.endsWith("AT") ? millis : Math.addExact(millis, call.nowMillis());
    } catch (ArithmeticException e) {
      throw error(invalid);
    }
  }

  private static Object setRange(RedisKeyspace space, CommandContext call, byte[][] words) {
    long offset = parseInteger(words[2]);
    if (offset < 0) {
      throw error("ERR offset is out of range");
    }
    byte[] value = space.getString(call, words[1]);
    byte[] piece = words[3];
    if (piece.length == 0) {
      return value == null ? 0L : (long) value.length;
    }
    if (offset + piece.length > MAX_STRING_BYTES) {
      throw error("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
    }
    int length = (int) offset + piece.length;
    byte[] result =
        value == null ? new byte[length] : Arrays.copyOf(value, Math.max(value.length, length));
    System.arraycopy(piece, 0, result, (int) offset, piece.length);
    space.setKeepingTtl(call, words[1], result);
    return (long) result.length;
  }

  private static Object append(RedisKeyspace space, CommandContext call, byte[][] words) {
    byte[] value = space.getString(call, words[1]);
    byte[] before = value == null ? new byte[0] : value;
    byte[] result = Arrays.copyOf(before, before.length + words[2].length);
    System.arraycopy(words[2], 0, result, before.length, words[2].length);
    space.setKeepingTtl(call, words[1], result);
    return (long) result.length;
  }

  private static Object incr(RedisKeyspace space, CommandContext call, byte[][] words) {
    long by = words.length == 3 ? parseInteger(words[2]) : 1;
    byte[] value = space.getString(call, words[1]);
    try {
      long result = Math.addExact(value == null ? 0 : parseInteger(value), by);
      space.setKeepingTtl(call, words[1], ascii(Long.toString(result)));
      return result;
    } catch (ArithmeticException e) {
      throw error("ERR increment or decrement would overflow");
    }
  }

  private void setKeepingTtl(CommandContext call, byte[] key, byte[] value) {
    StoredValue entry = findUnexpired(call, key);
    if (entry == null) {
      entries.put(call.toStoreKey(key), new StoredValue(value));
    } else {
      entry.value = value;
    }
  }

  private static @Nullable Object hget(RedisKeyspace space, CommandContext call, byte[][] words) {
    Map<StoreKey, byte[]> hash = space.getHash(call, words[1]);
    return hash == null ? null : hash.get(StoreKey.of(words[2]));
  }

  private static Object hmget(RedisKeyspace space, CommandContext call, byte[][] words) {
    Map<StoreKey, byte[]> hash = space.getHash(call, words[1]);
    List<@Nullable Object> all = mutableListOf();
    for (int i = 2; i < words.length; i++) {
      all.add(hash == null ? null : hash.get(StoreKey.of(words[i])));
    }
    return all;
  }

  private static Object hgetall(RedisKeyspace space, CommandContext call, byte[][] words) {
    Map<StoreKey, byte[]> hash = space.getHash(call, words[1]);
    List<@Nullable Object> all = mutableListOf();
    if (hash != null) {
      hash.forEach((field, value) -> {
        all.add(field.bytes());
        all.add(value);
      });
    }
    return all;
  }

  private static Object hexists(RedisKeyspace space, CommandContext call, byte[][] words) {
    Map<StoreKey, byte[]> hash = space.getHash(call, words[1]);
    return hash != null && hash.containsKey(StoreKey.of(words[2])) ? 1L : 0L;
  }

  private static Object hlen(RedisKeyspace space, CommandContext call, byte[][] words) {
    Map<StoreKey, byte[]> hash = space.getHash(call, words[1]);
    return hash == null ? 0L : (long) hash.size();
  }

  private static Object hset(RedisKeyspace space, CommandContext call, byte[][] words) {
    if (words.length % 2 != 0) {
      throw error("ERR wrong number of arguments for 'hset' command");
    }
    Map<StoreKey, byte[]> hash = space.getHash(call, words[1]);
    if (hash == null) {
      hash = new LinkedHashMap<>();
      space.entries.put(call.toStoreKey(words[1]), new StoredValue(hash));
    }
    long added = 0;
    for (int i = 2; i < words.length; i += 2) {
      added += hash.put(StoreKey.of(words[i]), words[i + 1].clone()) == null ? 1 : 0;
    }
    return added;
  }

  private static Object hincrby(RedisKeyspace space, CommandContext call, byte[][] words) {
    long by = parseInteger(words[3]);
    Map<StoreKey, byte[]> hash = space.getHash(call, words[1]);
    byte[] value = hash == null ? null : hash.get(StoreKey.of(words[2]));
    long before = 0;
    if (value != null) {
      try {
        before = parseInteger(value);
      } catch (RedisReplyException e) {
        throw error("ERR hash value is not an integer");
      }
    }
    long result;
    try {
      result = Math.addExact(before, by);
    } catch (ArithmeticException e) {
      throw error("ERR increment or decrement would overflow");
    }
    if (hash == null) {
      hash = new LinkedHashMap<>();
      space.entries.put(call.toStoreKey(words[1]), new StoredValue(hash));
    }
    hash.put(StoreKey.of(words[2]), ascii(Long.toString(result)));
    return result;
  }

  private static Object hdel(RedisKeyspace space, CommandContext call, byte[][] words) {
    Map<StoreKey, byte[]> hash = space.getHash(call, words[1]);
    if (hash == null) {
      return 0L;
    }
    long removed = 0;
    for (int i = 2; i < words.length; i++) {
      removed += hash.remove(StoreKey.of(words[i])) == null ? 0 : 1;
    }
    if (hash.isEmpty()) {
      space.entries.remove(call.toStoreKey(words[1]));
    }
    return removed;
  }

  private static Object rpush(RedisKeyspace space, CommandContext call, byte[][] words) {
    StoredValue entry = space.findUnexpired(call, words[1]);
    if (entry == null) {
      entry = new StoredValue(List.of());
      space.entries.put(call.toStoreKey(words[1]), entry);
    }
    if (!(entry.value instanceof List<?> old)) {
      throw error(WRONG_TYPE_ERROR);
    }
    List<Object> all = new ArrayList<>(old);
    for (int i = 2; i < words.length; i++) {
      all.add(words[i].clone());
    }
    entry.value = all;
    return (long) all.size();
  }

  private @Nullable Map<StoreKey, byte[]> getHash(CommandContext call, byte[] key) {
    StoredValue entry = findUnexpired(call, key);
    if (entry == null) {
      return null;
    }
    if (!(entry.value instanceof Map)) {
      throw error(WRONG_TYPE_ERROR);
    }
    return getHash(entry);
  }

  // The cast is safe, because every Map that an entry holds has this type.
  @SuppressWarnings("unchecked")
  private static Map<StoreKey, byte[]> getHash(StoredValue entry) {
    return (Map<StoreKey, byte[]>) entry.value;
  }

  private @Nullable StoredValue findUnexpired(CommandContext call, byte[] key) {
    return findUnexpired(call.nowMillis(), call.toStoreKey(key));
  }

  private @Nullable StoredValue findUnexpired(long nowMillis, StoreKey key) {
    StoredValue entry = entries.get(key);
    // As in Redis, a key still exists in the millisecond of its expiry, with a PTTL of 0.
    if (entry != null && entry.expiresAtMillis != NO_EXPIRY && nowMillis > entry.expiresAtMillis) {
      entries.remove(key);
      return null;
    }
    return entry;
  }

  /** Parses an integer as strictly as Redis does: no spaces, plus sign or leading zeros. */
  private static long parseInteger(byte[] word) {
    String text = new String(word, ISO_8859_1);
    if (!isInteger(text)) {
      throw error(INVALID_INTEGER_ERROR);
    }
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw error(INVALID_INTEGER_ERROR);
    }
  }

  private static boolean isInteger(String text) {
    int digits = text.startsWith("-") ? 1 : 0;
    if (text.length() == digits || text.length() > digits + 19) {
      return false;
    }
    for (int i = digits; i < text.length(); i++) {
      if (text.charAt(i) < '0' || text.charAt(i) > '9') {
        return false;
      }
    }
    return text.charAt(digits) != '0' || text.equals("0");
  }

  private static List<@Nullable Object> mutableListOf(Object... items) {
    List<@Nullable Object> all = new ArrayList<>(Math.max(4, items.length));
    for (Object item : items) {
      all.add(item);
    }
    return all;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(ISO_8859_1);
  }

  private static String ascii(byte[] word) {
    return new String(word, ISO_8859_1);
  }

  private static RedisReplyException error(String message) {
    return new RedisReplyException(message);
  }
}
