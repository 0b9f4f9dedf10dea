/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import dev.paddock.internal.RedisError;
import dev.paddock.internal.async.Backoff;
import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Serves all subscriptions to one server over one connection, which the first of them opens.
 * Thread-safe; listeners run on the client's threads.
 */
public final class Subscriptions {
  /*
   * A topic is a channel that has listeners or is still subscribed on the server. reconcile()
   * compares the wanted state with the confirmed one, and keeps at most one command per topic in
   * flight. So threads need not order their commands, and the latest wanted state wins.
   *
   * A lost connection is replaced after a backoff. Only a long-lived connection resets the backoff.
   * The new connection subscribes to every channel again. When the server confirms a channel,
   * listeners whose ready() has already completed get an empty message, meaning that they may have
   * missed messages.
   *
   * Client calls, listeners and stage completions run outside the lock. The lock is a monitor
   * because event loops contend for it, and BlockHound rejects a parked ReentrantLock.
   */
  private static final byte[] MISSED_MESSAGES_NOTICE = {};
  private static final long MIN_BACKOFF_NANOS = 20_000_000;
  private static final long MAX_BACKOFF_NANOS = 1_000_000_000;
  private static final long MIN_STABLE_UPTIME_NANOS = 5_000_000_000L;

  private enum TopicState {
    UNSUBSCRIBED,
    SUBSCRIBING,
    SUBSCRIBED,
    UNSUBSCRIBING,
    /** The server rejected SUBSCRIBE, and a timer will send it again. */
    REFUSED
  }

  private final Environment environment;
  private final long confirmTimeoutNanos;
  private final SubscriptionLog log;
  private final PubSubConnection.Connector connector;

  private final Object lock = new Object();
  private final Map<ByteBuffer, Topic> topics = new ConcurrentHashMap<>(); // written under the lock

  // Guarded by the lock.
  private @Nullable ConnectionSession session;
  private boolean backingOff;
  private final Backoff backoff = new Backoff(MIN_BACKOFF_NANOS, MAX_BACKOFF_NANOS);
  private boolean lastConnectFailed;
  private int consecutiveFailures;
  private boolean closed;

  public Subscriptions(
      Environment environment,
      long confirmTimeoutNanos,
      SubscriptionLog log,
      PubSubConnection.Connector connector) {
    this.environment = environment;
    this.confirmTimeoutNanos = confirmTimeoutNanos;
    this.log = log;
    this.connector = connector;
  }

  public HintSubscription subscribe(byte[] channel, ChannelListener listener) {
    Subscription subscription;
    boolean failFast;
    boolean ended;
    synchronized (lock) {
      ended = closed;
      subscription =
          new Subscription(closed ? new Topic(channel) : getOrCreateTopic(channel), listener);
      subscription.topic.subscriptions.add(subscription);
      failFast =
          (backingOff && lastConnectFailed) || subscription.topic.state == TopicState.REFUSED;
    }
    if (ended) {
      subscription.notifyEnded(false);
    } else if (failFast) {
      subscription.ready.complete(false);
    }
    connectIfNeeded();
    reconcile(subscription.topic);
    if (!subscription.ready.isDone()) {
      Environment.Timer timer =
          schedule(() -> subscription.ready.complete(false), confirmTimeoutNanos);
      if (timer == null) {
        subscription.ready.complete(false);
      } else {
        var _ = subscription.ready.whenComplete((ready, never) -> timer.cancel());
      }
    }
    return subscription;
  }

  private Topic getOrCreateTopic(byte[] channel) {
    byte[] own = channel.clone();
    return topics.computeIfAbsent(ByteBuffer.wrap(own), key -> new Topic(own));
  }

  private void connectIfNeeded() {
    ConnectionSession next;
    synchronized (lock) {
      if (closed || backingOff || session != null || topics.isEmpty()) {
        return;
      }
      next = new ConnectionSession();
      session = next;
    }
    try {
      connector.connect(next);
    } catch (RuntimeException e) {
      next.onConnectionFailed(e);
    }
  }

  private void endBackoff() {
    synchronized (lock) {
      backingOff = false;
    }
    connectIfNeeded();
  }

  private void reconcile(Topic topic) {
    PubSubConnection connection = null;
    List<Subscription> confirmed = List.of();
    boolean wanted;
    synchronized (lock) {
      wanted = !topic.subscriptions.isEmpty();
      if (topic.state == TopicState.SUBSCRIBING || topic.state == TopicState.UNSUBSCRIBING) {
        return;
      }
      if (wanted && topic.state == TopicState.SUBSCRIBED) {
        confirmed = List.copyOf(topic.subscriptions);
      } else if (!wanted && topic.state != TopicState.SUBSCRIBED) {
        topics.remove(ByteBuffer.wrap(topic.channel), topic);
      } else if (topic.state != TopicState.REFUSED
          && session != null
          && session.connection != null) {
        connection = session.connection;
        topic.state = wanted ? TopicState.SUBSCRIBING : TopicState.UNSUBSCRIBING;
      }
    }
    confirmed.forEach(each -> each.ready.complete(true));
    if (connection != null) {
      connection.send(wanted, topic.channel);
    }
  }

  private void retrySubscribe(Topic topic) {
    synchronized (lock) {
      if (topic.state == TopicState.REFUSED) {
        topic.state = TopicState.UNSUBSCRIBED;
      }
    }
    reconcile(topic);
  }

  /** Stops tracking a channel and returns its former listeners. Requires the lock. */
  private List<Subscription> removeTopic(Topic topic) {
    List<Subscription> listeners = List.copyOf(topic.subscriptions);
    topic.subscriptions.clear();
    topic.state = TopicState.UNSUBSCRIBED;
    topics.remove(ByteBuffer.wrap(topic.channel), topic);
    return listeners;
  }

  private long applyJitter(long nanos) {
    return Backoff.withJitter(nanos, environment.randomLong());
  }

  private Environment.@Nullable Timer schedule(Runnable task, long delayNanos) {
    try {
      return environment.schedule(task, delayNanos);
    } catch (RejectedExecutionException e) {
      return null;
    }
  }

  /** Reconnects, for example after a failover. A pending connection is replaced once it opens. */
  public void reconnect() {
    ConnectionSession current;
    synchronized (lock) {
      current = isConnected() ? session : null;
      if (session != null) {
        session.reconnectRequested = true;
      }
    }
    if (current != null) {
      current.onConnectionFailed(null);
    }
  }

  public boolean isConnected() {
    synchronized (lock) {
      return session != null && session.connection != null;
    }
  }

  /** Counts the channels that have listeners or are still subscribed on the server. */
  public int channelCount() {
    return topics.size();
  }

  /** Ends all subscriptions, without blocking. */
  public CompletionStage<?> close() {
    PubSubConnection connection;
    List<Subscription> ended = new ArrayList<>();
    synchronized (lock) {
      closed = true;
      connection = session == null ? null : session.connection;
      session = null;
      topics.values().forEach(topic -> ended.addAll(removeTopic(topic)));
    }
    ended.forEach(each -> each.notifyEnded(false));
    return connection == null ? CompletableFuture.completedFuture(null) : connection.close();
  }

  private static final class Topic {
    final byte[] channel;
    final List<Subscription> subscriptions = new CopyOnWriteArrayList<>(); // written under the lock
    TopicState state = TopicState.UNSUBSCRIBED; // guarded by the lock
    boolean wasConfirmed; // guarded by the lock

    Topic(byte[] channel) {
      this.channel = channel;
    }
  }

  private final class Subscription implements HintSubscription {
    final Topic topic;
    final ChannelListener listener;
    final CompletableFuture<Boolean> ready = new CompletableFuture<>();

    Subscription(Topic topic, ChannelListener listener) {
      this.topic = topic;
      this.listener = listener;
    }

    @Override
    public CompletionStage<Boolean> ready() {
      return ready;
    }

    @Override
    public void close() {
      boolean removed;
      synchronized (lock) {
        removed = topic.subscriptions.remove(this);
      }
      if (removed) {
        reconcile(topic);
      }
      ready.complete(false);
    }

    void notifyEnded(boolean refused) {
      ready.complete(false);
      listener.onSubscriptionLost(refused);
    }

    void deliver(byte[] message) {
      try {
        listener.onMessage(message);
      } catch (RuntimeException | Error e) {
        log.logListenerFailure(e);
      }
    }
  }

  /** Handles one connection's events. Events of a replaced connection change no subscription. */
  private final class ConnectionSession implements PubSubConnection.Listener {
    // Guarded by the lock.
    @Nullable PubSubConnection connection;
    long openedAtNanos;
    boolean reconnectRequested;

    @Override
    public void onOpened(PubSubConnection opened) {
      boolean current;
      boolean replace;
      synchronized (lock) {
        current = equals(session);
        replace = reconnectRequested;
        if (current) {
          connection = opened;
          openedAtNanos = environment.nanoTime();
        }
      }
      if (!current) {
        opened.close();
      } else if (replace) {
        onConnectionFailed(null);
      } else {
        topics.values().forEach(Subscriptions.this::reconcile);
      }
    }

    @Override
    public void onMessage(byte[] channel, byte[] message) {
      Topic topic = topics.get(ByteBuffer.wrap(channel));
      if (topic != null) {
        topic.subscriptions.forEach(each -> each.deliver(message));
      }
    }

    @Override
    public void onSubscriptionChanged(byte[] channel, boolean subscribed) {
      Topic topic;
      List<Subscription> late = List.of();
      List<Subscription> moved = List.of();
      synchronized (lock) {
        if (!equals(session)) {
          return;
        }
        topic = getOrCreateTopic(channel);
        if (subscribed) {
          topic.state = TopicState.SUBSCRIBED;
          topic.wasConfirmed = true;
          consecutiveFailures = 0;
          late = topic.subscriptions.stream().filter(each -> each.ready.isDone()).toList();
        } else if (topic.state == TopicState.UNSUBSCRIBING) {
          topic.state = TopicState.UNSUBSCRIBED;
        } else if (topic.state == TopicState.SUBSCRIBED) {
          // Drop the channel. An UNSUBSCRIBE that we did not request means that its slot has moved.
          moved = removeTopic(topic);
        }
      }
      moved.forEach(each -> each.notifyEnded(false));
      late.forEach(each -> each.deliver(MISSED_MESSAGES_NOTICE));
      reconcile(topic);
    }

    @Override
    public void onCommandRejected(byte[] channel, String error) {
      if (ConnectionPolicy.requiresReconnect(error)) {
        onConnectionFailed(new IllegalStateException(error));
        return;
      }
      boolean routingError = RedisError.of(error).isClusterRouting();
      Topic topic;
      List<Subscription> ended = List.of();
      TopicState state;
      synchronized (lock) {
        topic = topics.get(ByteBuffer.wrap(channel));
        if (topic == null || !equals(session)) {
          return;
        }
        state = topic.state;
        if (state == TopicState.UNSUBSCRIBING) {
          // Treat a rejected UNSUBSCRIBE as done, because staying subscribed is harmless.
          topic.state = TopicState.UNSUBSCRIBED;
        } else if (state == TopicState.SUBSCRIBING) {
          // After a cluster routing error, or if the ACL never allowed the channel, drop the topic.
          // Retry after any other error, because the listeners will not resubscribe by themselves.
          if (routingError || (RedisError.of(error).isDenial() && !topic.wasConfirmed)) {
            ended = removeTopic(topic);
          } else {
            topic.state = TopicState.REFUSED;
          }
        }
      }
      if (state == TopicState.SUBSCRIBING) {
        if (!routingError) {
          log.logRejection(error);
        }
        ended.forEach(each -> each.notifyEnded(!routingError));
        topic.subscriptions.forEach(each -> each.ready.complete(false));
        if (!topic.subscriptions.isEmpty()) {
          schedule(() -> retrySubscribe(topic), applyJitter(MAX_BACKOFF_NANOS));
        }
      }
      reconcile(topic);
    }

    @Override
    public void onConnectionFailed(@Nullable Throwable cause) {
      PubSubConnection lost;
      List<Subscription> waiting = new ArrayList<>();
      long delay;
      int inARow;
      synchronized (lock) {
        if (!equals(session)) {
          return;
        }
        session = null;
        lost = connection;
        lastConnectFailed = lost == null;
        if (lost != null && environment.nanoTime() - openedAtNanos >= MIN_STABLE_UPTIME_NANOS) {
          backoff.reset();
        }
        delay = backoff.nextNanos();
        backingOff = true;
        inARow = ++consecutiveFailures;
        topics.values().removeIf(topic -> topic.subscriptions.isEmpty());
        for (Topic topic : topics.values()) {
          topic.state = TopicState.UNSUBSCRIBED;
          waiting.addAll(topic.subscriptions);
        }
      }
      log.logConnectionFailure(cause, inARow);
      if (lost == null) {
        waiting.forEach(each -> each.ready.complete(false));
      } else {
        lost.close();
      }
      schedule(Subscriptions.this::endBackoff, applyJitter(delay));
    }
  }
}
