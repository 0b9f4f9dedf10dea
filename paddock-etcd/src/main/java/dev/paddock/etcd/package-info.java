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
 * There is one jetcd client per member. A shared client's round robin would keep using a member
 * that is cut off from the others, because the connection to that member stays healthy.
 *
 * The POM lists each Netty jar, to keep them all at one version. Importing Netty's BOM into ours
 * would override the application's version. Shading is not possible, because jetcd and Netty types
 * appear in the API.
 */
