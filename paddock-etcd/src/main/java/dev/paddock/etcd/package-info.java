/**
 * Distributed locks on etcd. Pass an {@code etcd://} URI to {@link
 * dev.paddock.LeaseLock#connect(String)}, or use {@link dev.paddock.etcd.EtcdLeases} to configure
 * the client or supply your own.
 */
@NullMarked
package dev.paddock.etcd;

import org.jspecify.annotations.NullMarked;

/*
 * - EtcdLeaseStore describes the protocol, and KeyLeaseTracker changes a lease's duration.
 * - WatchRegistry notifies waiters and holders, with one KeyWatch for each.
 * - CommandSender and EtcdClients fail over, and VersionChecker warns of unsafe versions.
 *
 * There is one jetcd client per member, because a partitioned member keeps a healthy connection,
 * and round robin would keep using it. The gRPC reconnect backoff is reset by reflection, because
 * jetcd does not expose its channel.
 *
 * The module declares each shared Netty jar. Importing Netty's BOM into ours would override the
 * application's version, and shading is not possible because jetcd and Netty types appear in the
 * API.
 */
