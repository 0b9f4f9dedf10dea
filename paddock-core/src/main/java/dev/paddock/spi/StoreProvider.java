/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spi;

/**
 * Creates a {@link StoreFactory} for a URI. {@link dev.paddock.Paddock#connect(String)} finds
 * providers with {@link java.util.ServiceLoader} and requires that exactly one accepts the URI.
 */
public interface StoreProvider {
  /** Returns whether this provider supports the URI's scheme. */
  boolean accepts(String uri);

  /**
   * Creates a factory for the URI without connecting.
   *
   * @param uri the URI, which may contain credentials
   * @throws IllegalArgumentException if the URI is malformed; the message must not contain the
   *     password
   */
  StoreFactory factory(String uri);
}
