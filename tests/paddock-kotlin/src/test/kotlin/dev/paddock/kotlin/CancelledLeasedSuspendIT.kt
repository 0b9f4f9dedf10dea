/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.kotlin

import dev.paddock.LeaseLock
import dev.paddock.LeaseOptions
import dev.paddock.spring.boot.Leased
import dev.paddock.testkit.RedisServerProcess
import java.util.concurrent.CompletableFuture
import java.util.concurrent.atomic.AtomicInteger
import kotlin.concurrent.thread
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.CoroutineStart.UNDISPATCHED
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.Job
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.async
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.future.await
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import kotlinx.coroutines.yield
import org.junit.jupiter.api.AfterAll
import org.junit.jupiter.api.AfterEach
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Assertions.assertFalse
import org.junit.jupiter.api.Assertions.assertNull
import org.junit.jupiter.api.Assertions.assertTrue
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.Timeout
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.EnumSource
import org.springframework.boot.SpringApplication
import org.springframework.boot.autoconfigure.EnableAutoConfiguration
import org.springframework.cache.annotation.Cacheable
import org.springframework.cache.annotation.EnableCaching
import org.springframework.context.annotation.Import
import org.springframework.core.task.TaskDecorator

/**
 * Tests when a cancelled suspend function releases its lock, and which calls wait for the release.
 */
@Timeout(60)
class CancelledLeasedSuspendIT {
    @EnableAutoConfiguration
    @EnableCaching
    @Import(NoThreadLocals::class)
    open class Orders {
        // The lease is long, so that its expiry cannot hide a stuck call. With SKIP, a call has
        // no wait time, and waits only for a cancelled call.
        @Leased("order", key = "#p0", leaseTime = "1h", whenHeld = Leased.WhenHeld.SKIP)
        open suspend fun pay(id: Int, work: suspend () -> Unit = {}): String? {
            work()
            return "paid"
        }

        @Leased("order", key = "#p0", leaseTime = "5s", waitTime = "10s")
        open suspend fun payWithShortLease(id: Int, work: suspend () -> Unit) = work()

        @Leased("order", key = "#p0", waitTime = "200ms", whenHeld = Leased.WhenHeld.SKIP)
        open suspend fun payWithShortWait(id: Int): String? = "paid"

        @Leased("order", key = "#p0", waitTime = "30s")
        open suspend fun payWithLongWait(id: Int): String? = "paid"

        @Leased("order", key = "#p0", whenHeld = Leased.WhenHeld.SKIP)
        open fun payLater(id: Int): CompletableFuture<String?> = CompletableFuture.completedFuture("paid")

        @Leased("order", key = "#p0", whenHeld = Leased.WhenHeld.SKIP)
        open fun payBlocking(id: Int): String? = "paid"

        @Leased("order", key = "#p0", leaseTime = "1h", whenHeld = Leased.WhenHeld.SKIP)
        @Cacheable("receipts", key = "#p0")
        open suspend fun receipt(id: Int, work: suspend () -> Unit): String? = pay(id, work)

        /** Like any function behind a proxy, this runs in a coroutine that is not its caller's child. */
        open suspend fun unlocked(work: suspend () -> Unit) = work()
    }

    class NoThreadLocals : TaskDecorator {
        override fun decorate(task: Runnable) = task
    }

    enum class Work { NON_CANCELLABLE, FINALLY, BLOCKING, CHILD, PROXIED, SAME_LOCK, OTHER_LOCK }

    companion object {
        private val server = RedisServerProcess.start()
        private val context = SpringApplication.run(
            Orders::class.java,
            "--spring.data.redis.url=${server.uri()}",
            "--paddock.command-timeout=1m",
        )
        private val ids = AtomicInteger()

        @AfterAll
        @JvmStatic
        fun stop() = server.use { context.close() }
    }

    private val orders = context.getBean(Orders::class.java)
    private val id = ids.incrementAndGet()
    private val began = CompletableDeferred<Unit>()
    private val mayFinish = CompletableFuture<Unit>()

    @AfterEach
    fun finishWork() {
        mayFinish.complete(Unit)
    }

    private suspend fun shieldedWork() = withContext(NonCancellable) {
        began.complete(Unit)
        mayFinish.await()
    }

    private suspend fun cancellableWork() {
        began.complete(Unit)
        awaitCancellation()
    }

    private suspend fun perform(work: Work) {
        when (work) {
            Work.NON_CANCELLABLE -> shieldedWork()
            Work.FINALLY -> try { cancellableWork() } finally { shieldedWork() }
            Work.BLOCKING -> withContext(Dispatchers.IO) { began.complete(Unit); mayFinish.join() }
            Work.CHILD -> coroutineScope { launch { shieldedWork() } }
            Work.PROXIED -> orders.unlocked { shieldedWork() }
            Work.SAME_LOCK -> orders.pay(id) { shieldedWork() }
            Work.OTHER_LOCK -> orders.pay(-id) { shieldedWork() }
        }
    }

    private suspend fun cancelOnceBegun(call: suspend () -> Unit) = coroutineScope {
        val caller = launch { call() }
        began.await()
        caller.cancelAndJoin()
    }

    private suspend fun lockIsTaken(): Boolean {
        val lease = context.getBean(LeaseLock::class.java).tryAcquireAsync("order:$id", LeaseOptions.defaults()).await()
        lease.ifPresent { it.close() }
        return lease.isEmpty
    }

    @ParameterizedTest
    @EnumSource
    fun workThatOutlastsTheCancellation_keepsTheLock_andARetryRunsAfterIt(work: Work) = runBlocking {
        cancelOnceBegun { orders.pay(id) { perform(work) } }
        assertTrue(lockIsTaken())

        val retry = async(start = UNDISPATCHED) { orders.pay(id) { assertTrue(mayFinish.isDone) } }
        assertTrue(lockIsTaken())
        finishWork()
        assertEquals("paid", retry.await())
        assertFalse(lockIsTaken())
    }

    @Test
    fun immediateRetry_ofACallThroughAnotherProxy_getsTheLock() = runBlocking {
        val caller = launch { orders.unlocked { orders.pay(id) { cancellableWork() } } }
        began.await()
        caller.cancel()
        assertEquals("paid", orders.pay(id))
    }

    @Test
    fun cachedFunction_thatTheCacheLetsFinish_keepsTheLock() = runBlocking {
        cancelOnceBegun { orders.receipt(id) { shieldedWork() } }
        assertTrue(lockIsTaken())
        finishWork()
        // The cache may let the function keep running after the cancellation. It then holds the
        // lock as usual, so this call must wait.
        assertEquals("paid", orders.payWithLongWait(id))
    }

    @Test
    fun functionWithAWaitTime_waitsForARunningCall() = runBlocking {
        launch { orders.pay(id) { shieldedWork() } }
        began.await()
        val second = async(start = UNDISPATCHED) { orders.payWithLongWait(id) }
        assertTrue(lockIsTaken())
        finishWork()
        assertEquals("paid", second.await())
    }

    @Test
    fun futureMethod_waitsForTheCancelledCall() = runBlocking {
        cancelOnceBegun { orders.pay(id) { shieldedWork() } }
        assertTrue(lockIsTaken())
        val retry = orders.payLater(id)
        assertTrue(lockIsTaken())
        finishWork()
        assertEquals("paid", retry.await())
    }

    @Test
    fun blockingMethod_waitsForTheCancelledCall() = runBlocking {
        cancelOnceBegun { orders.pay(id) { shieldedWork() } }
        val retry = CompletableDeferred<String?>()
        val caller = thread { retry.complete(orders.payBlocking(id)) }
        while (caller.state == Thread.State.RUNNABLE) yield()
        assertTrue(lockIsTaken())
        finishWork()
        assertEquals("paid", retry.await())
    }

    @Test
    @Tag("full")
    fun blockingMethod_onTheThreadThatTheCancelledCallNeeds_findsTheLockTaken() = runBlocking {
        cancelOnceBegun { orders.pay(id) { shieldedWork() } }
        finishWork()
        assertNull(orders.payBlocking(id))
        assertEquals("paid", orders.pay(id))
    }

    @Test
    fun retry_cancelledWhileItWaits_neverRuns() = runBlocking {
        cancelOnceBegun { orders.pay(id) { shieldedWork() } }
        var runs = 0
        launch(start = UNDISPATCHED) { orders.pay(id) { runs++ } }.cancelAndJoin()
        finishWork()
        assertEquals("paid", orders.pay(id))
        assertEquals(0, runs)
    }

    @Test
    @Tag("full")
    fun callWithAWaitTime_waitsNoLongerThanThat() = runBlocking {
        cancelOnceBegun { orders.pay(id) { shieldedWork() } }
        assertNull(orders.payWithShortWait(id))
    }

    @Test
    @Tag("full")
    fun hungWork_keepsTheLock_butDelaysOtherCallsOnlyForTheLeaseTime() = runBlocking {
        cancelOnceBegun { orders.payWithShortLease(id) { shieldedWork() } }
        assertNull(orders.pay(id))
    }

    @Test
    fun workThatOutlastsItsCallersEventLoop_stillReleasesTheLock() {
        runBlocking { cancelOnceBegun { orders.pay(id) { shieldedWork() } } }
        finishWork()
        assertEquals("paid", orders.payBlocking(id))
    }

    @Test
    fun backgroundJob_thatWasNotCancelled_doesNotKeepTheLock() = runBlocking {
        cancelOnceBegun {
            orders.pay(id) {
                CoroutineScope(currentCoroutineContext() + Job()).launch { shieldedWork() }
                awaitCancellation()
            }
        }
        assertEquals("paid", orders.pay(id))
    }

    @Test
    fun cancelledCaller_whileRedisIsFrozen_doesNotWait() = runBlocking {
        val caller = launch { orders.pay(id) { cancellableWork() } }
        began.await()
        server.pause()
        try {
            caller.cancel()
            yield()
            assertTrue(caller.isCompleted)
        } finally {
            server.resume()
        }
        assertEquals("paid", orders.pay(id))
    }
}
