/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.kotlin

import dev.paddock.spring.boot.Leased
import dev.paddock.testkit.RedisServerProcess
import java.util.Optional
import java.util.concurrent.CompletableFuture
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flowOf
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Assertions.assertTrue
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.assertThrows
import org.springframework.boot.SpringApplication
import org.springframework.boot.autoconfigure.EnableAutoConfiguration
import reactor.core.publisher.Mono

/** Tests what the startup says about Kotlin's functions. */
@Tag("ci")
class LeasedRefusalsIT {
    @EnableAutoConfiguration
    open class Results {
        @Leased("a") open fun unit() {}

        @Leased("a") open fun nullable(): String? = ""

        @Leased("a") open fun optional(): Optional<String> = Optional.empty()

        @Leased("a") open fun future(): CompletableFuture<String?> = CompletableFuture()

        @Leased("a") open fun mono(): Mono<String> = Mono.empty()

        @Leased("a") open fun flow(): Flow<Int> = flowOf()

        @Leased("a") open suspend fun suspendingUnit() {}

        @Leased("a") open suspend fun suspendingNullable(): Int? = 1

        @Leased("a") open suspend fun suspendingFlow(): Flow<Int> = flowOf()

        @Leased("a") open fun nonNull(): String = ""

        @Leased("a") open fun number(): Int = 1

        @Leased("a") open suspend fun suspendingNonNull(): String = ""

        @Leased("a") open suspend fun suspendingNumber(): Int = 1

        @Leased("a") open suspend fun suspendingOptional(): Optional<String> = Optional.empty()
    }

    @EnableAutoConfiguration
    open class Seats {
        @Leased("seat", eachKey = "#ids", waitTime = "1s") open suspend fun book(ids: List<Int>) {}
    }

    private fun refusalOf(application: Class<*>) = RedisServerProcess.start().use { server ->
        val settings = arrayOf("--spring.data.redis.url=${server.uri()}", "--paddock.command-timeout=30s")
        assertThrows<RuntimeException> { SpringApplication.run(application, *settings).close() }.message!!
    }

    @Test
    fun resultThatCannotBeEmpty_isNotAdvisedToSkip() {
        val (advised, others) = refusalOf(Results::class.java).lines().filter { "waitTime" in it }.partition { "SKIP" in it }
        fun names(lines: List<String>) = lines.map { it.substringAfter("Results.").substringBefore("(") }.toSet()

        assertEquals(setOf("nonNull", "number", "suspendingNonNull", "suspendingNumber", "suspendingOptional"), names(others))
        assertEquals(
            setOf("unit", "nullable", "optional", "future", "mono", "flow", "suspendingUnit", "suspendingNullable", "suspendingFlow"),
            names(advised),
        )
    }

    @Test
    fun eachKey_onASuspendFunction_isRefused() {
        val refusal = refusalOf(Seats::class.java)
        assertTrue("eachKey cannot be used on an asynchronous method" in refusal, refusal)
    }
}
