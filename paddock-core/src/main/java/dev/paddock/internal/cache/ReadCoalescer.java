/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache;

import dev.paddock.StoreException;
import dev.paddock.internal.cache.load.call.Call;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.store.StoreGateway;
import dev.paddock.spi.StoreKey;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Lets callers of the same key share a GET that has <em>not been sent yet</em>. Each key has at
 * most one GET in progress, and callers that arrive meanwhile queue for the next. They must not
 * join the current GET, whose reply may predate an invalidation that has since completed.
 */
final class ReadCoalescer<K, V> {
  /** Receives any result but a miss, on the thread that {@link Call#execute} chooses. */
  interface ReplyHandler<K, V> {
    void accept(Call<K, V> call, @Nullable ReadReply reply, @Nullable StoreException error);
  }

  /** Receives the calls that missed, on the thread that delivered the reply. */
  interface MissHandler<K, V> {
    void accept(List<Call<K, V>> calls);
  }

  private static final Object CLOSED_SENTINEL = new Object();

  private final String cacheName;
  private final StoreGateway gateway;
  private final ReplyHandler<K, V> replyHandler;
  private final MissHandler<K, V> missHandler;
  private final ConcurrentHashMap<StoreKey, WaitingCalls<K, V>> waitingByKey =
      new ConcurrentHashMap<>();

  ReadCoalescer(
      String cacheName,
      StoreGateway gateway,
      ReplyHandler<K, V> replyHandler,
      MissHandler<K, V> missHandler) {
    this.cacheName = cacheName;
    this.gateway = gateway;
    this.replyHandler = replyHandler;
    this.missHandler = missHandler;
  }

  /**
   * The calls that wait for a key's next GET, as a lock-free stack. Only the thread that handles
   * the current GET's reply empties or closes it.
   */
  private static final class WaitingCalls<K, V> {
    private final AtomicReference<@Nullable Object> stackTop = new AtomicReference<>();

    boolean add(Call<K, V> call) {
      while (true) {
        Object top = stackTop.get();
        if (top == CLOSED_SENTINEL) {
          return false;
        }
        call.link(castToCall(top));
        if (stackTop.compareAndSet(top, call)) {
          return true;
        }
      }
    }

    /** Removes all calls, and returns them as a linked list with the oldest first. */
    @Nullable Call<K, V> takeAll() {
      Call<K, V> oldest = null;
      Call<K, V> next = stackTop.get() == null ? null : castToCall(stackTop.getAndSet(null));
      while (next != null) {
        Call<K, V> before = next.unlink();
        next.link(oldest);
        oldest = next;
        next = before;
      }
      return oldest;
    }

    boolean closeIfEmpty() {
      return stackTop.compareAndSet(null, CLOSED_SENTINEL);
    }

    @SuppressWarnings("unchecked") // Until it is closed, the stack holds only calls.
    private @Nullable Call<K, V> castToCall(@Nullable Object top) {
      return (Call<K, V>) top;
    }
  }

  /** Reads the call's key without blocking. Safe on any thread. */
  void read(Call<K, V> call) {
    read(call, false);
  }

  /** Reads on the caller's own thread, which may block for the reply if the call is blocking. */
  void readOnCallerThread(Call<K, V> call) {
    read(call, call.blocksCallerThread());
  }

  private void read(Call<K, V> call, boolean mayBlock) {
    while (true) {
      WaitingCalls<K, V> slot = waitingByKey.get(call.storeKey);
      if (slot == null) {
        WaitingCalls<K, V> mine = new WaitingCalls<>();
        slot = waitingByKey.putIfAbsent(call.storeKey, mine);
        if (slot == null) {
          sendGet(mine, call, mayBlock);
          return;
        }
      }
      if (slot.add(call)) {
        return;
      }
    }
  }

  /**
   * Sends one GET for a linked list of calls.
   *
   * @param mayBlock whether the current thread may block until the reply arrives
   */
  private void sendGet(WaitingCalls<K, V> slot, Call<K, V> first, boolean mayBlock) {
    StoreKey key = first.storeKey;
    long sentNanos = gateway.nanoTime();
    // Remember the caller's thread, because no other thread may block for the reply. If a failed
    // invalidation has to be replayed first, an I/O thread may send the GET instead.
    Thread caller = mayBlock ? Thread.currentThread() : null;
    gateway.callIfAvailable(
        cacheName,
        "GET",
        key,
        () ->
            Thread.currentThread() == caller
                ? gateway.store().readHere(key)
                : gateway.store().read(key),
        (@Nullable ReadReply reply, @Nullable StoreException error) -> {
          if (reply instanceof ReadReply.Missing) {
            // Handle a miss on this thread, because no user code runs. The calls can share one
            // lease request: it is sent after they all began, so its reply is recent enough.
            List<Call<K, V>> calls = unlinkIntoList(first);
            shareMissWithQueuedCalls(calls, slot);
            sendNextGet(slot, key);
            missHandler.accept(calls);
            return;
          }
          // After a timeout, fail the queued calls too, to spare them a second timeout.
          Call<K, V> more =
              error != null && gateway.hasTimeoutElapsed(sentNanos) ? slot.takeAll() : null;
          // Send the next GET before delivering this reply, so that queued calls are not delayed.
          sendNextGet(slot, key);
          deliverReply(first, reply, error);
          deliverReply(more, reply, error);
        },
        null);
  }

  private void deliverReply(
      @Nullable Call<K, V> firstCall, @Nullable ReadReply reply, @Nullable StoreException error) {
    Call<K, V> next = firstCall;
    while (next != null) {
      Call<K, V> call = next;
      // Unlink the call before it can join another list.
      next = call.unlink();
      call.execute(() -> replyHandler.accept(call, reply, error));
    }
  }

  private List<Call<K, V>> unlinkIntoList(Call<K, V> firstCall) {
    List<Call<K, V>> all = new ArrayList<>(1);
    Call<K, V> next = firstCall;
    while (next != null) {
      Call<K, V> call = next;
      next = call.unlink();
      all.add(call);
    }
    return all;
  }

  /**
   * Passes a miss on to the queued calls that have a loader, which saves a GET. Their lease request
   * reads the key again, so the calls still get any value that was stored after the miss.
   */
  private void shareMissWithQueuedCalls(List<Call<K, V>> calls, WaitingCalls<K, V> slot) {
    Call<K, V> next = slot.takeAll();
    while (next != null) {
      Call<K, V> call = next;
      next = call.unlink();
      if (call.loader == null) {
        slot.add(call);
      } else {
        calls.add(call);
      }
    }
  }

  private void sendNextGet(WaitingCalls<K, V> slot, StoreKey key) {
    while (true) {
      Call<K, V> first = slot.takeAll();
      if (first != null) {
        sendGet(slot, first, false);
        return;
      }
      if (slot.closeIfEmpty()) {
        waitingByKey.remove(key, slot);
        return;
      }
    }
  }
}
