/**
 * Test support for applications that use Paddock, and for storage backends. Start with {@link
 * dev.paddock.testkit.InMemoryPaddock}, which runs caches without a server.
 *
 * <ul>
 *   <li><b>Time.</b> {@link dev.paddock.testkit.VirtualEnvironment} provides deterministic virtual
 *       time, {@link dev.paddock.testkit.RealTimeEnvironment} real time, and {@link
 *       dev.paddock.testkit.SkewedEnvironment} a skewed clock.
 *   <li><b>In-memory Redis.</b> {@link dev.paddock.testkit.InMemoryRedis} runs Paddock's real
 *       scripts, and a {@link dev.paddock.testkit.RequestInterceptor} delays, drops or repeats its
 *       requests.
 *   <li><b>Real servers.</b> {@link dev.paddock.testkit.RedisServerProcess}, {@link
 *       dev.paddock.testkit.PrimaryWithReplicas}, {@link dev.paddock.testkit.SentinelGroup} and
 *       {@link dev.paddock.testkit.RedisClusterProcess} start servers that you can pause, kill and
 *       restart. {@link dev.paddock.testkit.ServerRelease}, which needs JUnit, selects a version,
 *       and {@link dev.paddock.testkit.SelfSignedCertificate} supports TLS.
 *   <li><b>Fault injection.</b> {@link dev.paddock.testkit.FaultProxy} injects network faults, and
 *       {@link dev.paddock.testkit.ServerClocks} shifts a server's clock.
 *   <li><b>Inspection.</b> {@link dev.paddock.testkit.RedisConsole} sends raw commands, and {@link
 *       dev.paddock.testkit.CommandCounter} counts those that a server receives.
 *   <li><b>Conformance suites.</b> Backends extend {@link dev.paddock.testkit.FillStoreTck} or
 *       {@link dev.paddock.testkit.LeaseStoreTck}, which need JUnit and AssertJ.
 * </ul>
 */
@NullMarked
package dev.paddock.testkit;

import org.jspecify.annotations.NullMarked;
