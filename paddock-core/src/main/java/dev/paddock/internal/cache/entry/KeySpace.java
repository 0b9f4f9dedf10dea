/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import dev.paddock.CacheConfiguration;
import dev.paddock.spi.StoreKey;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The store keys of one cache. Keeps them apart from those of caches with overlapping prefixes.
 *
 * <p>Overlapping prefixes are allowed, as long as no key collides. Escaping keys instead would make
 * existing values unreachable. Collisions between separate {@code Paddock} objects are not
 * detected.
 */
public final class KeySpace {
  private static final int MAX_USED_PREFIXES = 1024;

  /** An upper bound for the length of a key prefix plus cache name, in bytes. */
  private static final int MAX_PREFIX_BYTES = 1024;

  private final String cacheName;
  private final byte[] prefix;
  private final List<KeySpace> nestedSpaces = new CopyOnWriteArrayList<>();

  /** The prefixes of the keys written so far, which a cache that is built later must not use. */
  private final Set<StoreKey> usedPrefixes = ConcurrentHashMap.newKeySet();

  public KeySpace(CacheConfiguration<?, ?> config) {
    this.cacheName = config.name();
    this.prefix = (config.keyPrefix() + cacheName + ":").getBytes(StandardCharsets.UTF_8);
  }

  public byte[] prefix() {
    return prefix;
  }

  /** Prefixes a formatted key. Throws if the result starts with another cache's longer prefix. */
  public StoreKey key(byte[] formattedKey) {
    StoreKey key = StoreKey.of(prefix, formattedKey);
    for (int i = 0; i < nestedSpaces.size(); i++) {
      if (nestedSpaces.get(i).contains(key.bytes())) {
        throw new IllegalArgumentException(collisionMessage("the key " + key, nestedSpaces.get(i)));
      }
    }
    return key;
  }

  void recordWrite(StoreKey key) {
    byte[] bytes = key.bytes();
    for (int i = prefix.length; i < Math.min(bytes.length, MAX_PREFIX_BYTES); i++) {
      if (bytes[i] == ':' && usedPrefixes.size() < MAX_USED_PREFIXES) {
        usedPrefixes.add(StoreKey.of(Arrays.copyOf(bytes, i + 1)));
      }
    }
  }

  /** Registers this space with the existing ones, or throws if their keys already collide. */
  public void registerWithoutCollision(List<KeySpace> others) {
    for (KeySpace other : others) {
      if (Arrays.equals(prefix, other.prefix) || other.usedPrefixes.contains(StoreKey.of(prefix))) {
        throw new IllegalStateException(
            collisionMessage("the prefix " + StoreKey.of(prefix), other));
      }
    }
    for (KeySpace other : others) {
      if (contains(other.prefix)) {
        nestedSpaces.add(other);
      } else if (other.contains(prefix)) {
        other.nestedSpaces.add(this);
      }
    }
  }

  private boolean contains(byte[] key) {
    return key.length >= prefix.length
        && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
  }

  private String collisionMessage(String what, KeySpace other) {
    return what
        + " of cache "
        + cacheName
        + " collides with the keys of cache "
        + other.cacheName
        + ": change the name or keyPrefix of one of them";
  }
}
