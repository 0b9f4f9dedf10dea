/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.redis;

import static java.util.Objects.requireNonNull;

import dev.paddock.spring.boot.internal.Logs;
import dev.paddock.spring.boot.internal.ThreadUtils;
import io.lettuce.core.RedisCredentials;
import io.lettuce.core.RedisCredentialsProvider;
import io.lettuce.core.RedisCredentialsProvider.ImmediateRedisCredentialsProvider;
import io.lettuce.core.StaticCredentialsProvider;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;
import org.springframework.util.StringUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Gives Paddock's own connections the login that a Lettuce factory uses now.
 *
 * <p>A factory reads its login whenever it creates a client, which is after a restart or a refresh.
 * Each handshake therefore checks whether the client has changed, and reads the login again if it
 * has. The login of another Redis is ignored, because Paddock's connections do not move there.
 *
 * <p>Handshakes run on an event loop. A read that may run the application's code, to create a bean
 * or a credentials provider, moves to another thread.
 */
@SuppressWarnings("deprecation") // Lettuce 7.9 deprecates the provider that Spring still returns.
final class FactoryLogin implements RedisCredentialsProvider {
  private static final int MAX_WAITING_HANDSHAKES = 10_000;

  /** A login, and the factory and client to which it belongs. */
  private record Login(
      LettuceConnectionFactory factory,
      @Nullable Object client,
      RedisCredentialsProvider provider) {}

  private final RedisConnectionFactory source;
  private final boolean refreshScoped;
  private final boolean forSentinels;
  private final Set<String> serverNames;
  private final Executor reader =
      ThreadUtils.newDaemonPool("paddock-login-", 1, MAX_WAITING_HANDSHAKES);
  private final Sinks.Many<RedisCredentialsProvider> providers = Sinks.many().replay().latest();
  private volatile Login latest;

  private FactoryLogin(
      RedisConnectionFactory source, LettuceConnectionFactory factory, boolean forSentinels) {
    this.source = source;
    this.refreshScoped = RefreshScopedFactory.matches(source);
    this.forSentinels = forSentinels;
    RedisConfiguration configuration = requireNonNull(FactoryAddress.lettuceConfiguration(factory));
    this.serverNames = FactoryAddress.serverNames(configuration);
    this.latest =
        new Login(
            factory,
            FactoryAddress.lettuceClientOrNull(factory),
            providerOf(factory, configuration, forSentinels));
    publish(latest.provider());
  }

  /**
   * Returns a provider of the login for the data servers or the Sentinels.
   *
   * @param source the application's bean, which may be a proxy
   * @param factory its current target
   */
  static RedisCredentialsProvider of(
      RedisConnectionFactory source, LettuceConnectionFactory factory, boolean forSentinels) {
    FactoryLogin login = new FactoryLogin(source, factory, forSentinels);
    // With any other kind of provider, Lettuce's handshake needs a thread of the common pool.
    if (!(login.latest.provider() instanceof ImmediateRedisCredentialsProvider first)
        || login.supportsStreaming()) {
      return login;
    }
    boolean runsApplicationCode =
        login.refreshScoped
            || factory.getClientConfiguration().getRedisCredentialsProviderFactory().isPresent();
    return (ImmediateRedisCredentialsProvider)
        () -> {
          Login known = runsApplicationCode ? login.latestAndUpdateLater() : login.update();
          return (known.provider() instanceof ImmediateRedisCredentialsProvider now ? now : first)
              .resolveCredentialsNow();
        };
  }

  /** Returns the known login. If Redis rejects it as outdated, the next attempt has the new one. */
  private Login latestAndUpdateLater() {
    var _ = currentLogin().subscribe();
    return latest;
  }

  @Override
  public Mono<RedisCredentials> resolveCredentials() {
    return currentLogin().flatMap(login -> login.provider().resolveCredentials());
  }

  private Mono<Login> currentLogin() {
    Login known = latest;
    Object client = FactoryAddress.lettuceClientOrNull(known.factory());
    // A refresh destroys the bean, so one that still runs is current.
    if (client == null ? !refreshScoped : client.equals(known.client())) {
      return Mono.just(known);
    }
    return Mono.fromFuture(() -> CompletableFuture.supplyAsync(this::update, reader))
        .onErrorResume(failure -> {
          // Leave out the message, which may quote the new settings.
          Logs.of(FactoryStores.class)
              .warn(
                  "Paddock reconnects with its earlier login, because reading the connection factory failed with "
                      + failure.getClass().getName());
          return Mono.just(known);
        });
  }

  @Override
  public boolean supportsStreaming() {
    return latest.provider().supportsStreaming();
  }

  @Override
  public Flux<RedisCredentials> credentials() {
    return providers
        .asFlux()
        .switchMap(each -> each.supportsStreaming() ? each.credentials() : Flux.never());
  }

  /**
   * Reads the login again if the factory has a new client. A stopped factory keeps its last one.
   */
  private Login update() {
    Login known = latest;
    RedisConnectionFactory current =
        refreshScoped ? FactoryAddress.currentTarget(source) : known.factory();
    if (!(current instanceof LettuceConnectionFactory factory)) {
      return known;
    }
    Object client = FactoryAddress.lettuceClientOrNull(factory);
    if (client == null || client.equals(known.client())) {
      return known;
    }
    RedisConfiguration configuration = FactoryAddress.lettuceConfiguration(factory);
    RedisCredentialsProvider provider = known.provider();
    if (configuration == null
        || Collections.disjoint(serverNames, FactoryAddress.serverNames(configuration))) {
      Logs.of(FactoryStores.class)
          .warn(
              "The connection factory points to another Redis now. Until the application restarts,"
                  + " Paddock's own connections stay with "
                  + serverNames
                  + " and their earlier login.");
    } else {
      provider = providerOf(factory, configuration, forSentinels);
      publish(provider);
    }
    Login updated = new Login(factory, client, provider);
    latest = updated;
    return updated;
  }

  private void publish(RedisCredentialsProvider provider) {
    // Only concurrent calls fail, and they come from event loops, whose provider has no stream.
    var _ = providers.tryEmitNext(provider);
  }

  /** Derives the login from a configuration as Spring does. */
  private static RedisCredentialsProvider providerOf(
      LettuceConnectionFactory factory, RedisConfiguration configuration, boolean forSentinels) {
    RedisCredentialsProviderFactory custom =
        factory.getClientConfiguration().getRedisCredentialsProviderFactory().orElse(null);
    if (forSentinels) {
      var sentinels = (RedisSentinelConfiguration) configuration;
      return custom != null
          ? custom.createSentinelCredentialsProvider(sentinels)
          : fixed(sentinels.getSentinelUsername(), sentinels.getSentinelPassword(), false);
    }
    var login = (RedisConfiguration.WithAuthentication) configuration;
    return custom != null
        ? requireNonNull(custom.createCredentialsProvider(configuration), "credentials provider")
        : fixed(
            login.getUsername(),
            login.getPassword(),
            !(configuration instanceof RedisSentinelConfiguration));
  }

  private static RedisCredentialsProvider fixed(
      @Nullable String user, RedisPassword password, boolean allowsUserWithoutPassword) {
    return StringUtils.hasText(user) && (password.isPresent() || allowsUserWithoutPassword)
        ? new StaticCredentialsProvider(user, password.toOptional().orElse(new char[0]))
        : new StaticCredentialsProvider(null, password.toOptional().orElse(null));
  }
}
