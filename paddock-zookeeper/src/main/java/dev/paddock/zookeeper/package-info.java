/**
 * Distributed locks on ZooKeeper. Pass a {@code zookeeper://} URI to {@link
 * dev.paddock.LeaseLock#connect(String)}, or use {@link dev.paddock.zookeeper.ZooKeeperLeases} to
 * configure the client or supply your own.
 */
@NullMarked
package dev.paddock.zookeeper;

import org.jspecify.annotations.NullMarked;

/*
 * The class comment of ZooKeeperLeaseStore describes the lock protocol. SessionExpiryTracker tracks
 * the earliest time at which the ZooKeeper session could expire.
 */
