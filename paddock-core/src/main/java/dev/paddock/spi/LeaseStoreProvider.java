/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

/**
 * Makes a lock store available by URI scheme. {@link dev.paddock.LeaseLock#connect(String)} finds
 * providers with {@link java.util.ServiceLoader} and uses the one that accepts the URI.
 */
public interface LeaseStoreProvider {
  /** Returns whether this provider handles the scheme of the URI. */
  boolean accepts(String uri);

  /**
   * Creates a factory for the URI, without connecting.
   *
   * @param uri the URI, which may include credentials
   * @throws IllegalArgumentException if the URI is malformed; the message must not contain the
   *     password
   */
  LeaseStoreFactory factory(String uri);
}
