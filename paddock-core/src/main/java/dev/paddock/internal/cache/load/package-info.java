/**
 * In-flight loads: who loads, who waits, and what each caller gets.
 *
 * <ul>
 *   <li>{@code FlightTable} starts, joins and limits loads. {@code Flight} is the state machine of
 *       one load, whose stages are {@code AcquireStage}, {@code LoadSupervisor} and {@code
 *       LoadCompletion}.
 *   <li>{@code LeaseRequests} acquires the lease. {@code ReceiptPolicy} decides whether the fill
 *       records that the key had a value, and {@code SecondLoad} whether the value must be loaded
 *       again.
 *   <li>{@code LoadAttempt} holds a load's options, and {@code LoadRun} is the loader's context. A
 *       {@code GrantedLoad} is run by its caller, outside the engine.
 *   <li>{@code FlightCallers} and {@code KeyPoller} wait. {@code Hedging} starts a second load
 *       beside an overdue one, and {@code LoadTimeouts} ends the wait for a slow one.
 * </ul>
 *
 * <p>The subpackages are, from the top, {@code bulk}, {@code fill}, {@code waiting} and {@code
 * call}. Each uses only those below it, and nothing of this package but {@code CacheContext}.
 *
 * <p>Refreshes and asynchronous loads queue for a thread before they request a lease. If they
 * queued with their leases, this process would have to renew thousands, and idle processes could
 * not load those keys. Blocking and nested calls skip the queue, because a pool deadlocks when
 * every worker waits for a queued nested load.
 */
@NullMarked
package dev.paddock.internal.cache.load;

import org.jspecify.annotations.NullMarked;
