/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;

/** The cached methods of {@link AdoptedApplication}. Callers supply what each one loads. */
public class Products {
  @Cacheable(cacheNames = "products", key = "#id")
  public String blocking(String id, Supplier<CompletableFuture<String>> source) {
    return source.get().join();
  }

  @Cacheable(cacheNames = "products", key = "#id", sync = true)
  public String sync(String id, Supplier<CompletableFuture<String>> source) {
    return source.get().join();
  }

  @Cacheable(cacheNames = "products", key = "#id")
  public CompletableFuture<String> future(String id, Supplier<CompletableFuture<String>> source) {
    return source.get();
  }

  @Cacheable(cacheNames = "products", key = "#id", sync = true)
  public CompletableFuture<String> syncFuture(
      String id, Supplier<CompletableFuture<String>> source) {
    return source.get();
  }

  @Cacheable(cacheNames = "cooling", key = "#id")
  public String withCoolDown(String id, Supplier<CompletableFuture<String>> source) {
    return source.get().join();
  }

  @Cacheable(cacheNames = "limited", key = "#id")
  public String withLoadLimit(String id, Supplier<CompletableFuture<String>> source) {
    return source.get().join();
  }

  @Cacheable(cacheNames = "impatient", key = "#id")
  public String withLoadLimitAndShortWait(String id, Supplier<CompletableFuture<String>> source) {
    return source.get().join();
  }

  @Cacheable(cacheNames = "products", key = "#id", unless = "#result == null")
  public String unlessNull(String id, Supplier<CompletableFuture<String>> source) {
    return source.get().join();
  }

  @Cacheable(cacheNames = "hedged", key = "#id")
  public String withHedging(String id, Supplier<CompletableFuture<String>> source) {
    return source.get().join();
  }

  @Cacheable(cacheNames = "queued", key = "#id")
  public String withHedgingAndLoadLimit(String id, Supplier<CompletableFuture<String>> source) {
    return source.get().join();
  }

  @Cacheable(cacheNames = "refreshed", key = "#id")
  public String withEarlyRefresh(String id, Supplier<CompletableFuture<String>> source) {
    return source.get().join();
  }

  @CachePut(cacheNames = "products", key = "#id")
  public String put(String id, String value) {
    return value;
  }

  @CacheEvict("products")
  public void evict(String id) {}

  @CacheEvict(cacheNames = "products", allEntries = true)
  public void clear() {}

  @Cacheable(cacheNames = "offers", key = "#id")
  public String offer(String id, String value) {
    return value;
  }

  @CacheEvict(cacheNames = "offers", allEntries = true)
  public void clearOffers() {}
}
