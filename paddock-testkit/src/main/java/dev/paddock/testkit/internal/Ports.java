/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Reserves loopback ports for test servers, so that a port stays free while its server is down.
 *
 * <p>The ports lie below the range from which the operating system assigns its own. A UDP socket
 * with the same number keeps other JVMs that use this class from choosing the port.
 */
public final class Ports {
  private static final int FIRST = 10_000;

  /** A cluster node also listens on its port plus this offset, so the range is no wider than it. */
  private static final int BUS_OFFSET = 10_000;

  private static final int MAX_ATTEMPTS = 200;
  private static final Map<Integer, DatagramSocket> RESERVATIONS = new ConcurrentHashMap<>();

  private Ports() {}

  /** Reserves a free TCP port, until it is {@linkplain #release released} or the JVM exits. */
  public static int reserve() {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    IOException failure = null;
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      int port = FIRST + ThreadLocalRandom.current().nextInt(BUS_OFFSET);
      try {
        // Reserve the port first, so that the probes cannot get in the way of another JVM's server.
        RESERVATIONS.put(port, new DatagramSocket(port, loopback));
      } catch (IOException reserved) {
        failure = reserved;
        continue;
      }
      try {
        new ServerSocket(port, 1, loopback).close();
        new ServerSocket(port + BUS_OFFSET, 1, loopback).close();
        return port;
      } catch (IOException inUse) {
        failure = inUse;
        release(port);
      }
    }
    throw new IllegalStateException("found no free loopback port", failure);
  }

  public static void release(int port) {
    DatagramSocket reservation = RESERVATIONS.remove(port);
    if (reservation != null) {
      reservation.close();
    }
  }
}
