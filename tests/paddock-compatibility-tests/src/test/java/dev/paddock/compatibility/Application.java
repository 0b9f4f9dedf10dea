/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.Codec;
import dev.paddock.Codecs;
import dev.paddock.FenceOutcome;
import dev.paddock.Lease;
import dev.paddock.LeaseLock;
import dev.paddock.LeaseOptions;
import dev.paddock.Paddock;
import dev.paddock.compatibility.Catalog.Book;
import dev.paddock.jackson.JacksonCodec;
import dev.paddock.jackson2.Jackson2Codec;
import dev.paddock.redis.FencedWrite;
import dev.paddock.redis.lettuce.FencedWrites;
import dev.paddock.redis.lettuce.LettuceRedis;
import io.lettuce.core.RedisClient;
import io.lettuce.core.codec.ByteArrayCodec;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;

/** A Spring Boot application that uses only released API, so it runs on either version. */
final class Application implements Operations, AutoCloseable {
  static final Duration HOUR = Duration.ofHours(1);
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  @EnableAutoConfiguration
  @EnableCaching
  @Import(Catalog.class)
  static class Beans {}

  final ConfigurableApplicationContext context;
  final Catalog catalog;
  final Cache<String, String> texts;
  final Cache<String, String> cleared;
  final Cache<String, Book> jackson3;
  final Cache<String, Book> jackson2;

  private final String redisUri;
  private final Cache<String, String> near;
  private final Map<String, LeaseLock> locks = new HashMap<>();
  private CompletableFuture<String> source;
  private CompletableFuture<String> load;
  private Lease lease;
  private CompletableFuture<String> jobResult;
  private CompletableFuture<?> job;

  Application(String redisUri) {
    this.redisUri = redisUri;
    context =
        new SpringApplicationBuilder(Beans.class)
            .properties("spring.data.redis.url=" + redisUri)
            .run();
    catalog = context.getBean(Catalog.class);
    texts = cache("texts", Codecs.string()).compressAbove(1024).build();
    cleared = cache("cleared", Codecs.string()).build();
    near = cache("near", Codecs.string()).nearMaxEntries(10).nearTimeToLive(HOUR).build();
    jackson3 = cache("jackson3", JacksonCodec.of(Book.class).withSchemaVersion(2)).build();
    jackson2 = cache("jackson2", Jackson2Codec.of(Book.class)).keyPrefix("shop:").build();
  }

  private <V> CacheBuilder<String, V> cache(String name, Codec<V> codec) {
    return context
        .getBean(Paddock.class)
        .<String, V>cache(name, codec)
        .timeToLive(HOUR)
        .negativeTimeToLive(HOUR)
        .serveStaleFor(HOUR)
        .leaseTime(Duration.ofMinutes(5))
        .maxLoadTime(HOUR)
        .maxWait(TIMEOUT)
        .tagLag(Duration.ofMillis(50));
  }

  private LeaseLock lock(String uri) {
    return locks.computeIfAbsent(
        uri,
        store ->
            LeaseLock.newBuilder()
                .store(
                    store.startsWith("redlock:")
                        ? LettuceRedis.redlock(store)
                        : LettuceRedis.leases(store))
                .connectTimeout(TIMEOUT)
                .commandTimeout(TIMEOUT)
                .build());
  }

  @Override
  public String get(String key, String value) {
    return texts.get(key, _ -> value, texts.options().tags(key));
  }

  @Override
  public String getIfPresent(String key) {
    return texts.getIfPresent(key);
  }

  @Override
  public String getNear(String key, String value) {
    return near.get(key, _ -> value);
  }

  @Override
  public String getAnnotated(String key, String value) {
    return catalog.bookWithArrayList(key, value).title();
  }

  @Override
  public String getAnnotatedImmutable(String key, String value) {
    return catalog.book(key, value).title();
  }

  @Override
  public void startLoad(String key) {
    CompletableFuture<Void> started = new CompletableFuture<>();
    CompletableFuture<String> result = new CompletableFuture<>();
    source = result;
    load =
        texts.getAsync(
            key,
            _ -> {
              started.complete(null);
              return result.get();
            });
    CompletableFuture.anyOf(started, load).join();
  }

  @Override
  public void finishLoad(String value) {
    source.complete(value);
    load.join();
  }

  @Override
  public void put(String key, String value) {
    texts.put(key, value);
  }

  @Override
  public void putNear(String key, String value) {
    near.put(key, value);
  }

  @Override
  public void invalidate(String key) {
    texts.invalidate(key);
  }

  @Override
  public void invalidateTag(String tag) {
    texts.invalidateTag(tag);
  }

  @Override
  public void evictAnnotated(String key) {
    catalog.evict(key);
  }

  @Override
  public String tryLock(String uri, String name) {
    return acquire(uri, name, Duration.ZERO);
  }

  @Override
  public String awaitLock(String uri, String name) {
    return acquire(uri, name, TIMEOUT);
  }

  private String acquire(String uri, String name, Duration waitTime) {
    LeaseOptions options =
        LeaseOptions.defaults().leaseTime(TIMEOUT).renewFor(HOUR).waitTime(waitTime);
    lease = lock(uri).tryAcquire(name, options).orElse(null);
    return lease == null ? null : Long.toString(lease.fencingToken());
  }

  @Override
  public String startJob(String uri, String name) {
    CompletableFuture<Lease> started = new CompletableFuture<>();
    jobResult = new CompletableFuture<>();
    job =
        lock(uri)
            .callIfAcquiredAsync(
                name,
                LeaseOptions.defaults().leaseTime(TIMEOUT).renewFor(HOUR),
                granted -> {
                  started.complete(granted);
                  return jobResult;
                });
    lease = started.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    lease.extend();
    return Long.toString(lease.fencingToken());
  }

  @Override
  public void finishJob() {
    jobResult.complete("done");
    job.join();
  }

  @Override
  public String extendLock() {
    return lease.extend().name();
  }

  @Override
  public String unlock() {
    return lease.release().name();
  }

  @Override
  public String writeFenced(String key, String value) {
    byte[] name = key.getBytes(UTF_8);
    return describe(
        send(
            value == null
                ? FencedWrite.delete(name, lease)
                : FencedWrite.set(name, value.getBytes(UTF_8), null, lease)));
  }

  @Override
  public String raiseFloor(String key, String floor) {
    return describe(send(FencedWrite.raiseFloor(key.getBytes(UTF_8), Long.parseLong(floor))));
  }

  @Override
  public String claim(String key) {
    return describe(send(FencedWrite.claim(key.getBytes(UTF_8), lease)));
  }

  FenceOutcome send(FencedWrite write) {
    try (RedisClient client = RedisClient.create(redisUri)) {
      return FencedWrites.send(client.connect(ByteArrayCodec.INSTANCE).async(), write)
          .toCompletableFuture()
          .join();
    }
  }

  private static String describe(FenceOutcome outcome) {
    return outcome instanceof FenceOutcome.Rejected rejected
        ? "rejected by " + rejected.lastToken()
        : "accepted";
  }

  @Override
  public void close() {
    locks.values().forEach(LeaseLock::close);
    context.close();
  }
}
