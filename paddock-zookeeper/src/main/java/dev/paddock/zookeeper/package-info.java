/**
 * Distributed locks on ZooKeeper. Pass a {@code zookeeper://} URI to {@link
 * dev.paddock.LeaseLock#connect(String)}, or use {@link dev.paddock.zookeeper.ZooKeeperLeases} to
 * configure the client or supply your own.
 */
@NullMarked
package dev.paddock.zookeeper;

import org.jspecify.annotations.NullMarked;
