/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.LeaseStoreProvider;

/**
 * Lets {@link dev.paddock.LeaseLock#connect(String)} open {@code zookeeper://} URIs. Applications
 * use {@link ZooKeeperLeases} instead of this class.
 *
 * @since 0.1.0
 */
public final class ZooKeeperLeaseStoreProvider implements LeaseStoreProvider {
  /** Called by {@link java.util.ServiceLoader}. */
  public ZooKeeperLeaseStoreProvider() {}

  @Override
  public boolean accepts(String uri) {
    return ZooKeeperUris.hasZooKeeperScheme(uri);
  }

  @Override
  public LeaseStoreFactory factory(String uri) {
    return ZooKeeperLeases.connect(uri);
  }
}
