/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import dev.paddock.internal.async.DaemonThreads;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.curator.utils.ZookeeperFactory;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.ZKClientConfig;
import org.jspecify.annotations.Nullable;

/** A client that can disconnect without closing its session, so that its locks stay held. */
@SuppressWarnings("try") // ZooKeeper.close() declares InterruptedException.
final class DetachableZooKeeper extends ZooKeeper {
  private static final int CLOSE_TIMEOUT_SECONDS = 2;
  private static final int MAX_DETACH_ATTEMPTS = 50;
  private static final int THREAD_STOP_WAIT_MILLIS = 100;

  private DetachableZooKeeper(
      String servers, int sessionTimeout, Watcher watcher, boolean readOnly, ZKClientConfig config)
      throws IOException {
    super(servers, sessionTimeout, watcher, readOnly, config);
  }

  DetachableZooKeeper(String servers, int sessionTimeout, Watcher watcher, HostProvider hosts)
      throws IOException {
    super(servers, sessionTimeout, watcher, false, hosts);
  }

  /** Disconnects, leaving the session to time out. Waits a limited time for the I/O threads. */
  void detach() {
    // Replace Curator's watcher, which would see a lost session and start a new one.
    register(event -> {});
    boolean interrupted = false;
    boolean gone = false;
    for (int i = 0; i < MAX_DETACH_ATTEMPTS && !gone; i++) {
      // Stop the client by making it believe that its session has expired. A send thread that has
      // just connected can undo the stop, so repeat until the client's threads end. Do not use
      // disconnect(): if its stop is undone in the same way, it waits for the send thread forever.
      getTestable().injectSessionExpiration();
      try {
        gone = awaitThreadsStopped(THREAD_STOP_WAIT_MILLIS);
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Ends the session, or leaves it to expire if the server does not answer. ZooKeeper itself would
   * wait for two thirds of the session timeout.
   */
  @Override
  public synchronized void close() throws InterruptedException {
    // The JDK's shared timer never ends, so it would keep the application's class loader.
    Thread deadline = DaemonThreads.named("paddock-zookeeper-close").newThread(this::expireSoon);
    deadline.start();
    try {
      super.close();
    } finally {
      deadline.interrupt();
    }
  }

  private void expireSoon() {
    try {
      TimeUnit.SECONDS.sleep(CLOSE_TIMEOUT_SECONDS);
      getTestable().injectSessionExpiration();
    } catch (InterruptedException closedInTime) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits up to {@code millis} each for the send and event threads. Returns true if both end. */
  boolean awaitThreadsStopped(int millis) throws InterruptedException {
    return testableWaitForShutdown(millis);
  }

  /**
   * Creates clients for Curator, and tracks all of them so that none is left running. Curator may
   * request another client even during its own shutdown.
   */
  static final class Factory implements ZookeeperFactory {
    private final Object lock = new Object();
    private final Set<DetachableZooKeeper> clients = new HashSet<>();
    private boolean closed;
    private @Nullable IOException failure;

    /** Throws if a client could not be created, which Curator only logs. */
    void rethrowFailure() throws IOException {
      synchronized (lock) {
        if (failure != null) {
          throw failure;
        }
      }
    }

    /** Returns false once closed, or if the application gave Curator another ZookeeperFactory. */
    boolean isInUse() {
      synchronized (lock) {
        return !clients.isEmpty();
      }
    }

    void detachAllAndClose() {
      List<DetachableZooKeeper> left;
      synchronized (lock) {
        closed = true;
        left = List.copyOf(clients);
        clients.clear();
      }
      for (DetachableZooKeeper client : left) {
        if (client.getState().isAlive()) {
          client.detach();
        }
      }
    }

    @Override
    public ZooKeeper newZooKeeper(
        String servers, int sessionTimeout, Watcher watcher, boolean readOnly) throws Exception {
      return newZooKeeper(servers, sessionTimeout, watcher, readOnly, new ZKClientConfig());
    }

    @Override
    public ZooKeeper newZooKeeper(
        String servers,
        int sessionTimeout,
        Watcher watcher,
        boolean readOnly,
        ZKClientConfig config)
        throws Exception {
      // It is safe to create the client under the lock, because its constructor does not wait.
      synchronized (lock) {
        if (closed) {
          throw new IllegalStateException("the lease store on ZooKeeper is closed");
        }
        DetachableZooKeeper client;
        try {
          client =
              new DetachableZooKeeper(
                  servers,
                  sessionTimeout,
                  watcher,
                  readOnly,
                  config == null ? new ZKClientConfig() : config);
        } catch (IOException e) {
          failure = e;
          throw e;
        }
        clients.removeIf(former -> !former.getState().isAlive());
        clients.add(client);
        return client;
      }
    }
  }
}
