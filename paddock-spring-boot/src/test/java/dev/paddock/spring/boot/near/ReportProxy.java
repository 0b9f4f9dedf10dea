/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.near;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.paddock.spring.boot.fixture.Library;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** A proxy to Redis whose faults tell connections with client tracking from the others. */
final class ReportProxy implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final Set<Link> links = ConcurrentHashMap.newKeySet();

  /** Whether invalidations for the cache "books" are dropped. Heartbeat echoes still arrive. */
  volatile boolean losesReports;

  /** Replies on all other connections wait for this, as if they were queued behind large values. */
  volatile CompletableFuture<?> otherRepliesReleased = CompletableFuture.completedFuture(true);

  ReportProxy(int redisPort) throws IOException {
    runUntilClosed(() -> {
      while (true) {
        Link link = new Link(listener.accept(), new Socket(listener.getInetAddress(), redisPort));
        links.add(link);
        runUntilClosed(() -> link.forward(link.client, link.server));
        runUntilClosed(() -> link.forward(link.server, link.client));
      }
    });
  }

  private static void runUntilClosed(Callable<?> task) {
    var _ =
        Library.<Object>later(() -> {
          try {
            return task.call();
          } catch (Exception socketClosed) {
            return socketClosed;
          }
        });
  }

  int port() {
    return listener.getLocalPort();
  }

  /** Leaves the current tracking connections open, but stops forwarding their traffic. */
  void silenceTracking() {
    links.forEach(link -> link.silent = link.tracks);
  }

  void cutTracking() throws IOException {
    for (Link link : links) {
      if (link.tracks) {
        link.client.close();
      }
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    for (Link link : links) {
      link.client.close();
    }
  }

  private final class Link {
    final Socket client;
    final Socket server;
    volatile boolean tracks;
    volatile boolean silent;

    Link(Socket client, Socket server) {
      this.client = client;
      this.server = server;
    }

    boolean forward(Socket from, Socket to) throws IOException {
      try (from;
          to) {
        to.setTcpNoDelay(true);
        byte[] buffer = new byte[65_536];
        for (int size; (size = from.getInputStream().read(buffer)) > 0; ) {
          String text = new String(buffer, 0, size, ISO_8859_1);
          tracks |= text.contains("TRACKING");
          if (tracks && losesReports && to.equals(client)) {
            text = text.replace("books::", "other::");
          }
          if (!tracks && to.equals(client)) {
            otherRepliesReleased.join();
          }
          if (!silent) {
            to.getOutputStream().write(text.getBytes(ISO_8859_1));
          }
        }
        return links.remove(this);
      }
    }
  }
}
