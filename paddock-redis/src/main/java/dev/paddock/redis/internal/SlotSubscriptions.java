/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal;

import dev.paddock.spi.Environment;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.ShortLock;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps each subscription on the primary of its channel's slot. When the slot moves or the primary
 * changes, it subscribes again and tells the listener that messages may have been missed.
 * Thread-safe.
 *
 * @param <N> the client's handle of a server
 */
public final class SlotSubscriptions<N> {
  private static final byte[] NOTHING = {};
  private static final long PAUSE_MIN_NANOS = 20_000_000;
  private static final long PAUSE_MAX_NANOS = 1_000_000_000;

  /** Subscribes on one server, without blocking. */
  @FunctionalInterface
  public interface Subscriber<N> {
    HintSubscription subscribe(N server, byte[] channel, ChannelListener listener);
  }

  private final Environment environment;
  private final long readyNanos;
  private final Router.Servers<N> servers;
  private final Subscriber<N> subscriber;
  private final Set<Wait> waits = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  public SlotSubscriptions(
      Environment environment,
      long readyNanos,
      Router.Servers<N> servers,
      Subscriber<N> subscriber) {
    this.environment = environment;
    this.readyNanos = readyNanos;
    this.servers = servers;
    this.subscriber = subscriber;
  }

  public HintSubscription subscribe(byte[] channel, Consumer<byte[]> onMessage) {
    Wait wait = new Wait(channel.clone(), onMessage);
    waits.add(wait);
    if (closed) {
      wait.close();
    }
    wait.join();
    wait.expectReady();
    return wait;
  }

  /** Moves subscriptions to the current primaries of their slots. */
  public void topologyChanged() {
    waits.forEach(Wait::follow);
  }

  public int size() {
    return waits.size();
  }

  public void close() {
    closed = true;
    waits.forEach(Wait::close);
  }

  /** One subscription, on whichever server has its channel. */
  private final class Wait implements HintSubscription {
    private final byte[] channel;
    private final int slot;
    private final Consumer<byte[]> onMessage;
    private final CompletableFuture<Boolean> ready = new CompletableFuture<>();
    private final ShortLock own = new ShortLock();

    // Guarded by the lock.
    private long joins;
    private @Nullable N at;
    private @Nullable HintSubscription current;
    private boolean over;
    private long pauseNanos = PAUSE_MIN_NANOS;

    Wait(byte[] channel, Consumer<byte[]> onMessage) {
      this.channel = channel;
      this.slot = servers.slotOf(channel);
      this.onMessage = onMessage;
    }

    void expectReady() {
      if (!ready.isDone()) {
        Environment.Timer timer = environment.schedule(() -> ready.complete(false), readyNanos);
        CompletableFuture<?> unused = ready.whenComplete((known, never) -> timer.cancel());
      }
    }

    void join() {
      N master = servers.primary(slot);
      long join;
      own.lock();
      try {
        if (over) {
          return;
        }
        join = ++joins;
        at = master;
        current = null;
      } finally {
        own.unlock();
      }
      if (master == null) {
        servers.refresh();
        joinLater(join);
        return;
      }
      HintSubscription joined =
          subscriber.subscribe(
              master,
              channel,
              new ChannelListener() {
                @Override
                public void message(byte[] message) {
                  onMessage.accept(message);
                }

                @Override
                public void lost(boolean refused) {
                  left(join, refused);
                }
              });
      boolean late;
      own.lock();
      try {
        late = over || join != joins;
        if (!late) {
          current = joined;
        }
      } finally {
        own.unlock();
      }
      if (late) {
        joined.close();
        return;
      }
      joined.ready().whenComplete((yes, never) -> joined(join, Boolean.TRUE.equals(yes)));
    }

    private void joined(long join, boolean yes) {
      if (!yes) {
        return;
      }
      own.lock();
      try {
        if (over || join != joins) {
          return;
        }
        pauseNanos = PAUSE_MIN_NANOS;
      } finally {
        own.unlock();
      }
      if (!ready.complete(true)) {
        onMessage.accept(NOTHING);
      }
    }

    private void left(long join, boolean refused) {
      own.lock();
      try {
        if (over || join != joins) {
          return;
        }
        current = null;
        over = refused;
      } finally {
        own.unlock();
      }
      if (refused) {
        waits.remove(this);
        ready.complete(false);
      } else {
        servers.refresh();
        joinLater(join);
      }
    }

    private void joinLater(long join) {
      long pause;
      own.lock();
      try {
        pause = pauseNanos;
        pauseNanos = Math.min(2 * pauseNanos, PAUSE_MAX_NANOS);
      } finally {
        own.unlock();
      }
      try {
        environment.schedule(
            () -> {
              if (isLast(join)) {
                join();
              }
            },
            pause);
      } catch (RejectedExecutionException e) {
        // The environment is closing, and so is the store.
        ready.complete(false);
      }
    }

    private boolean isLast(long join) {
      own.lock();
      try {
        return !over && join == joins;
      } finally {
        own.unlock();
      }
    }

    /** Resubscribes if the slot has a new primary. */
    void follow() {
      N master = servers.primary(slot);
      if (master == null) {
        return;
      }
      HintSubscription before;
      own.lock();
      try {
        if (over || current == null || master.equals(at)) {
          return;
        }
        before = current;
        current = null;
        joins++;
      } finally {
        own.unlock();
      }
      before.close();
      join();
    }

    @Override
    public CompletionStage<Boolean> ready() {
      return ready;
    }

    @Override
    public void close() {
      HintSubscription last;
      own.lock();
      try {
        over = true;
        last = current;
        current = null;
      } finally {
        own.unlock();
      }
      waits.remove(this);
      if (last != null) {
        last.close();
      }
      ready.complete(false);
    }
  }
}
