/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot;

import dev.paddock.spring.boot.internal.cache.manager.OwnCacheManager;
import java.util.Collection;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;

/**
 * Paddock's own Spring cache manager. Each of its caches loads a key once across all instances.
 *
 * <p>A cache is created when it is first used, from {@code paddock.caches.<name>.*} and {@code
 * paddock.defaults.*}. Those with settings of their own are created at startup. {@link
 * Cache#getNativeCache()} returns the {@link dev.paddock.Cache}, which adds stale values, bulk
 * reads and refreshes.
 *
 * <p><b>Waiting.</b> A caller whose wait runs out gets a stale value if one may be served.
 * Otherwise it gets a {@link dev.paddock.FillTimeoutException} even if {@code max-wait} is not set.
 * An interrupted waiter gets a {@link dev.paddock.PaddockInterruptedException}.
 *
 * <p><b>Transactions.</b> Writes normally wait for the commit. A {@code beforeInvocation} eviction,
 * {@code evictIfPresent} and {@code invalidate} act immediately, and again after the commit. {@code
 * putIfAbsent} acts immediately. So do writes through the native cache, whose invalidations a
 * commit repeats, and whose stored values a rollback removes.
 *
 * <p>The commit also removes any loaded value that has replaced a put through the native cache. In
 * a read-write transaction, the native cache's blocking reads share no loads.
 *
 * <p><b>Keys.</b> If a method has several arguments and one of them cannot be part of a key, such
 * as a lambda, every call is a miss. Leave that argument out with the annotation's {@code key}. A
 * cache that has both Spring's {@code computePrefixWith} and a custom key format caches nothing.
 * Both cases log a warning.
 *
 * <p><b>Values.</b> Kotlin's {@code lazy} properties are evaluated when a value is stored. On a
 * hit, collections keep their class, comparator and order, with these exceptions:
 *
 * <ul>
 *   <li>A JDK view or wrapper, or a loaded Hibernate collection, becomes a standard list, set or
 *       map, which is read-only if the original was. A loaded Hibernate proxy becomes its entity.
 *   <li>An immutable Guava collection that is declared as a JDK type becomes a read-only JDK
 *       collection.
 *   <li>A hash set or map whose copy would iterate differently becomes its linked variant. The
 *       order of a {@code ConcurrentHashMap} or {@code Hashtable} may change.
 * </ul>
 *
 * <p>Because the class of a collection can change, declare interfaces such as {@code List} and
 * {@code Map}.
 *
 * <p>A stored value is a miss unless all its classes are among the following:
 *
 * <ul>
 *   <li>common JDK value types and collections, and Spring Data's pages;
 *   <li>the return types of the cache's methods, and those in {@code paddock.caches.<name>.types};
 *   <li>classes that this process has stored in the cache or passed to {@code get(key, type)};
 *   <li>the types of their fields, and subclasses of all these outside the JDK;
 *   <li>collections and comparators in the application's auto-configuration packages;
 *   <li>records, enums and {@code Serializable} classes in those packages, if the cache has no
 *       declared type or an open one such as {@code Object}.
 * </ul>
 *
 * <p>In a native image, subclasses and types that no method declares need {@code
 * RegisterReflectionForBinding}.
 *
 * <p><b>Changing the server.</b> If you change the host, port or database of the running connection
 * factory, this manager warns and stops caching until the application restarts. Puts, evictions and
 * replays go to the new database, because other instances may cache there. The {@code Paddock}
 * bean's other commands go there too, but a {@link dev.paddock.Cache} that you hold yourself may
 * still answer from its near cache. Locks that have their own connections stay in the first
 * database.
 *
 * <p>This class is thread-safe, and does not close its {@link dev.paddock.Paddock}. While Redis is
 * down, reads run the cached method and writes throw, unless {@code return-when-queued} is set.
 */
public final class PaddockCacheManager implements CacheManager, ApplicationContextAware {
  private final OwnCacheManager caches;

  PaddockCacheManager(OwnCacheManager caches) {
    this.caches = caches;
  }

  @Override
  public void setApplicationContext(ApplicationContext context) {
    caches.start(context);
  }

  /**
   * Returns a cache, and creates it if necessary.
   *
   * @throws IllegalArgumentException if the name is empty or has control characters
   */
  @Override
  public Cache getCache(String name) {
    return caches.getCache(name);
  }

  /** Returns the sorted names of the caches that have been created so far. */
  @Override
  public Collection<String> getCacheNames() {
    return caches.getCacheNames();
  }
}
