/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.soak;

import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.FaultProxy;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A group of fault proxies: from one worker to all servers, or from all workers to one server. */
final class ProxyGroup implements AutoCloseable {
  private final Map<Integer, FaultProxy> proxies = new LinkedHashMap<>();

  ProxyGroup(List<RedisServerProcess> servers) {
    servers.forEach(server -> proxies.put(server.port(), FaultProxy.to(server.port())));
  }

  /** Returns a map from each server's port to its proxy's port. */
  Map<Integer, Integer> ports() {
    Map<Integer, Integer> ports = new TreeMap<>();
    proxies.forEach((server, proxy) -> ports.put(server, proxy.port()));
    return ports;
  }

  private Collection<FaultProxy> all() {
    return proxies.values();
  }

  void cutConnections() {
    all().forEach(proxy -> proxy.refuse(true));
    all().forEach(FaultProxy::reset);
  }

  void delay(Duration up, Duration down) {
    all().forEach(proxy -> proxy.delayUp(up));
    all().forEach(proxy -> proxy.delayDown(down));
  }

  void blackHole(boolean requests) {
    all().forEach(requests ? proxy -> proxy.blackHoleUp(true) : proxy -> proxy.blackHoleDown(true));
  }

  void heal() {
    all().forEach(FaultProxy::heal);
  }

  /**
   * Removes the fault and resets the connections, whose streams are corrupt after bytes were
   * dropped.
   */
  void healAndReconnect() {
    all().forEach(FaultProxy::healByCut);
  }

  @Override
  public void close() {
    all().forEach(FaultProxy::close);
  }
}
