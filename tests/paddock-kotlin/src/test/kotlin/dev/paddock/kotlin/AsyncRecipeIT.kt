/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.kotlin

import dev.paddock.Cache
import dev.paddock.Loader
import dev.paddock.jackson.JacksonCodec
import dev.paddock.testkit.InMemoryPaddock
import java.time.Duration
import java.util.concurrent.CompletableFuture
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.future.await
import kotlinx.coroutines.future.future
import kotlinx.coroutines.job
import org.junit.jupiter.api.AfterEach
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Test

/** The Kotlin guide's recipe for `getAsync`. */
class AsyncRecipe(private val posts: Cache<Long, Post>, private val database: Database) {
    val loads = CoroutineScope(SupervisorJob())

    suspend fun find(id: Long): Post? =
        posts.getAsync(id, Loader.async { key -> loads.future { database.findPostLater(key) } }).await()
}

class AsyncRecipeIT {
    private val fleet = InMemoryPaddock.virtual(1)
    private val env = fleet.environment()
    private val database = Database()
    private val posts: Cache<Long, Post> =
        fleet.paddock().cache<Long, Post>("posts", JacksonCodec.of(Post::class.java))
            .timeToLive(Duration.ofMinutes(1))
            .serveStaleFor(Duration.ofHours(1))
            .build()
    private val recipe = AsyncRecipe(posts, database)

    @AfterEach
    fun stop() = fleet.close()

    private fun request(): CompletableFuture<Post?> =
        CoroutineScope(Dispatchers.Unconfined).future { recipe.find(42) }.also { env.run() }

    @Test
    fun cancellingTheCallerThatLoads_failsNoOtherCaller() {
        val first = request()
        val others = List(20) { request() }

        first.cancel(false)
        database.open.complete(Unit)

        env.pumpUntil({ others.all { it.isDone } }, Duration.ofSeconds(30))
        assertEquals(List(20) { Post(42, "post 42") }, others.map { it.join() })
        assertEquals(1, database.queries.get())
    }

    @Test
    fun refresh_outlivesTheCallerThatGotTheStaleValue() {
        fleet.call { posts.put(42, Post(42, "old")) }
        env.advance(Duration.ofMinutes(2))
        assertEquals("old", request().getNow(null)?.title)

        database.open.complete(Unit)

        env.pumpUntil({ recipe.loads.coroutineContext.job.children.none() }, Duration.ofSeconds(30))
        env.run()
        assertEquals("post 42", request().getNow(null)?.title)
        assertEquals(1, database.queries.get())
    }
}
