/**
 * Not API. The policies that all Redis clients share: URIs, checks at connect, redirects and
 * retries, topology refresh, and when to replace a connection. Socket I/O stays with each client.
 *
 * <ul>
 *   <li>{@code RedisAddress} parses URIs, and {@code ServerCheck} and {@code ConnectErrors} explain
 *       a failed connect.
 *   <li>{@code CommandRouter} redirects and retries, and {@code TopologyRefresh} follows the
 *       cluster.
 *   <li>{@code SentinelWatch} follows the primary that Sentinels name.
 *   <li>{@code ConnectionPolicy} decides when to reconnect, and {@code SilenceTracker} when a
 *       command times out.
 *   <li>{@code Subscriptions} and {@code SlotSubscriptions} keep channels subscribed across
 *       failures.
 *   <li>{@code ScriptFiles} reads the Lua scripts.
 * </ul>
 *
 * <p>The tests in {@code dev.paddock.clients} of {@code paddock-engine-tests} run against each
 * client. They are not in the testkit, where they would become published API.
 */
@NullMarked
package dev.paddock.redis.internal;

import org.jspecify.annotations.NullMarked;
