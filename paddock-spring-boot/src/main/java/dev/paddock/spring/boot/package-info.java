/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * Stampede protection for {@code @Cacheable}, and distributed locks, in Spring Boot.
 *
 * <p>To protect the Redis caches that you already have, add the dependency {@code
 * dev.paddock:paddock-spring-boot-adopt}. It works on Spring Boot 3.5 to 4.2 and needs no property.
 * Paddock then <em>adopts</em> the caches of your {@code RedisCacheManager}:
 *
 * <ul>
 *   <li>Your code, Redis keys, stored bytes and TTLs stay the same, and a hit is still one Redis
 *       command.
 *   <li>On a miss, one caller runs the {@code @Cacheable} method. The other callers, in every
 *       instance, wait for its value. If that load hangs or its instance crashes, one of them runs
 *       the method.
 *   <li>An eviction or put during a load keeps that load from storing its outdated result.
 *   <li>While Redis is down, the cache reports errors as it does without Paddock.
 * </ul>
 *
 * <p>For a new application, {@code dev.paddock:paddock-spring-boot-starter} provides a {@link
 * dev.paddock.spring.boot.PaddockCacheManager} if there is no other cache manager. It adds
 * stale-while-revalidate and tags, and uses its own stored format.
 *
 * <p>{@link dev.paddock.spring.boot.CacheAsideFactory} protects hand-written caching on a {@code
 * RedisTemplate}.
 *
 * <p>{@link dev.paddock.spring.boot.Leased} runs a method under a lock. The settings are the {@code
 * paddock.*} properties, which the manual lists and an IDE completes. For more control, declare
 * beans of type {@link dev.paddock.spring.boot.PaddockCustomizer}, {@link
 * dev.paddock.spring.boot.PaddockCacheCustomizer} or {@link dev.paddock.spring.boot.ValueCodecs}.
 *
 * <p>The types of the package {@code dev.paddock}, such as {@code Lease}, are described in the
 * Javadoc of {@code paddock-core}.
 */
@NullMarked
package dev.paddock.spring.boot;

import org.jspecify.annotations.NullMarked;
