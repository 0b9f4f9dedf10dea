/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.clients;

import dev.paddock.Cache;
import dev.paddock.Codecs;
import dev.paddock.LeaseLock;
import dev.paddock.Paddock;
import dev.paddock.redis.jedis.JedisRedis;
import dev.paddock.redis.jedis.JedisStore;
import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreFactory;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.RedisCredentials;
import io.lettuce.core.RedisCredentialsProvider;
import io.lettuce.core.RedisURI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import redis.clients.authentication.core.SimpleToken;
import redis.clients.authentication.core.Token;
import redis.clients.authentication.core.TokenAuthConfig;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.authentication.AuthXManager;

/** Each token belongs to a different user, so CLIENT LIST shows which one a connection has. */
final class TokenRotationIT extends ClientSuite {
  private record Stores(StoreFactory values, LeaseStoreFactory leases, Runnable rotate) {}

  @Test
  void credentialRotation_reachesEveryConnection_withoutAFailedCall() {
    RedisServerProcess server = closing(RedisServerProcess.start());
    for (String user : List.of("old", "new")) {
      server.console().command("ACL", "SETUSER", user, "on", ">token-" + user, "~*", "&*", "+@all");
    }
    Stores stores = client == Client.LETTUCE ? lettuce(server.port()) : jedis(server.port());
    Paddock paddock = paddock(stores.values(), LIMIT);
    Cache<String, String> cache = strings(paddock).build();
    LeaseLock lock = lock(stores.leases(), LIMIT);
    Cache<String, String> near =
        paddock.<String, String>cache("near", Codecs.string()).nearMaxEntries(10).build();
    assertCaches(near, "k");
    until(() -> server.console().text("CLIENT", "LIST", "TYPE", "pubsub").contains("user=old"));

    stores.rotate().run();

    until(() -> {
      assertCaches(cache, "k");
      assertLocks(lock, "job");
      return !server.console().text("CLIENT", "LIST").contains("user=old");
    });
    server.console().command("ACL", "DELUSER", "old");
    assertCaches(cache, "k");
    assertLocks(lock, "job");
    until(() -> server.console().text("CLIENT", "LIST", "TYPE", "pubsub").contains("user=new"));
  }

  @SuppressWarnings("deprecation") // Deprecated in Lettuce 7.9, but 6.6 lacks the replacement.
  private static Stores lettuce(int port) {
    Sinks.Many<RedisCredentials> tokens =
        Sinks.many().replay().latestOrDefault(RedisCredentials.just("old", "token-old"));
    RedisURI uri = RedisURI.create("127.0.0.1", port);
    uri.setCredentialsProvider(
        new RedisCredentialsProvider() {
          @Override
          public Flux<RedisCredentials> credentials() {
            return tokens.asFlux();
          }

          @Override
          public Mono<RedisCredentials> resolveCredentials() {
            return credentials().next();
          }

          @Override
          public boolean supportsStreaming() {
            return true;
          }
        });
    return new Stores(
        LettuceRedis.connect(uri),
        LettuceRedis.leases(uri),
        () -> tokens.tryEmitNext(RedisCredentials.just("new", "token-new")).orThrow());
  }

  /**
   * Opens Jedis stores whose first token is due for renewal immediately. The next token is issued
   * only when the test rotates it.
   */
  private Stores jedis(int port) {
    CompletableFuture<Token> next = new CompletableFuture<>();
    AtomicBoolean first = new AtomicBoolean(true);
    AuthXManager manager =
        new AuthXManager(
            TokenAuthConfig.builder()
                .expirationRefreshRatio(0.9f)
                .tokenRequestExecTimeoutInMs(180_000)
                .identityProviderConfig(
                    () -> () -> first.getAndSet(false) ? token("old", 100) : next.join())
                .build());
    Runnable rotate = () -> next.complete(token("new", 3_600_000));
    closing(manager::stop);
    closing(rotate::run);
    JedisStore store =
        JedisRedis.connect(
            new HostAndPort("127.0.0.1", port),
            DefaultJedisClientConfig.builder().authXManager(manager).build());
    return new Stores(store, store.leases(), rotate);
  }

  private static Token token(String user, long lifeMillis) {
    long now = System.currentTimeMillis();
    return new SimpleToken(user, "token-" + user, now + lifeMillis, now, Map.of());
  }
}
