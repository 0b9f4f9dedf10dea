/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.kotlin

import dev.paddock.testkit.RedisServerProcess
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Test
import org.springframework.boot.SpringApplication
import org.springframework.boot.autoconfigure.EnableAutoConfiguration
import org.springframework.cache.annotation.Cacheable

/** Kotlin classes on Paddock's own cache manager, without Jackson's Kotlin module. */
class KotlinValuesIT {
    @JvmInline value class Sku(val text: String)

    sealed interface State

    object Open : State

    data class Shipped(val isExpress: Boolean = false) : State

    data class Order(
        val skus: List<Sku>,
        val history: List<State>,
        val size: Pair<Long, Long>,
        val notes: Map<String, String> = emptyMap(),
    ) {
        val count by lazy { skus.size }
    }

    @EnableAutoConfiguration
    open class Orders {
        @Cacheable("orders", key = "1")
        open fun find(load: () -> Order): Order = load()
    }

    @Test
    fun cachedKotlinValue_readByAnotherApplicationInstance_equalsTheOriginal() {
        val order = Order(buildList { add(Sku("a")) }, listOf(Open, Shipped(true)), 1L to 2L)
        RedisServerProcess.start().use { redis ->
            fun find(load: () -> Order) =
                SpringApplication(Orders::class.java)
                    .run(
                        "--spring.data.redis.host=127.0.0.1",
                        "--spring.data.redis.port=${redis.port()}",
                        "--paddock.connect-timeout=1m",
                        "--paddock.command-timeout=1m",
                    )
                    .use { it.getBean(Orders::class.java).find(load) }

            find { order }
            val hit = find { error("not cached") }
            assertEquals(order, hit)
            assertEquals(1, hit.count)
        }
    }
}
