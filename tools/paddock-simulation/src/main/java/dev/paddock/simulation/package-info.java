/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
/**
 * A deterministic simulation that runs the real engine, stores and Lua scripts (on LuaJ) on one
 * thread in virtual time. One seed determines the options, operations, faults, latencies and
 * clocks, and replays the same run as long as the code is unchanged. The checks share no logic with
 * the product.
 *
 * <p>{@code SimulateCommand} is the command line. Each world has its workload and its checks in one
 * package, and each package uses only those further down this list:
 *
 * <ul>
 *   <li>{@code mutation}: deliberate bugs that the checks must catch.
 *   <li>{@code run}: running many seeds, and shrinking a plan that fails.
 *   <li>{@code traffic}: calls of one cached method, compared with a run without Paddock.
 *   <li>{@code claims}: applications that read and write an adopted cache themselves.
 *   <li>{@code fleet}: processes that share many keys.
 *   <li>{@code cache}: one cache key.
 *   <li>{@code lock}: one lock.
 *   <li>{@code world}: virtual time, machines, the network and the list of invariants.
 *   <li>{@code plan}: the types of worlds, and the operations and faults that a seed draws.
 * </ul>
 *
 * <p>The simulation does not model:
 *
 * <ul>
 *   <li>Client libraries, their reconnects and pipelines.
 *   <li>Cluster redirections, slot migration and rules that span keys.
 *   <li>A duplicate put or fenced write that arrives after the original's reply.
 *   <li>Replication. A failover is simulated as a restart with older data.
 *   <li>etcd and ZooKeeper themselves. {@code SilentFaultsIT} tests the real servers.
 *   <li>The outbox's SQL, which is tested on real databases.
 *   <li>An eviction that waits for the commit, and row locks.
 *   <li>Blocking callers, which {@code BlockingCallTest} and the stress tests cover.
 *   <li>The Spring module, and the last release's scripts.
 * </ul>
 *
 * <p>I1, I2 and so on are constants of {@code Invariant}. A <i>hedge</i> is an additional load that
 * starts when the first is overdue.
 */
@NullMarked
package dev.paddock.simulation;

import org.jspecify.annotations.NullMarked;
