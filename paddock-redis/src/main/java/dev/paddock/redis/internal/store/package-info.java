/**
 * The Redis stores, which work with any client library through a {@code RedisTransport}.
 *
 * <ul>
 *   <li>{@code RedisFillStore} holds cached values. {@code EntryFormat} is the stored header, and
 *       {@code SlotTags} places a lease in its value's slot. {@code ValueFormat} maps the values of
 *       own and adopted caches to Redis.
 *   <li>{@code RedisMarkerStore} keeps invalidation timestamps, and {@code ServerClocks} estimates
 *       the servers' clocks.
 *   <li>{@code RedisLeaseStore} holds locks on one primary. {@code LockWaitQueue} is the queue of
 *       processes, and {@code ResentReleaseGuard} handles releases after a reconnect.
 *   <li>{@code RedlockLeaseStore} holds locks on a majority of independent servers. {@code
 *       RedlockMonitor} readmits a server that has restarted.
 *   <li>{@code StoredForm} parses the stored keys and records for the tools.
 * </ul>
 *
 * <p>A release publishes the queue of waiting processes in its notification. Waking all waiters
 * would pick a random winner, and a separate key for the queue would need expiry, cleanup and a
 * read on every uncontended acquire.
 *
 * <p>If a resent release finds no lease, either its first attempt succeeded or the lease was lost.
 * A tombstone would show which, but it would cost a key per release and fail on a full Redis.
 *
 * <p>Redlock spreads lock names over 1024 fencing token counters. With a single counter, concurrent
 * acquires of other locks would make the servers propose different tokens, which takes an extra
 * COMMIT to settle. The counters share one hash, so that readmitting a restarted server can raise
 * them all with one key. The scripts call INFO themselves to detect a restart. If only the client
 * checked, a command resent after a restart could get a vote.
 *
 * <p>Redlock reports a lock as taken only if a majority says so, because callers then skip their
 * work. A failed acquire sends a release to the servers that did not answer, since they may vote
 * late. It skips the servers that refused, because releasing there would double the cost of each
 * poll.
 */
@NullMarked
package dev.paddock.redis.internal.store;

import org.jspecify.annotations.NullMarked;
