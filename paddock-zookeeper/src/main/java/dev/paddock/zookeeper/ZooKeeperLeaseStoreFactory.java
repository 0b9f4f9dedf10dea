/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import static java.util.Objects.requireNonNull;

import dev.paddock.PaddockInterruptedException;
import dev.paddock.StoreException;
import dev.paddock.internal.PermissionDeniedException;
import dev.paddock.internal.StoreFailures;
import dev.paddock.spi.Environment;
import dev.paddock.spi.LeaseStore;
import dev.paddock.spi.LeaseStoreFactory;
import dev.paddock.spi.StoreOptions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.ACLProvider;
import org.apache.curator.framework.imps.CuratorFrameworkState;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.ACL;
import org.jspecify.annotations.Nullable;

final class ZooKeeperLeaseStoreFactory implements LeaseStoreFactory {
  private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(30);
  private static final int MAX_CURATOR_RETRIES = 3;
  private static final int RETRY_DELAY_MILLIS = 100;

  private final @Nullable CuratorFramework applicationClient;
  private final ZooKeeperUris.@Nullable Parsed uri;
  private final UnaryOperator<CuratorFrameworkFactory.Builder> customizer;

  ZooKeeperLeaseStoreFactory(
      @Nullable CuratorFramework applicationClient,
      ZooKeeperUris.@Nullable Parsed uri,
      UnaryOperator<CuratorFrameworkFactory.Builder> customizer) {
    this.applicationClient = applicationClient;
    this.uri = uri;
    this.customizer = customizer;
  }

  @Override
  public LeaseStore open(Environment environment, StoreOptions options) {
    long startNanos = environment.nanoTime();
    DetachableZooKeeper.Factory ownFactory =
        applicationClient == null ? new DetachableZooKeeper.Factory() : null;
    CuratorFramework client =
        ownFactory != null
            ? createClient(requireNonNull(uri, "uri"), options, ownFactory)
            : requireNonNull(applicationClient);
    if (ownFactory != null) {
      client.start();
    } else if (client.getState() != CuratorFrameworkState.STARTED) {
      throw StoreFailures.noEffect(
          "the application's ZooKeeper client is closed or has not been started: start it first");
    }
    try {
      if (ownFactory != null) {
        ownFactory.rethrowFailure();
      }
      if (!client.blockUntilConnected(
          (int) Math.max(1, options.connectTimeout().toMillis()), TimeUnit.MILLISECONDS)) {
        throw StoreFailures.noEffect(
            "ZooKeeper at "
                + this
                + " can't be opened: no connection within "
                + options.connectTimeout()
                + "; check the address and that a majority of the servers runs, or raise connectTimeout");
      }
      NodeLayout nodes = new NodeLayout(client, uri == null ? "" : uri.path());
      createParents(client, nodes.relativeParentPath());
      return ZooKeeperLeaseStore.open(
          client, ownFactory, nodes, String.valueOf(this), environment, options, startNanos);
    } catch (Exception e) {
      if (ownFactory != null) {
        client.close();
        ownFactory.detachAllAndClose();
      }
      throw translateError(e);
    }
  }

  private RuntimeException translateError(Exception error) {
    if (error instanceof InterruptedException) {
      Thread.currentThread().interrupt();
      return new PaddockInterruptedException(
          "interrupted while opening the ZooKeeper store", error);
    }
    if (error instanceof StoreException known) {
      return known;
    }
    return PermissionDeniedException.markIf(
        error instanceof KeeperException.NoAuthException,
        StoreFailures.noEffect(
            "ZooKeeper at " + this + " can't be opened: " + describe(error), error));
  }

  private static String describe(Exception error) {
    if (error instanceof KeeperException.NoAuthException) {
      return error.getMessage()
          + "; nodes belong to the user who made them first: connect as that user, have an"
          + " administrator remove or reassign them, or use another path in the URI";
    }
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      if (cause instanceof NoClassDefFoundError && cause.toString().contains("netty")) {
        return "TLS needs io.netty:netty-handler and io.netty:netty-transport-classes-epoll: add"
            + " both to your dependencies";
      }
    }
    return String.valueOf(error.getMessage());
  }

  private static void createParents(CuratorFramework client, String parent) throws Exception {
    try {
      // Check first. Even for an existing node, create() needs permission on the node's parent.
      if (client.checkExists().forPath(parent) == null) {
        client.create().creatingParentsIfNeeded().forPath(parent, new byte[0]);
      }
    } catch (KeeperException.NodeExistsException e) {
      // Another process created the node first.
      return;
    }
  }

  private CuratorFramework createClient(
      ZooKeeperUris.Parsed target, StoreOptions options, DetachableZooKeeper.Factory factory) {
    CuratorFrameworkFactory.Builder builder =
        CuratorFrameworkFactory.builder()
            .connectString(target.connectString())
            .sessionTimeoutMs((int) SESSION_TIMEOUT.toMillis())
            .connectionTimeoutMs(
                (int)
                    Math.min(
                        SESSION_TIMEOUT.toMillis(),
                        Math.max(1, options.connectTimeout().toMillis())))
            .retryPolicy(new RetryNTimes(MAX_CURATOR_RETRIES, RETRY_DELAY_MILLIS))
            // Use the addresses in the URI, not those that the servers advertise.
            .ensembleTracker(false)
            .zookeeperFactory(factory);
    String credentials = target.credentials();
    if (credentials != null) {
      builder
          .authorization("digest", credentials.getBytes(StandardCharsets.UTF_8))
          .aclProvider(new CreatorOnlyAcl());
    }
    return customizer.apply(builder).build();
  }

  private static final class CreatorOnlyAcl implements ACLProvider {
    @Override
    public List<ACL> getDefaultAcl() {
      return ZooDefs.Ids.CREATOR_ALL_ACL;
    }

    @Override
    public List<ACL> getAclForPath(String path) {
      return ZooDefs.Ids.CREATOR_ALL_ACL;
    }
  }

  @Override
  public String toString() {
    return uri == null ? "the application's client" : uri.toString();
  }
}
