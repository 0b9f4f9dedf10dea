/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.LeaseStoreProvider;

/**
 * Lets {@link dev.paddock.LeaseLock#connect(String)} open {@code etcd://} and {@code etcds://}
 * URIs. Applications use {@link EtcdLeases} instead of this class.
 *
 * @since 0.1.0
 */
public final class EtcdLeaseStoreProvider implements LeaseStoreProvider {
  /** Called by {@link java.util.ServiceLoader}. */
  public EtcdLeaseStoreProvider() {}

  @Override
  public boolean accepts(String uri) {
    return EtcdUris.hasEtcdScheme(uri);
  }

  @Override
  public LeaseStoreFactory factory(String uri) {
    return EtcdLeases.connect(uri);
  }
}
