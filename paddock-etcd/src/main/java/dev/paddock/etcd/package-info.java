/**
 * Distributed locks on etcd. Pass an {@code etcd://} URI to {@link
 * dev.paddock.LeaseLock#connect(String)}, or use {@link dev.paddock.etcd.EtcdLeases} to configure
 * the client or supply your own.
 */
@NullMarked
package dev.paddock.etcd;

import org.jspecify.annotations.NullMarked;
