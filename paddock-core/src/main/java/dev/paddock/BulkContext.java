/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import org.jspecify.annotations.Nullable;

/** Lets a {@link BulkLoader} configure, complete or fail individual keys. It is thread-safe. */
public interface BulkContext<K, V> {

  /**
   * Returns the context of one key, for example to set its TTL or tags. Changes have no effect once
   * the key's value has been delivered.
   *
   * @param key one of the keys of this load
   * @throws IllegalArgumentException if the key is not part of this load
   */
  LoadContext<K, V> of(K key);

  /**
   * Delivers the value of one key while the load continues. The value is stored, and other calls
   * that wait for this key get it without waiting for the remaining keys. Anything that the loader
   * later returns for the key is ignored.
   *
   * @param key one of the keys of this load
   * @param value the value, or null if the source has none
   * @throws IllegalArgumentException if the key is not part of this load
   */
  void loaded(K key, @Nullable V value);

  /**
   * Fails one key without affecting the others. Anything that the loader later returns for the key
   * is ignored.
   *
   * @param key one of the keys of this load
   * @param cause becomes the cause of the key's {@link LoadFailedException}
   * @throws IllegalArgumentException if the key is not part of this load
   */
  void failed(K key, Throwable cause);
}
