/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.kotlin

import dev.paddock.Lease
import dev.paddock.spring.boot.Leased
import dev.paddock.spring.boot.internal.lock.LeasedInterceptor
import dev.paddock.testkit.RedisServerProcess
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.async
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.flow.toList
import kotlinx.coroutines.launch
import kotlinx.coroutines.reactor.ReactorContext
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Assertions.assertFalse
import org.junit.jupiter.api.Assertions.assertNull
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.assertThrows
import org.springframework.aop.PointcutAdvisor
import org.springframework.boot.SpringApplication
import org.springframework.boot.autoconfigure.EnableAutoConfiguration

class LeasedSuspendIT {
    @EnableAutoConfiguration
    open class Jobs {
        @Leased("job", key = "#region", whenHeld = Leased.WhenHeld.SKIP)
        open suspend fun run(region: String, work: suspend () -> Unit): String? {
            val name = currentCoroutineContext()[ReactorContext]!!.context.get(Lease::class.java).name()
            work()
            return name
        }

        @Leased("job:eu", waitTime = "1h")
        open suspend fun waiting(work: () -> Unit) = work()

        @Leased("flow", whenHeld = Leased.WhenHeld.SKIP)
        open fun flow(): Flow<Int> = flowOf(1, 2)

        @Leased("flow", whenHeld = Leased.WhenHeld.SKIP)
        open suspend fun suspendingFlow(): Flow<Int> = flowOf(3, 4)
    }

    @EnableAutoConfiguration
    open class Unclear {
        @Leased("bare")
        open suspend fun bare() = Unit

        @Leased("hourly", atLeastFor = "1h")
        open suspend fun hourly() = Unit

        @Leased("order")
        open suspend fun order(id: Int) = Unit
    }

    @Test
    fun continuation_isNoInput() = RedisServerProcess.start().use { server ->
        val settings = arrayOf("--spring.data.redis.url=${server.uri()}", "--paddock.command-timeout=30s")
        val refusal = assertThrows<IllegalStateException> { SpringApplication.run(Unclear::class.java, *settings).close() }
        val refused = Regex("""Unclear\.(\w+)""").findAll(refusal.message!!).map { it.groupValues[1] }
        assertEquals(listOf("bare", "order"), refused.toList())
    }

    @Test
    fun suspendFunction_holdsItsLeaseWhileSuspended() = RedisServerProcess.start().use { server ->
        val settings = arrayOf("--spring.data.redis.url=${server.uri()}", "--paddock.command-timeout=30s")
        SpringApplication.run(Jobs::class.java, *settings).use { context ->
            val jobs = context.getBean(Jobs::class.java)
            // Check directly that the advice skips Kotlin's generated method. The JVM lists methods
            // in no fixed order, so startup may not have examined it.
            val generated = Jobs::class.java.declaredMethods.single { it.name == "run\$suspendImpl" }
            val pointcut = context.getBean(LeasedInterceptor.ADVISOR_NAME, PointcutAdvisor::class.java).pointcut
            assertFalse(pointcut.methodMatcher.matches(generated, Jobs::class.java))
            runBlocking {
                val entered = CompletableDeferred<Unit>()
                val finish = CompletableDeferred<Unit>()
                val first = async { jobs.run("eu") { entered.complete(Unit); finish.await() } }
                entered.await()
                assertNull(jobs.run("eu") {})
                var starts = 0
                launch(start = CoroutineStart.UNDISPATCHED) { jobs.waiting { starts++ } }.cancelAndJoin()
                finish.complete(Unit)
                assertEquals("job:eu", first.await())
                assertEquals("job:eu", jobs.run("eu") {})
                assertEquals(listOf(1, 2, 3, 4), jobs.flow().toList() + jobs.suspendingFlow().toList())

                var nested: String? = null
                jobs.run("eu") { jobs.run("us") { withContext(Dispatchers.IO) { nested = jobs.run("eu") {} } } }
                assertEquals("job:eu", nested)
                assertEquals(0, starts)
            }
        }
    }
}
