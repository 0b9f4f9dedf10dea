/**
 * The Redis stores, which work with any client library through a {@link
 * dev.paddock.redis.RedisTransport}. {@link dev.paddock.redis.RedisFillStore} holds cached values.
 * {@link dev.paddock.redis.RedisLeaseStore} holds locks on one primary, and {@link
 * dev.paddock.redis.RedlockLeaseStore} on a majority of independent servers.
 *
 * <p>Tools can parse the stored keys and records with {@link dev.paddock.redis.StoredForm}.
 */
@NullMarked
package dev.paddock.redis;

import org.jspecify.annotations.NullMarked;

/*
 * - EntryFormat is the stored header, and SlotTags places a lease in its value's slot. ValueForm
 *   maps native and adopted values to Redis.
 * - RedisMarkerStore keeps tag markers, and ServerClocks estimates the servers' clocks.
 * - Locks on one primary: LeaseQueue is the queue of processes, and ResentReleaseGuard handles releases
 *   after a reconnect.
 * - Redlock: RedlockAcquire, RedlockExtensions, RedlockRelease, RedlockMonitor (readmission) and
 *   RedlockBootstrapper (bootstrap).
 *
 * The queue of waiting processes travels with the release's notification. Waking all of them would
 * pick a random winner, and a queue key would need expiry, cleanup and a read on every uncontended
 * acquire.
 *
 * A resent release cannot tell its own success from a lost lease. A tombstone could, but it would
 * cost a key per release, and a full Redis would refuse it.
 *
 * Redlock spreads names over 1024 counters. With a single counter, concurrent acquires of different
 * names would get different votes, and nearly always need COMMIT. The counters share one hash, so
 * that readmission can raise them all with one key. The scripts call INFO themselves to detect a
 * restart. If only the client checked, a command resent after a restart could get a vote.
 *
 * Only a majority may say that a lease is held, because callers then skip their work. After a
 * failed attempt, servers that refused get no release, which would double the cost of each poll.
 * Servers that did not answer get one, since they may vote late.
 */
