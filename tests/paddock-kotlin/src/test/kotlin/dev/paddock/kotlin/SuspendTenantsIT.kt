/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.kotlin

import dev.paddock.internal.cache.adopt.Protector
import dev.paddock.spring.boot.internal.cache.intercept.ProtectionContext
import dev.paddock.testkit.RedisServerProcess
import java.time.Duration
import java.util.concurrent.ConcurrentHashMap
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Deferred
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.asContextElement
import kotlinx.coroutines.async
import kotlinx.coroutines.delay
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import kotlinx.coroutines.withTimeout
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.EnumSource
import org.springframework.boot.SpringApplication
import org.springframework.boot.autoconfigure.EnableAutoConfiguration
import org.springframework.cache.CacheManager
import org.springframework.cache.annotation.CacheConfig
import org.springframework.cache.annotation.CacheEvict
import org.springframework.cache.annotation.Cacheable
import org.springframework.cache.annotation.EnableCaching
import org.springframework.cache.interceptor.CacheResolver
import org.springframework.cache.support.NoOpCache
import org.springframework.context.ConfigurableApplicationContext
import org.springframework.context.annotation.Bean
import org.springframework.core.task.TaskDecorator
import org.springframework.data.redis.cache.RedisCacheConfiguration

private val currentTenant: ThreadLocal<String> = ThreadLocal.withInitial { "main" }

/** Two tenants, each in its coroutine's context, load the same ID through a suspend function. */
class SuspendTenantsIT {
    enum class Path(vararg val settings: String) {
        LONE_MISS,
        TAKEOVER,
        EARLY_REFRESH("--paddock.caches.prices.early-refresh-at=1e-9"),
        LIMIT_QUEUE("--paddock.load-limits.db.permits=1", "--paddock.defaults.load-limit=db"),
    }

    /** The places where the application reads its tenant. */
    enum class Use { PREFIX, METHOD, TTL, SECOND_CACHE, EVICTION }

    class Source {
        val queriedAs = CompletableDeferred<String>()
        val reply = CompletableDeferred<String>()

        suspend fun query(): String {
            queriedAs.complete(currentTenant.get())
            return reply.await()
        }
    }

    @CacheConfig(cacheResolver = "twoLevels")
    open class Prices {
        @Cacheable("prices", "local", key = "#p0")
        @CacheEvict("local", key = "'total'")
        open suspend fun find(id: Int, source: Source) = source.query()

        @Cacheable("prices", key = "#p0", sync = true)
        open suspend fun findSync(id: Int, source: Source) = source.query()
    }

    @EnableAutoConfiguration
    @EnableCaching
    open class Caches {
        val lastTenants = ConcurrentHashMap<Use, String>()

        private fun record(use: Use) = lastTenants.set(use, currentTenant.get())

        @Bean
        fun configuration() = RedisCacheConfiguration.defaultCacheConfig()
            .computePrefixWith { "${currentTenant.get()}:$it::" }
            .entryTtl { _, _ -> Duration.ofHours(10).also { record(Use.TTL) } }

        @Bean
        fun twoLevels(manager: CacheManager): CacheResolver {
            val local = object : NoOpCache("local") {
                override fun put(key: Any, value: Any?) = record(Use.SECOND_CACHE)

                override fun evict(key: Any) = record(Use.EVICTION)
            }
            return CacheResolver { call ->
                call.operation.cacheNames.map { if (it == "local") local else manager.getCache(it)!! }
            }
        }
    }

    class UnrelatedDecorator : TaskDecorator {
        override fun decorate(task: Runnable) = task
    }

    class FailingDecorator : TaskDecorator {
        override fun decorate(task: Runnable) = Runnable { error("this decorator needs a request") }
    }

    @Test
    fun takeover_withAFailingDecorator_runsAsItsTenant() = assertAllCellsRight(Path.TAKEOVER, FailingDecorator::class.java)

    /**
     * WebFlux runs handlers on `Dispatchers.Unconfined`, so they resume on the thread that
     * completes the call.
     */
    @Test
    fun unconfinedLoaderAndWaiter_haveNoTenantAfterTheirBlock() = withApplication(emptyArray()) {
        for (sync in listOf(false, true)) {
            id++
            val source = Source()
            fun request() = CoroutineScope(Dispatchers.Unconfined).async {
                withContext(currentTenant.asContextElement("north")) { find(sync, source) }
                currentTenant.get()
            }
            val loader = request()
            source.queriedAs.await()
            val waiter = request()
            eventually { hasWaiter() }
            source.reply.complete("price")

            assertEquals(listOf("main", "main"), listOf(loader.await(), waiter.await()), "sync=$sync")
        }
    }

    @Test
    fun takeover_runsAsItsTenant() = assertAllCellsRight(Path.TAKEOVER)

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    fun everyPath_runsAsItsTenant_withAndWithoutADecorator(path: Path) {
        assertAllCellsRight(path)
        assertAllCellsRight(path, UnrelatedDecorator::class.java)
    }

    /**
     * Skips `sync` methods, for which a race decides on which thread plain Spring puts the value.
     */
    @Test
    @Tag("full")
    fun plainSpring_runsAsItsTenant() = withApplication(arrayOf("--paddock.enabled=false")) {
        assertEquals(emptyList<String>(), wrongCells(Path.LONE_MISS, sync = false))
    }

    private fun assertAllCellsRight(path: Path, vararg beans: Class<*>) = withApplication(path.settings, *beans) {
        assertEquals(emptyList<String>(), wrongCells(path, sync = false) + wrongCells(path, sync = true))
    }

    private fun withApplication(settings: Array<out String>, vararg beans: Class<*>, test: suspend Application.() -> Unit) =
        RedisServerProcess.start().use { redis ->
            SpringApplication(Caches::class.java, Prices::class.java, *beans).run(
                "--spring.data.redis.url=${redis.uri()}",
                "--spring.cache.type=redis",
                "--paddock.command-timeout=1m",
                "--paddock.defaults.lease-time=1m",
                *settings,
            ).use { runBlocking { withTimeout(60_000) { Application(it, redis).test() } } }
        }

    private class Application(val context: ConfigurableApplicationContext, val redis: RedisServerProcess) {
        val prices = context.getBean(Prices::class.java)
        val cache = context.getBean(CacheManager::class.java).getCache("prices")!!
        val lastTenants = context.getBean(Caches::class.java).lastTenants
        var id = 0

        suspend fun wrongCells(path: Path, sync: Boolean) = listOf(false, true).flatMap { delayed ->
            id++
            val unused = when {
                sync -> setOf(Use.SECOND_CACHE, Use.EVICTION)
                path == Path.EARLY_REFRESH -> setOf(Use.SECOND_CACHE)
                else -> emptySet()
            }
            listOf("north", "south").flatMap { tenant ->
                val seen = load(path, tenant, sync, delayed)
                (Use.entries - unused).filter { seen[it] != tenant }
                    .map { "sync=$sync, delayed=$delayed: $it saw ${seen[it]} instead of $tenant" }
            }
        }

        /** Loads the current ID, and returns the tenant that was seen at each [Use]. */
        suspend fun load(path: Path, tenant: String, sync: Boolean, delayed: Boolean): Map<Use, String?> {
            lastTenants.clear()
            val value = "price of $tenant"
            val source = Source()
            if (!delayed) source.reply.complete(value)
            val result = reachMethod(path, tenant, sync, source)
            val queriedAs = source.queriedAs.await()
            source.reply.complete(value)
            assertEquals(value, result.await())
            eventually { ownerOf(value) != null }
            return lastTenants + mapOf(Use.METHOD to queriedAs, Use.PREFIX to ownerOf(value))
        }

        suspend fun ownerOf(value: String) = listOf("north", "south", "main").find {
            withContext(currentTenant.asContextElement(it)) { cache.get(id)?.get() == value }
        }

        suspend fun reachMethod(path: Path, tenant: String, sync: Boolean, source: Source): Deferred<String> {
            if (path == Path.LONE_MISS) return call(tenant, sync, source)
            if (path == Path.EARLY_REFRESH) return hitUntilRefresh(tenant, sync, source)
            val blocker = Source()
            call(if (path == Path.TAKEOVER) tenant else "west", sync, blocker)
            blocker.queriedAs.await()
            val result = call(tenant, sync, source)
            eventually { hasWaiter() }
            blocker.reply.completeExceptionally(IllegalStateException("the query failed"))
            return result
        }

        suspend fun hitUntilRefresh(tenant: String, sync: Boolean, source: Source): Deferred<String> {
            withContext(currentTenant.asContextElement(tenant)) { cache.putIfAbsent(id, "old") }
            redis.console().command("EXPIRE", "$tenant:prices::$id", "3600")
            while (true) {
                val result = call(tenant, sync, source)
                eventually { result.isCompleted || source.queriedAs.isCompleted }
                if (source.queriedAs.isCompleted) return result
            }
        }

        fun call(tenant: String, sync: Boolean, source: Source) =
            CoroutineScope(Dispatchers.Default + currentTenant.asContextElement(tenant)).async { find(sync, source) }

        suspend fun find(sync: Boolean, source: Source) = if (sync) prices.findSync(id, source) else prices.find(id, source)

        fun hasWaiter() = ProtectionContext.engines(context.beanFactory).flatMap { it.caches() }
            .any { Protector.of(it).waitCounter().activeWaits() > 0 }

        suspend fun eventually(condition: suspend () -> Boolean) {
            do delay(2) while (!condition())
        }
    }
}
