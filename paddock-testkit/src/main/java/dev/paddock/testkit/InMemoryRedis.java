/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.paddock.redis.RedisReplyException;
import dev.paddock.redis.RedisTransport;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreKey;
import dev.paddock.testkit.ScriptCache.Script;
import dev.paddock.testkit.internal.ClusterSlots;
import dev.paddock.testkit.internal.Sha1;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory model of one Redis server that runs Paddock's real Lua scripts and can inject
 * faults. Most tests get one from {@link InMemoryPaddock#redis()}.
 *
 * <pre>{@code
 * try (InMemoryPaddock fleet = InMemoryPaddock.create()) {
 *   fleet.redis().setOutOfMemory(true);
 *   fleet.redis().setInterceptor(request -> RequestFate.NOT_SENT);
 * }
 * }</pre>
 *
 * <p>It implements the commands that Paddock's scripts use, and their errors: wrong types, out of
 * memory, a read-only replica, a flushed script cache and denied channels. As on a real server,
 * only a script's first write can fail for lack of memory. As on a cluster, a script may access
 * only its declared keys, which must share a slot. The server's clock is the environment's wall
 * clock plus any {@linkplain #stepClock offset}.
 *
 * <p>Two Lua operations differ from a real server's, so scripts must avoid them: concatenating a
 * number to a string with {@code ..}, and ordering strings that contain bytes above 127.
 *
 * <p>As a {@link RedisTransport}, this object is one client connection, and {@link #connect} opens
 * more. Requests execute immediately and replies arrive through the environment's executor, unless
 * a {@link RequestInterceptor} delays or drops them.
 *
 * <p>As a {@link RedisConsole}, it is an administrative connection that is neither intercepted nor
 * included in {@link #commandCounts}. The console also supports basic forms of these commands:
 *
 * <ul>
 *   <li>{@code CONFIG SET maxmemory}, where any limit other than 0 counts as reached, and {@code
 *       CONFIG SET maxmemory-policy}
 *   <li>{@code ACL SETUSER} with {@code resetchannels} or {@code allchannels}
 *   <li>{@code KEYS} with {@code *} wildcards
 *   <li>{@code INFO server} and {@code INFO memory}
 *   <li>{@code CLIENT PAUSE}, {@code REPLICAOF} and {@code SCRIPT}
 * </ul>
 *
 * <p>This class is thread-safe, and each command and script is atomic. Interceptors, subscribers
 * and reply callbacks never run under its lock.
 *
 * @since 0.1.0
 */
public final class InMemoryRedis implements RedisTransport, RedisConsole {
  private static final AtomicLong RUN_ID_COUNTER = new AtomicLong();

  private final Environment environment;
  private final InMemoryConnection ownConnection;
  private final Object lock = new Object();
  private final InMemoryChannels channels = new InMemoryChannels(lock);

  // The fields in this group are guarded by the lock.
  private final RedisKeyspace keyspace = new RedisKeyspace();
  private final ScriptCache scripts = new ScriptCache();
  private final Set<InMemoryConnection> connections = new LinkedHashSet<>();
  private final Map<String, Long> countsByCommand = new TreeMap<>();
  private long lastRequestNumber;
  private long lastCommandMicros;
  private String runId;
  private long startedAtMillis;
  private String evictionPolicy = "noeviction";
  private String redisMode = "standalone";
  private @Nullable ServerInfo cachedServerInfo;

  private volatile RequestInterceptor interceptor = request -> RequestFate.DELIVERED;
  private volatile @Nullable ExecutionObserver observer;
  private final AtomicLong clockOffsetMillis = new AtomicLong();
  private volatile long pausedUntilMillis;
  private volatile boolean outOfMemory;
  private volatile boolean readOnly;

  /**
   * Creates an empty server with one connection.
   *
   * @param environment supplies the server's clock, and the timers and executor of that connection
   */
  public InMemoryRedis(Environment environment) {
    this.environment = requireNonNull(environment, "environment");
    this.ownConnection = new InMemoryConnection(this, channels, "1", environment);
    connections.add(ownConnection);
    this.runId = newRunId();
    this.startedAtMillis = clockMillis();
  }

  /** Uses a counter, because drawing a random ID would change a seeded test's later choices. */
  private static String newRunId() {
    return Sha1.hex(("run " + RUN_ID_COUNTER.incrementAndGet()).getBytes(UTF_8));
  }

  /**
   * Opens another connection.
   *
   * @param client its name in {@link RedisRequest#client()}; the first connection is named "1"
   * @param clientEnvironment supplies its timers and executor
   */
  public RedisTransport connect(String client, Environment clientEnvironment) {
    InMemoryConnection connection =
        new InMemoryConnection(this, channels, client, clientEnvironment);
    synchronized (lock) {
      connections.add(connection);
    }
    return connection;
  }

  /** Sets the interceptor for all later requests. By default, every request is delivered. */
  public void setInterceptor(RequestInterceptor decider) {
    interceptor = requireNonNull(decider, "decider");
  }

  /**
   * Sets an observer of the requests that the server executes.
   *
   * @param watching the observer, or null for none, which is the default
   */
  public void setObserver(@Nullable ExecutionObserver watching) {
    observer = watching;
  }

  /**
   * Moves the server's clock.
   *
   * @param by the amount; negative moves the clock back
   */
  public void stepClock(Duration by) {
    clockOffsetMillis.addAndGet(by.toMillis());
  }

  /** Returns the server's time, in milliseconds since the epoch. */
  public long clockMillis() {
    return environment.wallMillis() + clockOffsetMillis.get();
  }

  /**
   * Sets the exact time of the next command, to match a real server in a comparison test. The clock
   * then continues to advance with the environment's.
   */
  void setClockMicros(long micros) {
    synchronized (lock) {
      clockOffsetMillis.set(Math.floorDiv(micros, 1000L) - environment.wallMillis());
      // Subtract one microsecond, because nextCommandMicros() adds one.
      lastCommandMicros = micros - 1;
    }
  }

  /** Makes INFO report a real server's values, for tests that compare the two servers' replies. */
  void setServerInfo(String realRunId, long realStartMillis, String realMode) {
    synchronized (lock) {
      runId = realRunId;
      startedAtMillis = realStartMillis;
      redisMode = realMode;
    }
  }

  /** Sets whether the server is out of memory, and so rejects commands that may allocate. */
  public void setOutOfMemory(boolean full) {
    outOfMemory = full;
  }

  /** Sets whether the server rejects writes, as a read-only replica does. */
  public void setReadOnly(boolean replica) {
    readOnly = replica;
  }

  /** Returns whether the server rejects writes, after {@link #setReadOnly} or {@code REPLICAOF}. */
  public boolean isReadOnly() {
    return readOnly;
  }

  /**
   * Sets whether clients lack the ACL permission to publish and subscribe. Existing subscriptions
   * remain.
   */
  public void setChannelsDenied(boolean denied) {
    channels.setAccessDenied(denied);
  }

  /**
   * Sets whether notifications use sharded pub/sub, as on a cluster.
   *
   * @param sharded false by default
   */
  public void setShardedChannels(boolean sharded) {
    channels.setSharded(sharded);
  }

  /** Clears the script cache, as {@code SCRIPT FLUSH} does. */
  public void scriptFlush() {
    synchronized (lock) {
      scripts.clear();
    }
  }

  /** Deletes all keys. */
  public void flushAll() {
    command("FLUSHALL");
  }

  /** Simulates the loss of all connections. Requests in progress fail with an unknown outcome. */
  public void dropConnections() {
    List<InMemoryConnection> all;
    synchronized (lock) {
      all = List.copyOf(connections);
    }
    all.forEach(connection -> connection.failPending("the connection was lost"));
  }

  /** A snapshot of the server's keys, from {@link InMemoryRedis#save()}. */
  public static final class Saved {
    private final RedisKeyspace keys;
    private final String runId;

    private Saved(RedisKeyspace keys, String runId) {
      this.keys = keys;
      this.runId = runId;
    }
  }

  /** Takes a snapshot of all keys, for {@link #restart(Saved)} or {@link #resume}. */
  public Saved save() {
    synchronized (lock) {
      return new Saved(keyspace.copy(), runId);
    }
  }

  /** Simulates a restart that keeps all keys, as with full persistence. */
  public void restart() {
    restart(save());
  }

  /** Simulates a restart that loses all keys, as without persistence. */
  public void restartEmpty() {
    restart(new Saved(new RedisKeyspace(), ""));
  }

  /**
   * Simulates a restart from a snapshot. The server gets a new run ID, its uptime and script cache
   * are reset, and all connections break. Subscriptions stay in effect, as if clients had
   * resubscribed. Requests that an interceptor has delayed still execute, as if the client had
   * resent them after reconnecting.
   */
  public void restart(Saved saved) {
    synchronized (lock) {
      keyspace.copyFrom(saved.keys);
      scripts.clear();
      runId = newRunId();
      startedAtMillis = clockMillis();
      pausedUntilMillis = 0;
    }
    dropConnections();
  }

  /**
   * Restores the keys and run ID of a snapshot without a restart, so that tests can reuse a state
   * that is slow to prepare. Uptime, scripts and connections are unchanged.
   *
   * @param saved a snapshot of this or another server
   */
  public void resume(Saved saved) {
    synchronized (lock) {
      keyspace.copyFrom(saved.keys);
      runId = saved.runId;
    }
  }

  private record ServerInfo(String mode, String runId, long uptimeSeconds, String text) {}

  private String serverInfo() {
    // Like Redis, truncate the current time and the start time to seconds before subtracting.
    long uptime = Math.floorDiv(clockMillis(), 1000) - Math.floorDiv(startedAtMillis, 1000);
    ServerInfo info = cachedServerInfo;
    if (info == null
        || info.uptimeSeconds != uptime
        || !info.runId.equals(runId)
        || !info.mode.equals(redisMode)) {
      String text =
          "# Server\r\nredis_version:7.0.15\r\nredis_mode:"
              + redisMode
              + "\r\nrun_id:"
              + runId
              + "\r\nuptime_in_seconds:"
              + uptime
              + "\r\n";
      info = new ServerInfo(redisMode, runId, uptime, text);
      cachedServerInfo = info;
    }
    return info.text;
  }

  private String infoSection(String section) {
    return switch (section) {
      case "server" -> serverInfo();
      case "memory" ->
          "# Memory\r\nmaxmemory:"
              + (outOfMemory ? 1 : 0)
              + "\r\nmaxmemory_policy:"
              + evictionPolicy
              + "\r\n";
      default -> "";
    };
  }

  /** Returns the current state of a key, or null if it does not exist. */
  public @Nullable KeyState state(StoreKey key) {
    synchronized (lock) {
      return keyspace.keyState(key, clockMillis());
    }
  }

  @Override
  public Map<StoreKey, KeyState> snapshot() {
    synchronized (lock) {
      return keyspace.snapshot(clockMillis());
    }
  }

  /**
   * Returns how often the server executed each client command, by upper-case name. Commands inside
   * scripts are not counted.
   */
  public Map<String, Long> commandCounts() {
    synchronized (lock) {
      return Map.copyOf(countsByCommand);
    }
  }

  /** Resets the command counts to zero. */
  public void resetCommandCounts() {
    synchronized (lock) {
      countsByCommand.clear();
    }
  }

  /** Returns the number of subscriptions across all clients and channels. */
  public int subscriptionCount() {
    return channels.subscriberCount();
  }

  @Override
  public @Nullable Object command(Object... words) {
    byte[][] bytes = new byte[words.length][];
    for (int i = 0; i < words.length; i++) {
      bytes[i] = words[i] instanceof byte[] raw ? raw : words[i].toString().getBytes(UTF_8);
    }
    ExecutionResult executed = executeUnderLock(messages -> dispatch(bytes, messages));
    channels.publish(executed.messages);
    if (executed.error != null) {
      throw executed.error;
    }
    return executed.reply;
  }

  record ExecutionResult(
      @Nullable Object reply,
      @Nullable RedisReplyException error,
      List<RedisKeyspace.PubSubMessage> messages) {}

  private interface LockedOperation {
    @Nullable Object run(List<RedisKeyspace.PubSubMessage> messages);
  }

  private ExecutionResult executeUnderLock(LockedOperation operation) {
    synchronized (lock) {
      List<RedisKeyspace.PubSubMessage> messages = new ArrayList<>();
      try {
        return new ExecutionResult(operation.run(messages), null, messages);
      } catch (RedisReplyException e) {
        // Messages that a script published before it failed are still delivered.
        return new ExecutionResult(null, e, messages);
      }
    }
  }

  private @Nullable Object dispatch(byte[][] words, List<RedisKeyspace.PubSubMessage> messages) {
    return switch (new String(words[0], UTF_8).toUpperCase(Locale.ROOT)) {
      case "EVAL" -> runScript(words, ScriptCache.getOrCompile(words[1]), messages);
      case "EVALSHA" -> runScript(words, scripts.get(new String(words[1], UTF_8)), messages);
      case "SCRIPT" -> scripts.executeScriptCommand(words);
      case "CONFIG" -> {
        if (words.length == 4 && "maxmemory".equals(new String(words[2], UTF_8))) {
          outOfMemory = !"0".equals(new String(words[3], UTF_8));
        }
        if (words.length == 4 && "maxmemory-policy".equals(new String(words[2], UTF_8))) {
          evictionPolicy = new String(words[3], UTF_8);
        }
        yield "OK";
      }
      case "KEYS" -> keyspace.keysMatching(words[1], clockMillis());
      case "CLIENT" -> {
        if (words.length >= 3 && "PAUSE".equalsIgnoreCase(new String(words[1], UTF_8))) {
          pausedUntilMillis = clockMillis() + Long.parseLong(new String(words[2], UTF_8));
        }
        yield "OK";
      }
      case "ACL" -> {
        String rule = new String(words[words.length - 1], UTF_8);
        channels.setAccessDenied(
            rule.equals("resetchannels")
                || (channels.isAccessDenied() && !rule.equals("allchannels")));
        yield "OK";
      }
      case "REPLICAOF" -> {
        readOnly = !"NO".equalsIgnoreCase(new String(words[1], UTF_8));
        yield "OK";
      }
      default -> {
        RedisKeyspace.CommandContext call = newCommandContext(null);
        Object reply = keyspace.execute(call, words);
        messages.addAll(call.publishedMessages);
        yield reply;
      }
    };
  }

  /**
   * Returns the time for the next command. As on a real server, commands within the same
   * millisecond get different microseconds, until all 1,000 are used.
   */
  private long nextCommandMicros() {
    long micros = clockMillis() * 1000;
    boolean sameMillis = lastCommandMicros / 1000 == micros / 1000;
    lastCommandMicros = sameMillis ? Math.min(lastCommandMicros + 1, micros + 999) : micros;
    return lastCommandMicros;
  }

  private RedisKeyspace.CommandContext newCommandContext(byte @Nullable [][] declaredKeys) {
    return new RedisKeyspace.CommandContext(
        nextCommandMicros(),
        outOfMemory,
        readOnly,
        !channels.isAccessDenied(),
        message -> channels.subscribersOf(message).size(),
        this::infoSection,
        declaredKeys);
  }

  private @Nullable Object runScript(
      byte[][] words, Script script, List<RedisKeyspace.PubSubMessage> messages) {
    int keyCount = Integer.parseInt(new String(words[2], UTF_8));
    return runScript(
        script,
        Arrays.copyOfRange(words, 3, 3 + keyCount),
        Arrays.copyOfRange(words, 3 + keyCount, words.length),
        messages);
  }

  private @Nullable Object runScript(
      Script script, byte[][] keys, byte[][] args, List<RedisKeyspace.PubSubMessage> messages) {
    for (byte[] key : keys) {
      if (!ClusterSlots.sameSlot(key, keys[0])) {
        throw new RedisReplyException("CROSSSLOT Keys in request don't hash to the same slot");
      }
    }
    scripts.add(script);
    RedisKeyspace.CommandContext call = newCommandContext(keys);
    try {
      return LuaInterpreter.run(
          script.prototype(),
          script.sha1(),
          keys,
          args,
          runId,
          words -> keyspace.execute(call, words));
    } finally {
      messages.addAll(call.publishedMessages);
    }
  }

  /**
   * A client's command, without its keys and arguments. {@code scriptSource} supplies null if the
   * command runs no script, or if the server does not know the script.
   */
  record Command(String name, Supplier<@Nullable String> scriptSource, CommandHandler handler) {}

  /** The implementation of a command. It runs under the server's lock. */
  interface CommandHandler {
    @Nullable Object run(List<RedisKeyspace.PubSubMessage> messages, byte[][] keys, byte[][] args);
  }

  Command newKeysOnlyCommand(String name) {
    return new Command(
        name,
        () -> null,
        (messages, keys, none) -> {
          byte[][] words = new byte[1 + keys.length][];
          words[0] = name.getBytes(UTF_8);
          System.arraycopy(keys, 0, words, 1, keys.length);
          return dispatch(words, messages);
        });
  }

  Command newEvalshaCommand(String sha1) {
    return new Command(
        "EVALSHA",
        () -> scriptText(sha1),
        (messages, keys, args) -> runScript(scripts.get(sha1), keys, args, messages));
  }

  Command newEvalCommand(byte[] script) {
    byte[] copy = ScriptCache.cachedBytesOrCopy(script);
    return new Command(
        "EVAL",
        () -> ScriptCache.decodeText(copy),
        (messages, keys, args) -> runScript(ScriptCache.getOrCompile(copy), keys, args, messages));
  }

  private @Nullable String scriptText(String sha1) {
    synchronized (lock) {
      return scripts.textOf(sha1);
    }
  }

  RedisRequest newRequest(
      String client, String name, @Nullable String script, byte[][] keys, byte[][] args) {
    long number;
    synchronized (lock) {
      number = ++lastRequestNumber;
    }
    return new RedisRequest(number, client, name, script, List.of(keys), List.of(args));
  }

  RequestFate intercept(RedisRequest request) {
    return interceptor.intercept(request);
  }

  /** Returns the remaining time of a {@code CLIENT PAUSE}; not positive if there is none. */
  long pauseLeftMillis() {
    return pausedUntilMillis - clockMillis();
  }

  ExecutionResult executeAndPublish(
      RedisRequest request, Command command, byte[][] keys, byte[][] args) {
    countCommand(command.name);
    ExecutionResult executed =
        executeWithObserver(
            request, command.scriptSource, messages -> command.handler.run(messages, keys, args));
    channels.publish(executed.messages);
    return executed;
  }

  private ExecutionResult executeWithObserver(
      RedisRequest request, Supplier<@Nullable String> script, LockedOperation operation) {
    ExecutionObserver watching = observer;
    if (watching == null) {
      return executeUnderLock(operation);
    }
    // Look up the script again, as it may have been flushed or loaded since the request was sent.
    String text = script.get();
    RedisRequest arrived =
        Objects.equals(text, request.script()) ? request : request.withScript(text);
    watching.before(arrived);
    ExecutionResult executed = executeUnderLock(operation);
    watching.after(arrived, executed.reply, executed.error);
    return executed;
  }

  void countCommand(String name) {
    synchronized (lock) {
      countsByCommand.merge(name, 1L, Long::sum);
    }
  }

  void disconnect(InMemoryConnection connection) {
    synchronized (lock) {
      connections.remove(connection);
    }
  }

  @Override
  public CompletionStage<byte @Nullable []> get(byte[] key) {
    return ownConnection.get(key);
  }

  @Override
  public List<CompletionStage<byte @Nullable []>> getAll(List<byte[]> keys) {
    return ownConnection.getAll(keys);
  }

  @Override
  public CompletionStage<List<byte[]>> evalsha(String sha1, byte[][] keys, byte[][] args) {
    return ownConnection.evalsha(sha1, keys, args);
  }

  @Override
  public CompletionStage<List<byte[]>> eval(byte[] script, byte[][] keys, byte[][] args) {
    return ownConnection.eval(script, keys, args);
  }

  @Override
  public CompletionStage<Long> timeMicros(byte[] key) {
    return ownConnection.timeMicros(key);
  }

  @Override
  public Object nodeOf(byte[] key) {
    return ownConnection.nodeOf(key);
  }

  @Override
  public boolean shardedChannels() {
    return channels.isSharded();
  }

  @Override
  public HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    return ownConnection.subscribe(channel, onMessage);
  }

  @Override
  public HintSubscription subscribeToAll(byte[] channel, Consumer<byte[]> onMessage) {
    return ownConnection.subscribeToAll(channel, onMessage);
  }

  /** Closes this object's own connection. The server and other connections keep working. */
  @Override
  public void close() {
    ownConnection.close();
  }
}
