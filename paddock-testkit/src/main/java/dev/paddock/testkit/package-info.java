/**
 * Test support for applications that use Paddock, and for lock stores. Start with {@link
 * dev.paddock.testkit.InMemoryPaddock}, which runs caches without a server.
 *
 * <ul>
 *   <li><b>Time.</b> {@link dev.paddock.testkit.VirtualEnvironment} provides deterministic virtual
 *       time, and {@link dev.paddock.testkit.RealTimeEnvironment} real time.
 *   <li><b>In-memory Redis.</b> {@link dev.paddock.testkit.InMemoryRedis} runs Paddock's real
 *       scripts, and a {@link dev.paddock.testkit.RequestInterceptor} delays, drops or repeats its
 *       requests.
 *   <li><b>Real servers.</b> {@link dev.paddock.testkit.RedisServerProcess}, {@link
 *       dev.paddock.testkit.SentinelGroup} and {@link dev.paddock.testkit.RedisClusterProcess}
 *       start servers that you can pause, kill and restart. {@link
 *       dev.paddock.testkit.RedisConsole} sends them raw commands.
 *   <li><b>Conformance suite.</b> A lock store's tests extend {@link
 *       dev.paddock.testkit.LeaseStoreTck}, which needs JUnit and AssertJ.
 * </ul>
 */
@NullMarked
package dev.paddock.testkit;

import org.jspecify.annotations.NullMarked;
