/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.aside;

import static dev.paddock.spring.boot.internal.cache.aside.BoundConnections.connectionHolder;
import static dev.paddock.spring.boot.internal.cache.aside.BoundConnections.isTransactionManaged;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.paddock.CacheAside.ValueLoader;
import dev.paddock.internal.RedisError;
import dev.paddock.internal.cache.adopt.Claim;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.internal.cache.adopt.ReadCircuitBreaker;
import dev.paddock.internal.cache.adopt.StaleValue;
import dev.paddock.internal.cache.adopt.miss.ActiveLoad;
import dev.paddock.internal.cache.adopt.miss.ValueAccess;
import dev.paddock.internal.cache.aside.AsideKey;
import dev.paddock.internal.cache.aside.KeyWriter;
import dev.paddock.spi.StoreKey;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedCache;
import dev.paddock.spring.boot.internal.cache.adopt.engine.AdoptedStore;
import dev.paddock.spring.boot.internal.cache.adopt.engine.GuardedRead;
import dev.paddock.spring.boot.internal.cache.adopt.engine.MultiGet;
import dev.paddock.spring.boot.internal.cache.adopt.engine.TtlRead;
import dev.paddock.spring.boot.internal.cache.load.CallTrace;
import dev.paddock.spring.boot.internal.cache.load.Caller;
import dev.paddock.spring.boot.internal.cache.load.ClaimableEntry;
import dev.paddock.spring.boot.internal.cache.transaction.CacheTransaction;
import dev.paddock.spring.boot.internal.cache.transaction.CommitRevocations;
import dev.paddock.spring.boot.internal.cache.transaction.OutboxDeliveries;
import dev.paddock.spring.boot.internal.cache.transaction.ThreadEvictions;
import dev.paddock.spring.boot.internal.redis.FactoryTraits;
import dev.paddock.spring.boot.internal.redis.Interception;
import dev.paddock.spring.boot.internal.redis.dispatch.CallerThreadScope;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.core.ValueOperations;
import org.springframework.data.redis.serializer.RedisSerializer;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** One key of a cache-aside. It makes the same {@code RedisTemplate} reads as hand-written code. */
final class TemplateKey<K, V> extends AsideKey<V> {

  /**
   * The shard number for reads through a custom template or factory, which may reach any server.
   * Failures of these reads are reported, but never open a circuit breaker.
   */
  private static final int UNKNOWN_SHARD = -1;

  private final RedisTemplate<K, V> template;
  private final @Nullable AdoptedStore store;
  private final @Nullable AdoptedCache cache;
  private final K key;
  private final @Nullable Duration configuredTtl;
  private final boolean plainTemplateAndFactory;
  private final Supplier<CallTrace> traceSupplier;

  /** How long Redis keeps a value after the {@code time-to-live} property; usually zero. */
  private final Duration keptFor;

  private @Nullable StaleValue staleValue;
  private byte @Nullable [] serializedKey;
  private @Nullable Caller caller;
  private @Nullable RuntimeException redisFailure;

  TemplateKey(
      RedisTemplate<K, V> template,
      boolean plain,
      @Nullable AdoptedStore store,
      String name,
      @Nullable Duration configuredTtl,
      K key,
      Supplier<CallTrace> traceSupplier) {
    this.traceSupplier = traceSupplier;
    this.template = template;
    this.store = store;
    this.cache = store == null ? null : store.getOrOpenCacheAside(name);
    this.key = key;
    this.configuredTtl = configuredTtl;
    this.plainTemplateAndFactory = plain && store != null && store.route().hasPlainFactory();
    this.keptFor =
        cache == null
            ? Duration.ZERO
            : cache
                .options()
                .serveStaleForUnless(
                    plainTemplateAndFactory
                        ? null
                        : "its values pass through a custom template or connection factory");
    if (store != null && !plainTemplateAndFactory) {
      store.route().expectSignalledLoads();
    }
  }

  /** Serializes the key lazily, because a mock template has no serializers. */
  private byte[] serializedKey() {
    if (serializedKey == null) {
      serializedKey = serialize(template.getKeySerializer(), key, "key");
    }
    return serializedKey;
  }

  /**
   * Returns whether the caller may have switched databases with SELECT. If so, the engine must not
   * read or store the caller's values, but the caller's writes still revoke leases. The answer
   * cannot be cached per template, because it depends on the connection that the thread holds now.
   */
  private boolean mayHaveSelectedDatabase() {
    Object holder = plainTemplateAndFactory ? connectionHolder(template) : null;
    return holder != null
        && FactoryTraits.allowsDatabaseSelect(store().factory(), isTransactionManaged(holder));
  }

  @SuppressWarnings("unchecked") // RedisTemplate makes the same cast.
  private static byte[] serialize(
      @Nullable RedisSerializer<?> serializer, Object keyOrValue, String what) {
    if (serializer != null) {
      return requireNonNull(
          ((RedisSerializer<Object>) serializer).serialize(keyOrValue),
          "the serializer returned null");
    }
    if (keyOrValue instanceof byte[] raw) {
      return raw;
    }
    throw new IllegalArgumentException(
        "the RedisTemplate has no "
            + what
            + " serializer, so it takes only byte[]. Was afterPropertiesSet() called?");
  }

  private AdoptedStore store() {
    return requireNonNull(store);
  }

  @Override
  public boolean hasEngine() {
    return cache != null;
  }

  @Override
  public Protector protector() {
    return requireNonNull(cache).protector();
  }

  @Override
  public boolean failsAfterMaxWait() {
    return requireNonNull(cache).options().failsAfterMaxWait();
  }

  @Override
  public Object id() {
    return ClaimableEntry.idOf(store(), engineKey());
  }

  @Override
  public byte[] engineKey() {
    return (plainTemplateAndFactory ? ValueAccess.DIRECT : ValueAccess.SIGNALLED)
        .engineKey(serializedKey());
  }

  @Override
  public boolean engineStoresValue() {
    return plainTemplateAndFactory && !mayHaveSelectedDatabase();
  }

  @Override
  public byte[] encode(V value) {
    return serialize(template.getValueSerializer(), value, "value");
  }

  @Override
  @SuppressWarnings("unchecked") // RedisTemplate makes the same cast.
  public @Nullable V deserialize(byte[] value) {
    RedisSerializer<?> serializer = template.getValueSerializer();
    return (V) (serializer == null ? value : serializer.deserialize(value));
  }

  @Override
  public @Nullable V read() {
    OutboxDeliveries.await();
    return translateWrongType(() -> mayBeStale() ? readWithTtl() : template.opsForValue().get(key));
  }

  /** A TTL that the call passes is never extended, so such a value expires instead. */
  private boolean mayBeStale() {
    return !keptFor.isZero() && !hasRequestedTtl();
  }

  private @Nullable V readWithTtl() {
    byte[] name = serializedKey();
    TtlRead ttl = new TtlRead(store().factory());
    // Ask inside the callback, because the template binds a transaction's connection on first use.
    RedisCallback<Optional<Found<byte[]>>> read =
        connection ->
            holdsConnection()
                ? Optional.empty()
                : Optional.of(
                    new Found<>(ttl.send(connection, strings -> strings.get(name), name)));
    Optional<Found<byte[]>> stored = requireNonNull(template.execute(read, true));
    return stored.isEmpty()
        ? readOnBoundConnection()
        : valueUnlessStale(stored.get().value(), ttl.millisLeft(0));
  }

  /** Uses the template's own methods, which Spring may send past the MULTI of its transaction. */
  private @Nullable V readOnBoundConnection() {
    boolean springManaged = isTransactionManaged(connectionHolder(template));
    RedisCallback<Boolean> queues =
        connection -> connection.isPipelined() || (connection.isQueueing() && !springManaged);
    // In the caller's own pipeline or MULTI, a second command would add a reply.
    Long millisLeft =
        requireNonNull(template.execute(queues)) ? null : template.getExpire(key, MILLISECONDS);
    V value = template.opsForValue().get(key);
    // Without a reply, the key may be stale, and a plain claim would get its value.
    boolean stale = millisLeft == null || StaleValue.isStale(millisLeft, keptFor);
    if (!stale || (value != null && policySetsTtlOf(value))) {
      return value;
    }
    staleValue = protector().newStaleValue(null, 0, keptFor);
    return null;
  }

  private @Nullable V valueUnlessStale(byte @Nullable [] bytes, long millisLeft) {
    if (bytes == null || !StaleValue.isStale(millisLeft, keptFor)) {
      return deserializeIfPresent(bytes);
    }
    V withOwnTtl = valueIfPolicySetsTtl(bytes);
    if (withOwnTtl == null) {
      staleValue = protector().newStaleValue(isInTransaction() ? null : bytes, millisLeft, keptFor);
    }
    return withOwnTtl;
  }

  private @Nullable V deserializeIfPresent(byte @Nullable [] bytes) {
    return bytes == null ? null : deserialize(bytes);
  }

  @Override
  public @Nullable StaleValue staleValue() {
    return staleValue;
  }

  @Override
  public void prefetch(List<AsideKey<V>> asideKeys) {
    if (!isUnmodifiedTemplate()) {
      return;
    }
    List<TemplateKey<?, V>> keys =
        asideKeys.stream().<TemplateKey<?, V>>map(each -> (TemplateKey<?, V>) each).toList();
    List<byte[]> names = keys.stream().map(TemplateKey::serializedKey).toList();
    OutboxDeliveries.await();
    boolean engineReads = unprotectedMode() == null && engineStoresValue();
    TtlRead ttls = mayBeStale() ? new TtlRead(store().factory()) : null;
    List<@Nullable Found<byte[]>> replies =
        MultiGet.read(
            names,
            all -> sendMget(all, ttls),
            engineReads ? new MultiGet.Engine(protector(), store().route()) : null);
    for (int i = 0; i < keys.size(); i++) {
      Found<byte[]> reply = replies.get(i);
      if (reply != null) {
        TemplateKey<?, V> each = keys.get(i);
        each.setPrefetched(
            ttls == null
                ? deserializeIfPresent(reply.value())
                : each.valueUnlessStale(reply.value(), ttls.millisLeft(i)));
      }
    }
  }

  private @Nullable List<byte @Nullable []> sendMget(byte[][] keys, @Nullable TtlRead ttls) {
    RedisConnectionFactory factory = template.getRequiredConnectionFactory();
    RedisCallback<Optional<List<byte @Nullable []>>> mget =
        connection -> {
          if (ttls == null) {
            return Optional.ofNullable(MultiGet.send(factory, connection, keys));
          }
          // Leave a bound connection to single reads, which know whether it is queueing.
          return holdsConnection()
              ? Optional.empty()
              : Optional.ofNullable(
                  ttls.send(connection, _ -> MultiGet.send(factory, connection, keys), keys));
        };
    return requireNonNull(template.execute(mget, true)).orElse(null);
  }

  /**
   * Returns false for a mock, and for a template or factory that may treat each key its own way.
   */
  private boolean isUnmodifiedTemplate() {
    return store != null
        ? plainTemplateAndFactory
        : Interception.isPlainClass(template)
            && Interception.isPlainClass(template.getConnectionFactory());
  }

  @Override
  public void throwIfWrongType() {
    RedisCallback<byte @Nullable []> get =
        connection -> connection.stringCommands().get(serializedKey());
    var _ = translateWrongType(() -> template.execute(get));
  }

  private <T> @Nullable T translateWrongType(Supplier<@Nullable T> command) {
    try {
      return command.get();
    } catch (DataAccessException e) {
      throw RedisError.of(e) == RedisError.WRONG_TYPE
          ? AsideKey.wrongTypeException(StoreKey.of(serializedKey()), e)
          : e;
    }
  }

  @Override
  public KeyWriter<V> writer() {
    TemplateRevoker revoker =
        cache == null ? null : new TemplateRevoker(store(), cache, plainTemplateAndFactory);
    return new TemplateKeyWriter<>(template, key, this::serializedKey, revoker);
  }

  @Override
  public void onRollback(Supplier<CompletableFuture<?>> step) {
    CacheTransaction.onRollback(id(), step);
  }

  @Override
  public boolean writeIfAbsent(V value, @Nullable Duration timeToLive) {
    ValueOperations<K, V> values = template.opsForValue();
    Boolean written =
        timeToLive == null
            ? values.setIfAbsent(key, value)
            : values.setIfAbsent(key, value, timeToLive);
    if (!Boolean.FALSE.equals(written)) {
      return true;
    }
    if (hasUsableValue()) {
      return false;
    }
    writer().write(value, timeToLive);
    return true;
  }

  private boolean hasUsableValue() {
    try {
      return isHit(read());
    } catch (DataAccessException e) {
      throw e;
    } catch (RuntimeException e) {
      // Treat an unreadable value as missing, because hand-written code would overwrite it too.
      throwIfWrongType();
      return false;
    }
  }

  @Override
  public <T extends @Nullable Object> T withCircuitBreaker(Supplier<T> read) {
    Protector protector = protector();
    ReadCircuitBreaker circuit =
        protector.circuitBreakerFor(
            serializedKey(),
            plainTemplateAndFactory ? store().shardOf(serializedKey()) : UNKNOWN_SHARD);
    Supplier<T> reply;
    try {
      reply =
          new GuardedRead(
                  protector,
                  plainTemplateAndFactory ? circuit : null,
                  true,
                  store().route(),
                  serializedKey(),
                  () -> {})
              .read(() -> deferNonRedisFailure(read));
    } catch (DataAccessException e) {
      if (Thread.currentThread().isInterrupted()) {
        throw e;
      }
      if (!plainTemplateAndFactory) {
        circuit.recordFailure(e);
      }
      throw new StoreUnavailableException();
    }
    if (!plainTemplateAndFactory) {
      circuit.recordReply();
    }
    return reply.get();
  }

  /**
   * Runs a read. If an exception does not come from Redis (a serializer's, for example), the
   * returned supplier throws it later, so that the circuit breaker does not count it.
   */
  private static <T extends @Nullable Object> Supplier<T> deferNonRedisFailure(Supplier<T> read) {
    try {
      T value = read.get();
      return () -> value;
    } catch (DataAccessException e) {
      throw e;
    } catch (RuntimeException e) {
      return () -> {
        throw e;
      };
    }
  }

  @Override
  public <T extends @Nullable Object> T send(Supplier<T> work, Predicate<T> done) {
    if (holdsConnection()) {
      // This thread already holds a connection, and could block forever borrowing a second one from
      // an exhausted pool. Let the engine's threads send the commands, so the wait has a timeout.
      return work.get();
    }
    try (CallerThreadScope thread = store().route().openCallerThreadScope()) {
      T started = work.get();
      thread.sendUntil(() -> redisFailure != null || done.test(started));
      redisFailure = redisFailure == null ? thread.outageFailure() : redisFailure;
      return started;
    }
  }

  @Override
  public Claim claim(Supplier<Claim> claim, boolean blocking, boolean refresh) {
    Supplier<Claim> routed = () -> store().route().requestLease(true, refresh, claim);
    return refresh ? routed.get() : super.claim(routed, true, false);
  }

  @Override
  public Claim claimInBatch(Supplier<Claim> claim, boolean withOtherKeys) {
    return withOtherKeys ? store().route().sendForPage(claim) : claim.get();
  }

  @Override
  public int maxConcurrentCommands() {
    return store().route().maxConcurrentPageCommands();
  }

  @Override
  public @Nullable RuntimeException earlierRedisFailure() {
    return redisFailure;
  }

  @Override
  public Claimant claimant() {
    if (caller == null) {
      caller = new Caller(TemplateKey.class, new Object[0]);
    }
    return caller
        .toClaimant()
        .observedBy(traceSupplier.get().newWaitObserver(cacheNameForTracing()));
  }

  @Override
  public <T, E extends Exception> @Nullable T load(ValueLoader<T, E> loader) throws E {
    return traceSupplier.get().traceLoad(cacheNameForTracing(), loader::load);
  }

  private String cacheNameForTracing() {
    return protector().name();
  }

  /**
   * Returns the TTL to store the value with. The caller's TTL may be a security limit, such as an
   * access token's lifetime, so it overrides the {@code time-to-live} property, and is not extended
   * by {@code serve-stale-for}.
   */
  @Override
  public @Nullable Duration effectiveTtl(@Nullable Duration requested) {
    if (cache == null) {
      return requested == null ? configuredTtl : requested;
    }
    if (requested != null) {
      return cache.protector().withJitter(serializedKey(), requested);
    }
    Duration fresh = cache.timeToLive(serializedKey(), null);
    return fresh == null ? null : fresh.plus(keptFor);
  }

  @Override
  public boolean isInTransaction() {
    return TransactionSynchronizationManager.isActualTransactionActive() || holdsConnection();
  }

  private boolean holdsConnection() {
    return connectionHolder(template) != null;
  }

  @Override
  public WriteTiming writeTiming() {
    Object holder = connectionHolder(template);
    if (holder == null) {
      return WriteTiming.IMMEDIATE;
    }
    if (mayHaveSelectedDatabase()) {
      return WriteTiming.UNKNOWN;
    }
    RedisCallback<WriteTiming> ask =
        connection ->
            writeTimingOf(connection, plainTemplateAndFactory && isTransactionManaged(holder));
    return requireNonNull(template.execute(ask));
  }

  private WriteTiming writeTimingOf(RedisConnection connection, boolean springManaged) {
    if (connection.isPipelined()) {
      return WriteTiming.UNKNOWN;
    }
    if (connection.isQueueing()) {
      return springManaged ? WriteTiming.AT_COMMIT : WriteTiming.UNKNOWN;
    }
    // On Jedis and Redisson, this caller holds a pooled connection. Many such callers waiting for a
    // load would exhaust the pool. Return UNKNOWN, so that this caller does not wait.
    return FactoryTraits.isJedisOrRedisson(store().factory())
        ? WriteTiming.UNKNOWN
        : WriteTiming.IMMEDIATE;
  }

  @Override
  public boolean wasEvictedByCaller() {
    return ThreadEvictions.cover(engineKey());
  }

  @Override
  public boolean revokeLeasesIfEvicted() {
    return CommitRevocations.revokeIfEvicted(protector(), engineKey());
  }

  @Override
  public void fillAtCommit(ActiveLoad load, Runnable fill) {
    CacheTransaction.getOrRegister().fillAtCommit(id(), load, fill);
  }

  @Override
  public boolean isAtDeferredFillLimit() {
    return CacheTransaction.deferredFillCount() >= CacheTransaction.MAX_DEFERRED_FILLS;
  }

  @Override
  public void cancelFillAtCommit() {
    CacheTransaction transaction = CacheTransaction.current();
    if (transaction != null) {
      transaction.dropFill(id());
    }
  }
}
