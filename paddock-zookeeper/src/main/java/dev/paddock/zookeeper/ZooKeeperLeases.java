/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.zookeeper;

import static java.util.Objects.requireNonNull;

import dev.paddock.spi.LeaseStoreFactory;
import java.util.function.UnaryOperator;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;

/**
 * Distributed locks on ZooKeeper 3.5 or later, for work where two holders would do damage.
 *
 * <pre>{@code
 * LeaseLock lock = LeaseLock.newBuilder().store(ZooKeeperLeases.using(curator)).build();
 * }</pre>
 *
 * <p>A lock never has two valid leases, even if servers crash, pause or are partitioned. This
 * requires that a majority of the ensemble keep their data, and that their clocks run within 1% of
 * this process's rate. A holder may still be running after its lease has ended, so pass the fencing
 * token to the resource that the lock protects. The token is the ID of the transaction that created
 * the lock's node (czxid).
 *
 * <p>Each lease is the ephemeral node {@code paddock/leases/<name>}. The holder's process deletes
 * the node when the lease ends. If that process dies, others wait until its session times out.
 *
 * <p>An explicit {@code leaseTime} must be between 100 ms and <b>half the session timeout</b>,
 * which gives 15 seconds with {@link #connect}. For longer work, use {@link
 * dev.paddock.LeaseOptions#renewFor}. The limit does not apply to the default lease time of 30
 * seconds, which Paddock reaches by renewing a shorter lease.
 *
 * <p>If ZooKeeper is slow or has no quorum, operations fail within three command timeouts. Without
 * a connection they fail immediately. A holder is notified before its lease ends, or as soon as its
 * session is lost. A new session never takes over the leases of an old one.
 *
 * <p>Closing a {@code LeaseLock} does not release its leases.
 *
 * <p>The factories connect in {@link dev.paddock.LeaseLock.Builder#build()} and can be used for
 * several locks. They are thread-safe, and their {@code toString} shows no credentials.
 *
 * @since 0.1.0
 */
public final class ZooKeeperLeases {
  private ZooKeeperLeases() {}

  /**
   * Returns a factory that creates a Curator client for each {@code LeaseLock}. Closing the lock
   * closes its client. The client asks for a session timeout of 30 seconds.
   *
   * @param uri {@code zookeeper://user:password@host:2181,host:2181/path}. The optional path is the
   *     parent of Paddock's nodes, and is created if it is missing. Credentials are optional and
   *     percent-encoded; they use the {@code digest} scheme and restrict the nodes to that user.
   *     The port defaults to 2181.
   * @return a factory for {@link dev.paddock.LeaseLock.Builder#store(LeaseStoreFactory)}
   * @throws IllegalArgumentException if the URI is malformed; the message contains no credentials
   */
  public static LeaseStoreFactory connect(String uri) {
    return connect(uri, UnaryOperator.identity());
  }

  /**
   * Like {@link #connect(String)}, but lets you configure the Curator client.
   *
   * @param uri as for {@link #connect(String)}
   * @param options sets the session timeout, ACLs or TLS, once for each {@code LeaseLock}. Set
   *     command and connect timeouts on {@link dev.paddock.LeaseLock.Builder} instead.
   * @return a factory for {@link dev.paddock.LeaseLock.Builder#store(LeaseStoreFactory)}
   * @throws IllegalArgumentException if the URI is malformed; the message contains no credentials
   */
  public static LeaseStoreFactory connect(
      String uri, UnaryOperator<CuratorFrameworkFactory.Builder> options) {
    requireNonNull(options, "options");
    return new ZooKeeperLeaseStoreFactory(null, ZooKeeperUris.parse(uri), options);
  }

  /**
   * Returns a factory that uses your own client, with its session, namespace and ACLs. Paddock
   * never closes the client. If you close the {@code LeaseLock} but keep the client open, each
   * remaining lease is freed when its time is up.
   *
   * @param client a started client
   * @return a factory for {@link dev.paddock.LeaseLock.Builder#store(LeaseStoreFactory)}
   */
  public static LeaseStoreFactory using(CuratorFramework client) {
    return new ZooKeeperLeaseStoreFactory(
        requireNonNull(client, "client"), null, UnaryOperator.identity());
  }
}
