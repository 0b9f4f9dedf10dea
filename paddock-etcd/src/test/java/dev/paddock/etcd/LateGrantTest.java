/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.StoreException;
import dev.paddock.spi.LeaseReply;
import dev.paddock.spi.LeaseRequest;
import dev.paddock.spi.StoreOptions;
import dev.paddock.testkit.VirtualEnvironment;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Lease;
import io.etcd.jetcd.lease.LeaseGrantResponse;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Simulates a cluster that grants an etcd lease after the acquire timed out, and stays slow. */
final class LateGrantTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private final VirtualEnvironment time = new VirtualEnvironment(1);
  private final List<CompletableFuture<Object>> grants = new ArrayList<>();
  private final List<CompletableFuture<Object>> revocations = new ArrayList<>();

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private CompletableFuture<LeaseReply> acquireUntilItTimesOut() {
    Lease leases =
        proxy(
            Lease.class,
            (self, method, arguments) -> {
              CompletableFuture<Object> reply = new CompletableFuture<>();
              (method.getName().equals("grant") ? grants : revocations).add(reply);
              return reply;
            });
    Client member = proxy(Client.class, (self, method, arguments) -> leases);
    var reply =
        new EtcdLeaseStore(
                List.of(member, member, member),
                false,
                "nowhere",
                time,
                new StoreOptions(TIMEOUT, TIMEOUT))
            .acquire(new LeaseRequest("job", "a", 30_000, 3_000, LeaseRequest.Waiting.NOBODY));
    time.advance(TIMEOUT);
    return reply.toCompletableFuture();
  }

  @Test
  void unansweredGrant_failsWithoutAnEffect_soThatNoReleaseFollows() {
    assertThat(acquireUntilItTimesOut())
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .havingCause()
        .withMessageContaining("etcd did not answer")
        .isInstanceOfSatisfying(
            StoreException.class, failure -> assertThat(failure.mayHaveHappened()).isFalse());
  }

  @Test
  void lateGrants_areRevokedWithOneRequestEach() {
    var _ = acquireUntilItTimesOut();

    var granted = io.etcd.jetcd.api.LeaseGrantResponse.newBuilder().setID(7).setTTL(30).build();
    grants.forEach(reply -> reply.complete(new LeaseGrantResponse(granted)));
    time.advance(TIMEOUT);

    assertThat(grants).hasSize(3);
    assertThat(revocations).hasSize(3);
  }
}
