/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.lettuce.internal.client;

import static dev.paddock.redis.lettuce.internal.client.LettuceTransports.open;
import static dev.paddock.testkit.internal.TransportTesting.bytes;
import static dev.paddock.testkit.internal.TransportTesting.get;
import static dev.paddock.testkit.internal.TransportTesting.waitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.redis.lettuce.LettuceRedis;
import dev.paddock.spi.HintSubscription;
import dev.paddock.testkit.RealTimeEnvironment;
import dev.paddock.testkit.RedisServerProcess;
import dev.paddock.testkit.internal.FaultProxy;
import dev.paddock.testkit.internal.TransportTesting;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.protocol.ProtocolVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("ci")
final class HintChannelsIT {
  private static final byte[] CHANNEL = {0, -1, 'c'};

  private static RedisServerProcess server;
  private final RealTimeEnvironment environment = RealTimeEnvironment.create();
  private FaultProxy proxy;
  private LettuceTransport transport;

  @BeforeAll
  static void start() {
    server = RedisServerProcess.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void connect() {
    proxy = FaultProxy.to(server.port());
    transport = open(proxy.uri(), environment);
  }

  @AfterEach
  void close() {
    transport.close();
    proxy.close();
    environment.close();
  }

  private HintSubscription subscribe(Runnable onMessage) throws Exception {
    HintSubscription subscription = transport.subscribe(CHANNEL, message -> onMessage.run());
    assertThat(get(subscription.ready())).isTrue();
    return subscription;
  }

  private static void publish() {
    server.console().command("PUBLISH", CHANNEL, "");
  }

  private static long subscribers(byte[] channel) {
    List<?> reply = (List<?>) server.console().command("PUBSUB", "NUMSUB", channel);
    return reply == null ? -1 : (Long) reply.get(1);
  }

  private static long subscribedChannels() {
    List<?> reply = (List<?>) server.console().command("PUBSUB", "CHANNELS");
    return reply == null ? -1 : reply.size();
  }

  @Test
  void pubSubConnection_isOpenedByTheFirstSubscriptionOnly() throws Exception {
    assertThat(get(transport.get(bytes("k")))).isNull();
    assertThat(proxy.connections()).isEqualTo(1);
    HintSubscription first = subscribe(() -> {});
    assertThat(proxy.connections()).isEqualTo(2);
    HintSubscription second = transport.subscribe(bytes("other"), message -> {});
    assertThat(get(second.ready())).isTrue();
    first.close();
    second.close();
    waitUntil(() -> subscribedChannels() == 0);

    assertThat(proxy.connections()).isEqualTo(2);
  }

  @Test
  void publishedMessage_notifiesEverySubscriptionOfItsChannel() throws Exception {
    AtomicInteger first = new AtomicInteger();
    AtomicInteger second = new AtomicInteger();
    AtomicInteger other = new AtomicInteger();
    subscribe(first::incrementAndGet);
    subscribe(second::incrementAndGet);
    assertThat(get(transport.subscribe(bytes("other"), message -> other.incrementAndGet()).ready()))
        .isTrue();
    publish();

    waitUntil(() -> first.get() == 1 && second.get() == 1);
    assertThat(subscribers(CHANNEL)).isEqualTo(1);
    assertThat(other).hasValue(0);
  }

  @Test
  void channel_isSubscribedWhileAnySubscriptionIsOpen() throws Exception {
    AtomicInteger hints = new AtomicInteger();
    HintSubscription first = subscribe(() -> {});
    HintSubscription second = subscribe(hints::incrementAndGet);
    first.close();
    first.close();
    publish();
    waitUntil(() -> hints.get() == 1);
    assertThat(subscribers(CHANNEL)).isEqualTo(1);
    second.close();

    waitUntil(() -> subscribers(CHANNEL) == 0);
    waitUntil(() -> transport.subscriptions().channelCount() == 0);
    publish();
    assertThat(hints).hasValue(1);
  }

  @Test
  void subscriberCallbackThatThrows_otherSubscribersStillGetEveryMessage() throws Exception {
    AtomicInteger hints = new AtomicInteger();
    subscribe(() -> {
      throw new IllegalStateException("on purpose");
    });
    subscribe(() -> {
      throw new AssertionError("on purpose");
    });
    subscribe(hints::incrementAndGet);
    publish();
    waitUntil(() -> hints.get() == 1);
    publish();

    waitUntil(() -> hints.get() == 2);
  }

  @Test
  void subscription_closedAndReopenedInItsCallback_doesNotDeadlock() throws Exception {
    CompletableFuture<HintSubscription> own = new CompletableFuture<>();
    CompletableFuture<HintSubscription> next = new CompletableFuture<>();
    AtomicInteger hints = new AtomicInteger();
    HintSubscription first =
        subscribe(() -> {
          own.join().close();
          next.complete(transport.subscribe(CHANNEL, message -> hints.incrementAndGet()));
        });
    own.complete(first);
    publish();
    assertThat(get(get(next).ready())).isTrue();
    publish();

    waitUntil(() -> hints.get() == 1);
  }

  @Test
  void transport_closedInACallback_doesNotDeadlock() throws Exception {
    CompletableFuture<Boolean> closed = new CompletableFuture<>();
    subscribe(() -> {
      transport.close();
      closed.complete(true);
    });
    publish();

    assertThat(get(closed)).isTrue();
    waitUntil(() -> proxy.connections() == 0);
  }

  @Test
  void quickSubscribeUnsubscribeSubscribe_endsSubscribed() throws Exception {
    for (int round = 0; round < 200; round++) {
      CompletableFuture<Boolean> hinted = new CompletableFuture<>();
      transport.subscribe(CHANNEL, message -> {}).close();
      HintSubscription last = transport.subscribe(CHANNEL, message -> hinted.complete(true));
      transport.subscribe(CHANNEL, message -> {}).close();
      assertThat(get(last.ready())).isTrue();
      assertThat(subscribers(CHANNEL)).isEqualTo(1);
      publish();
      assertThat(get(hinted)).isTrue();
      last.close();
    }
    waitUntil(() -> subscribers(CHANNEL) == 0);
  }

  @Test
  void subscriptionClosedBeforeTheServerConfirmed_readyCompletesWithFalse() throws Exception {
    server.pause();
    HintSubscription subscription = transport.subscribe(CHANNEL, message -> {});
    subscription.close();
    server.resume();

    assertThat(get(subscription.ready())).isFalse();
    waitUntil(() -> transport.subscriptions().channelCount() == 0);
    waitUntil(() -> subscribers(CHANNEL) == 0);
  }

  @Test
  void concurrentSubscribeAndClose_leaksNoSubscription() throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(8);
    List<Future<?>> running = new ArrayList<>();
    for (int t = 0; t < 8; t++) {
      Random random = new Random(t);
      running.add(
          threads.submit(() -> {
            for (int i = 0; i < 300; i++) {
              byte[] channel = bytes("c" + random.nextInt(3));
              HintSubscription subscription = transport.subscribe(channel, message -> {});
              if (random.nextBoolean()) {
                assertThat(get(subscription.ready())).isTrue();
                assertThat(subscribers(channel)).isEqualTo(1);
              }
              subscription.close();
            }
            return null;
          }));
    }
    for (Future<?> each : running) {
      each.get(120, TimeUnit.SECONDS);
    }
    threads.shutdown();

    waitUntil(() -> transport.subscriptions().channelCount() == 0);
    waitUntil(() -> subscribedChannels() == 0);
  }

  @Test
  void reconnect_resubscribesAndNotifiesSubscribers() throws Exception {
    AtomicInteger hints = new AtomicInteger();
    HintSubscription first = subscribe(hints::incrementAndGet);
    proxy.reset();
    waitUntil(() -> hints.get() == 1);
    waitUntil(() -> subscribers(CHANNEL) == 1);
    publish();

    waitUntil(() -> hints.get() == 2);
    first.close();
    waitUntil(() -> subscribers(CHANNEL) == 0);
  }

  @ParameterizedTest
  @EnumSource(ProtocolVersion.class)
  void reconnect_whileSubscribingToManyChannels_everyChannelStillGetsItsMessages(
      ProtocolVersion protocol) throws Exception {
    RedisClient client = RedisClient.create();
    client.setOptions(ClientOptions.builder().protocolVersion(protocol).build());
    LettuceTransport another =
        open(LettuceRedis.using(client, RedisURI.create(proxy.uri())), environment);
    try {
      List<AtomicInteger> hints = new ArrayList<>();
      List<HintSubscription> subscriptions = new ArrayList<>();
      for (int i = 0; i < 60; i++) {
        if (i == 20) {
          proxy.reset();
        }
        AtomicInteger mine = new AtomicInteger();
        hints.add(mine);
        subscriptions.add(another.subscribe(bytes("c" + i), message -> mine.incrementAndGet()));
        if (i < 20) {
          assertThat(get(subscriptions.get(i).ready())).isTrue();
        }
      }
      for (int i = 0; i < 60; i++) {
        int before = hints.get(i).get();
        AtomicInteger mine = hints.get(i);
        assertThat(get(subscriptions.get(i).ready())).isTrue();
        if (i >= 20) {
          assertThat(subscribers(bytes("c" + i))).as("channel %s", i).isEqualTo(1);
        } else {
          byte[] channel = bytes("c" + i);
          waitUntil(() -> subscribers(channel) == 1);
        }
        server.console().command("PUBLISH", "c" + i, "");
        waitUntil(() -> mine.get() > before);
      }
      for (int i = 0; i < 60; i++) {
        subscriptions.get(i).close();
        if (i % 7 == 3) {
          proxy.reset();
        }
      }
      waitUntil(() -> another.subscriptions().channelCount() == 0);
      waitUntil(() -> subscribedChannels() == 0);
    } finally {
      another.close();
      client.shutdown(0, 2, TimeUnit.SECONDS);
    }
  }

  @Test
  void serverRestart_restoresSubscriptionsMadeBeforeAndDuringTheOutage() throws Exception {
    AtomicInteger hints = new AtomicInteger();
    subscribe(hints::incrementAndGet);
    server.kill();
    HintSubscription meanwhile = transport.subscribe(bytes("meanwhile"), message -> {});
    server.restart();

    waitUntil(() -> subscribers(CHANNEL) == 1);
    waitUntil(() -> subscribers(bytes("meanwhile")) == 1);
    publish();
    waitUntil(() -> hints.get() >= 1);
    meanwhile.close();
    waitUntil(() -> subscribers(bytes("meanwhile")) == 0);
  }

  @Test
  void subscriptionsClosedWhileDisconnected_areNotSubscribedAfterwards() throws Exception {
    List<HintSubscription> gone = new ArrayList<>();
    HintSubscription kept = subscribe(() -> {});
    HintSubscription closed = transport.subscribe(bytes("closed"), message -> {});
    assertThat(get(closed.ready())).isTrue();
    proxy.refuse(true);
    proxy.reset();
    waitUntil(() -> subscribers(CHANNEL) == 0 && !transport.subscriptions().isConnected());
    closed.close();
    for (int i = 0; i < 1000; i++) {
      gone.add(transport.subscribe(bytes("gone" + i), message -> {}));
    }
    gone.forEach(HintSubscription::close);
    waitUntil(() -> transport.subscriptions().channelCount() <= 2);
    proxy.heal();

    waitUntil(() -> subscribers(CHANNEL) == 1);
    waitUntil(() -> subscribedChannels() == 1);
    kept.close();
    waitUntil(() -> subscribedChannels() == 0 && transport.subscriptions().channelCount() == 0);
  }

  @Test
  void subscriptionReady_isFalseWhileDisconnected_andTrueAfterReconnecting() throws Exception {
    proxy.refuse(true);
    AtomicInteger hints = new AtomicInteger();
    HintSubscription early = transport.subscribe(CHANNEL, message -> hints.incrementAndGet());
    assertThat(get(early.ready())).isFalse();
    proxy.heal();

    waitUntil(() -> hints.get() == 1);
    assertThat(get(transport.subscribe(CHANNEL, message -> {}).ready())).isTrue();
  }

  @Test
  void subscriptionReady_unresponsiveServer_isFalseAfterTheTimeout() throws Exception {
    transport.close();
    transport =
        open(
            LettuceRedis.connect(proxy.uri()), environment, TransportTesting.SHORT_TIMEOUT_OPTIONS);
    HintSubscription first = subscribe(() -> {});
    server.pause();
    HintSubscription second = transport.subscribe(bytes("late"), message -> {});

    assertThat(get(second.ready())).isFalse();
    server.resume();
    waitUntil(() -> subscribers(bytes("late")) == 1);
    second.close();
    first.close();
    waitUntil(() -> transport.subscriptions().channelCount() == 0);
  }

  @Test
  void subscription_isUnaffectedByLaterChangesToTheChannelNameArray() throws Exception {
    byte[] channel = bytes("mine");
    AtomicInteger hints = new AtomicInteger();
    HintSubscription subscription =
        transport.subscribe(channel, message -> hints.incrementAndGet());
    channel[0] = 'X';
    assertThat(get(subscription.ready())).isTrue();
    server.console().command("PUBLISH", "mine", "");

    waitUntil(() -> hints.get() == 1);
    subscription.close();
    waitUntil(() -> transport.subscriptions().channelCount() == 0);
  }
}
