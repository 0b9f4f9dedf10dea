/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.etcd;

import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.StatusRequest;
import io.etcd.jetcd.api.StatusResponse;
import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Warns about etcd versions that can revoke a lease while its holder is renewing it. */
final class VersionChecker {
  private static final System.Logger LOGGER = System.getLogger("dev.paddock");
  private static final Pattern VERSION = Pattern.compile("(\\d{1,6})\\.(\\d{1,6})\\.(\\d{1,6})");

  private final EtcdClients clients;
  private final String address;
  private final Duration timeout;
  private final Set<String> warnedVersions = ConcurrentHashMap.newKeySet();

  VersionChecker(EtcdClients clients, String address, Duration timeout) {
    this.clients = clients;
    this.address = address;
    this.timeout = timeout;
  }

  /** Returns whether a version lacks the fix for https://github.com/etcd-io/etcd/issues/15247. */
  static boolean revokesRenewedLeases(String version) {
    Matcher parts = VERSION.matcher(version);
    if (!parts.lookingAt() || Integer.parseInt(parts.group(1)) != 3) {
      return false;
    }
    int minor = Integer.parseInt(parts.group(2));
    int patch = Integer.parseInt(parts.group(3));
    return minor < 4 || (minor == 4 && patch < 31) || (minor == 5 && patch < 13);
  }

  /**
   * Checks each member's etcd version. The future waits only for the preferred member, so that
   * other, unreachable members do not delay connecting. The future never fails.
   */
  CompletableFuture<Boolean> warnIfUnsafe() {
    int preferred = clients.preferredIndex();
    for (int i = 1; i < clients.size(); i++) {
      var _ = warnIfUnsafe(preferred + i);
    }
    return warnIfUnsafe(preferred);
  }

  private CompletableFuture<Boolean> warnIfUnsafe(int member) {
    StatusObserver observer = new StatusObserver();
    try {
      // Call gRPC directly. jetcd's status call needs the member's address, which an application's
      // client does not reveal.
      ClientCalls.asyncUnaryCall(
          clients
              .channel(member)
              .newCall(
                  MaintenanceGrpc.getStatusMethod(),
                  CallOptions.DEFAULT.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)),
          StatusRequest.getDefaultInstance(),
          observer);
    } catch (ReflectiveOperationException | RuntimeException e) {
      observer.onError(e);
    }
    return observer.done;
  }

  private final class StatusObserver implements StreamObserver<StatusResponse> {
    final CompletableFuture<Boolean> done = new CompletableFuture<>();

    @Override
    public void onNext(StatusResponse status) {
      String version = status.getVersion();
      if (revokesRenewedLeases(version) && warnedVersions.add(version)) {
        LOGGER.log(
            System.Logger.Level.WARNING,
            "etcd at {0} has version {1}, which can revoke renewed leases after its leader stalls,"
                + " so a lock can have two holders. Upgrade to 3.4.31, 3.5.13, 3.6 or later"
                + " (https://github.com/etcd-io/etcd/issues/15247)",
            address,
            version);
      }
    }

    @Override
    public void onError(Throwable error) {
      LOGGER.log(System.Logger.Level.DEBUG, "Cannot read the version of an etcd member", error);
      done.complete(false);
    }

    @Override
    public void onCompleted() {
      done.complete(true);
    }
  }
}
