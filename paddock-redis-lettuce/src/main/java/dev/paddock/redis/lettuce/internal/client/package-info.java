/**
 * Paddock's own Lettuce connections. {@code LettuceTransport} sends each command as a {@code
 * RedisCall} through a {@code CommandGate}, which queues it during a reconnect. {@code
 * SentinelPrimary} and {@code PrimaryCheck} follow failovers, {@code ReplicaReader} reads from
 * replicas, and {@code LettucePubSub} carries subscriptions. {@code OwnedClient} configures the
 * clients that Paddock creates.
 *
 * <p>On a cluster, {@code ClusterTransport} routes commands to a {@code ClusterNode} by the slot
 * map in {@code ClusterTopology}, and {@code ClusterSubscriptions} manages subscriptions.
 *
 * <p>{@code DeadConnectionCloser} closes dead connections, {@code ChannelTracker} closes channels
 * at shutdown, and {@code PubSubPreloader} loads the pub/sub classes in advance. The tools use
 * {@code LettuceServers} to reach the individual servers behind a URI.
 */
@NullMarked
package dev.paddock.redis.lettuce.internal.client;

import org.jspecify.annotations.NullMarked;
