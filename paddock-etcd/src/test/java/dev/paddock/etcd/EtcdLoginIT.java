/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import static dev.paddock.etcd.EtcdUsers.APP;
import static dev.paddock.etcd.EtcdUsers.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.paddock.spi.LeaseRequest;
import dev.paddock.spi.LossWatch;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.VirtualEnvironment;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.auth.Permission;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.support.Errors;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each test starts with a held lock, and an auth token that etcd no longer accepts. */
@Tag("ci")
@Timeout(120)
final class EtcdLoginIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long LEASE_MILLIS = Duration.ofHours(1).toMillis();
  private static final ByteSequence KEY = LeaseRecord.key("job");
  private static final String OWNER = "a".repeat(32);

  private static EtcdCluster cluster;
  private static String address;
  private static Client admin;

  private final VirtualEnvironment time = new VirtualEnvironment(1);
  private final AtomicInteger logins = new AtomicInteger();
  private volatile boolean refuseKeepAlivesUntilLogin;
  private EtcdLeaseStore store;
  private long token;

  @BeforeAll
  static void start() {
    cluster = EtcdCluster.start(1);
    address = "127.0.0.1:" + cluster.members().get(0).port();
    EtcdUsers.requireLogin(cluster, Permission.Type.READWRITE);
    admin = Client.builder().endpoints("http://" + address).user(ROOT).password(ROOT).build();
  }

  @AfterAll
  static void stop() {
    if (admin != null) {
      admin.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  @BeforeEach
  void acquireAndInvalidateTheLogin() {
    store =
        (EtcdLeaseStore)
            EtcdLeases.connect(
                    "etcd://app:app@" + address, client -> client.interceptor(new LoginCheck()))
                .open(time, new StoreOptions(LIMIT, LIMIT));
    var request =
        new LeaseRequest(
            "job", OWNER, LEASE_MILLIS, LIMIT.toMillis(), LeaseRequest.Waiting.NOBODY, "", "");
    token = store.acquire(request).toCompletableFuture().join().token();
    setPassword(APP);
    logins.set(0);
  }

  @AfterEach
  void close() {
    store.close();
    admin.getKVClient().delete(KEY).join();
  }

  /** Invalidates the user's auth tokens, even if the password stays the same. */
  private static void setPassword(ByteSequence password) {
    admin.getAuthClient().userChangePassword(APP, password).join();
  }

  private boolean extend() {
    return store.extend("job", OWNER, token, LEASE_MILLIS).toCompletableFuture().join().extended();
  }

  private void runTasksUntil(Callable<Boolean> condition) {
    await()
        .atMost(LIMIT)
        .pollInSameThread()
        .until(() -> {
          time.run();
          return condition.call();
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void extend_logsInAgainOnce(boolean imitateNewerServer) {
    refuseKeepAlivesUntilLogin = imitateNewerServer;

    assertThat(extend()).isTrue();
    assertThat(extend()).isTrue();
    assertThat(logins).hasValue(1);
  }

  @Test
  void release_logsInAgainAndRevokesTheEtcdLease() {
    long etcdLease = admin.getKVClient().get(KEY).join().getKvs().get(0).getLease();

    assertThat(store.release("job", OWNER)).succeedsWithin(LIMIT).isEqualTo(true);
    runTasksUntil(() ->
        admin.getLeaseClient().timeToLive(etcdLease, LeaseOption.DEFAULT).join().getTTL() < 0);
  }

  @Test
  void watch_logsInAgainAndReportsThatItMayHaveMissedADelete() {
    List<LossWatch.Signal> signals = new CopyOnWriteArrayList<>();
    store.watch("job", OWNER, signals::add);
    runTasksUntil(() -> !signals.isEmpty());
    signals.clear();

    runTasksUntil(() -> {
      time.advance(Duration.ofSeconds(1));
      return signals.contains(LossWatch.Signal.SUSPECT);
    });
    admin.getKVClient().delete(KEY).join();
    runTasksUntil(() -> signals.contains(LossWatch.Signal.LOST));
  }

  @Test
  void wrongPassword_loginsBackOff_andResumeOnceItIsRight() {
    setPassword(ROOT);
    try {
      for (int i = 0; i < 30; i++) {
        assertThatThrownBy(this::extend).hasMessageContaining("invalid user ID or password");
        time.advance(Duration.ofMillis(200));
      }
      // The backoff delays are 0.5 to 1 s, 1 to 2 s, 2 to 4 s and 4 to 8 s.
      assertThat(logins).hasValueBetween(3, 4);
    } finally {
      setPassword(APP);
    }
    time.advance(Duration.ofSeconds(10));
    assertThat(extend()).isTrue();
  }

  /** Counts logins, and can refuse keep-alives as only newer versions of etcd do. */
  private final class LoginCheck implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      if (method.equals(AuthGrpc.getAuthenticateMethod())) {
        logins.incrementAndGet();
        refuseKeepAlivesUntilLogin = false;
      }
      ClientCall<Q, R> call = next.newCall(method, options);
      if (!refuseKeepAlivesUntilLogin || !method.equals(LeaseGrpc.getLeaseKeepAliveMethod())) {
        return call;
      }
      return new SimpleForwardingClientCall<>(call) {
        @Override
        public void start(Listener<R> responses, Metadata headers) {
          super.start(new Listener<>() {}, headers);
          responses.onClose(
              Status.UNAUTHENTICATED.withDescription(Errors.INVALID_AUTH_TOKEN_ERROR_MESSAGE),
              new Metadata());
        }
      };
    }
  }
}
