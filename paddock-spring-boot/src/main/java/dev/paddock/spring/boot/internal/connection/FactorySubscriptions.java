/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.connection;

import static java.util.Objects.requireNonNull;

import dev.paddock.spi.HintSubscription;
import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.Workers;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.Message;
import org.springframework.data.redis.connection.MessageListener;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.Subscription;
import org.springframework.data.redis.connection.SubscriptionListener;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.util.ByteUtils;

/**
 * Pub/sub on one connection of the application's factory, borrowed only while there are
 * subscribers.
 *
 * <p>One control thread sends every command and closes the connection, so a pooled connection never
 * goes back with a write in progress. Spring's listener container does not ensure that when
 * channels come and go quickly, and it cannot name binary channels.
 */
@SuppressWarnings("FutureReturnValueIgnored")
final class FactorySubscriptions {
  private static final Log log = Logs.of(FactorySubscriptions.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration LINGER = Duration.ofSeconds(5);
  private static final Duration RELEASE_WAIT = Duration.ofSeconds(1);
  private static final int SMALLEST_POOL = 3;

  private final RedisConnectionFactory factory;
  private final boolean usable;
  private final boolean lingers;
  private final ThreadPoolExecutor control = Workers.pool("paddock-subscribe-", 1, 1);
  private final ThreadPoolExecutor readers = Workers.pool("paddock-messages-", 2, 1);
  private final Map<ByteBuffer, Set<Subscriber>> wanted = new ConcurrentHashMap<>();
  private final AtomicBoolean checking = new AtomicBoolean();
  private volatile boolean closed;
  private volatile boolean paused;
  private volatile CompletableFuture<Boolean> nextUpdate = new CompletableFuture<>();

  /** Confined to the control thread. */
  private @Nullable Session session;

  private @Nullable Long idleSinceNanos;

  FactorySubscriptions(RedisConnectionFactory factory) {
    this.factory = factory;
    this.usable = canSpareConnection(factory);
    this.lingers = FactoryStores.isLettuce(factory);
    // One queued update covers every change made before it runs.
    control.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
  }

  /** A subscription would starve a very small Jedis pool, so waiters just poll there. */
  private static boolean canSpareConnection(RedisConnectionFactory factory) {
    if (!FactoryStores.isA(FactoryStores.JEDIS, factory)) {
      return true;
    }
    var jedis = (JedisConnectionFactory) SpringInternals.unproxied(factory);
    var pool = jedis.getPoolConfig();
    boolean pooled = jedis.getUsePool() || jedis.isRedisSentinelAware();
    return !pooled
        || pool == null
        || pool.getMaxTotal() <= 0
        || pool.getMaxTotal() >= SMALLEST_POOL;
  }

  HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    Subscriber subscriber = new Subscriber(ByteBuffer.wrap(channel), onMessage);
    if (!usable || closed) {
      subscriber.ready.complete(false);
      return subscriber;
    }
    wanted.compute(
        subscriber.channel,
        (name, known) -> {
          Set<Subscriber> all = known == null ? ConcurrentHashMap.newKeySet() : known;
          all.add(subscriber);
          return all;
        });
    changed();
    return subscriber;
  }

  void close() {
    closed = true;
    awaitUpdate();
    control.shutdown();
    // A subscription that is still waiting for its confirmation will never get one.
    readers.shutdownNow();
  }

  /** Gives the connection back while the application is stopped. Waiters poll meanwhile. */
  void setPaused(boolean on) {
    paused = on;
    awaitUpdate();
  }

  /** A command that is still in flight when the client shuts down would never end. */
  private void awaitUpdate() {
    CompletableFuture<Boolean> updated = new CompletableFuture<>();
    nextUpdate = updated;
    changed();
    Workers.awaitQuietly(updated, control.isShutdown() ? Duration.ZERO : RELEASE_WAIT);
  }

  private void changed() {
    control.execute(
        () -> {
          CompletableFuture<Boolean> updated = nextUpdate;
          update();
          updated.complete(true);
        });
  }

  private void update() {
    if (paused || FactoryStores.isStopped(factory)) {
      endSession();
      wanted.values().forEach(all -> all.forEach(each -> each.ready.complete(false)));
      checkLater();
      return;
    }
    checkLater();
    Set<ByteBuffer> channels = closed ? Set.of() : Set.copyOf(wanted.keySet());
    if (channels.isEmpty()) {
      endWhenIdle();
      return;
    }
    idleSinceNanos = null;
    try {
      Session current = session;
      if (current == null) {
        current = new Session(factory.getConnection());
        session = current;
        current.open(channels.iterator().next());
      }
      current.follow(channels);
    } catch (RuntimeException e) {
      log.debug("Cannot subscribe to Redis; waiters poll instead", e);
      endSession();
      wanted.values().forEach(all -> all.forEach(each -> each.ready.complete(false)));
    }
  }

  /** Lettuce opens a connection for each session, which the next herd can reuse. */
  private void endWhenIdle() {
    long now = System.nanoTime();
    Long since = idleSinceNanos;
    if (closed
        || session == null
        || !lingers
        || (since != null && now - since >= LINGER.toNanos())) {
      endSession();
    } else if (since == null) {
      idleSinceNanos = now;
    }
  }

  /** Retries, ends an idle session, and notices a stopped factory, which leaves Jedis's open. */
  private void checkLater() {
    if (!closed && (session != null || !wanted.isEmpty()) && checking.compareAndSet(false, true)) {
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run)
          .execute(
              () -> {
                checking.set(false);
                changed();
              });
    }
  }

  private void endSession() {
    Session ended = session;
    session = null;
    if (ended != null) {
      ended.close();
    }
  }

  private Set<Subscriber> subscribers(byte[] channel) {
    return wanted.getOrDefault(ByteBuffer.wrap(channel), Set.of());
  }

  private static byte[] bytes(ByteBuffer channel) {
    return ByteUtils.getBytes(channel);
  }

  private final class Session implements MessageListener, SubscriptionListener {
    private final RedisConnection connection;
    private final Set<ByteBuffer> requested = new HashSet<>();
    private final Set<ByteBuffer> confirmed = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Boolean> opened = new CompletableFuture<>();

    /** Jedis reads until the last channel is gone. Other clients return once subscribed. */
    private CompletableFuture<?> reader = CompletableFuture.completedFuture(true);

    Session(RedisConnection connection) {
      this.connection = connection;
    }

    void open(ByteBuffer first) {
      requested.add(first);
      reader = CompletableFuture.runAsync(() -> connection.subscribe(this, bytes(first)), readers);
      reader.whenComplete(
          (ignored, failure) -> {
            opened.complete(true);
            changed();
          });
      opened.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
      if (connection.getSubscription() == null) {
        Workers.awaitQuietly(reader, TIMEOUT);
      }
    }

    void follow(Set<ByteBuffer> channels) {
      if (reader.isCompletedExceptionally()) {
        reader.join();
      }
      Subscription subscription = requireNonNull(connection.getSubscription());
      // Add before removing: a subscription ends with its last channel.
      for (ByteBuffer channel : channels) {
        if (requested.add(channel)) {
          subscription.subscribe(bytes(channel));
        } else if (confirmed.contains(channel)) {
          subscribers(bytes(channel)).forEach(each -> each.ready.complete(true));
        }
      }
      requested.stream()
          .filter(channel -> !channels.contains(channel))
          .forEach(channel -> subscription.unsubscribe(bytes(channel)));
      requested.retainAll(channels);
      confirmed.retainAll(channels);
    }

    void close() {
      try {
        Subscription subscription = connection.getSubscription();
        if (subscription != null) {
          requested.forEach(channel -> subscription.unsubscribe(bytes(channel)));
        }
      } catch (RuntimeException e) {
        log.debug("Cannot unsubscribe from Redis", e);
      }
      Workers.awaitQuietly(reader, TIMEOUT);
      reader.whenComplete((ignored, failure) -> connection.close());
    }

    @Override
    public void onChannelSubscribed(byte[] channel, long count) {
      confirmed.add(ByteBuffer.wrap(channel));
      opened.complete(true);
      for (Subscriber each : subscribers(channel)) {
        if (!each.ready.complete(true)) {
          // After a reconnect, an empty message says that some may have been missed.
          each.onMessage.accept(new byte[0]);
        }
      }
    }

    @Override
    public void onMessage(Message message, byte @Nullable [] pattern) {
      subscribers(message.getChannel()).forEach(each -> each.onMessage.accept(message.getBody()));
    }
  }

  private final class Subscriber implements HintSubscription {
    final ByteBuffer channel;
    final Consumer<byte[]> onMessage;
    final CompletableFuture<Boolean> ready = new CompletableFuture<>();

    Subscriber(ByteBuffer channel, Consumer<byte[]> onMessage) {
      this.channel = channel;
      this.onMessage = onMessage;
    }

    @Override
    public CompletionStage<Boolean> ready() {
      return ready;
    }

    @Override
    public void close() {
      wanted.computeIfPresent(
          channel,
          (name, all) -> {
            all.remove(this);
            return all.isEmpty() ? null : all;
          });
      ready.complete(false);
      changed();
    }
  }
}
