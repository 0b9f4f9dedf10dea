/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package deployed

import dev.paddock.spring.boot.Leased
import java.time.Duration
import java.util.concurrent.CompletableFuture
import kotlinx.coroutines.delay
import kotlinx.coroutines.future.await
import org.springframework.cache.annotation.Cacheable
import reactor.core.publisher.Flux
import reactor.core.publisher.Mono
import reactor.core.scheduler.Schedulers

private const val KEY = "#p0.key"

fun Mono<String>.start(): CompletableFuture<String> = toFuture().thenApply { checkNotNull(it) }

/** One method for each return type. The asynchronous ones finish later, on a shared thread pool. */
open class Methods {
    open fun blocking(request: Request): String = request.observe(Place.METHOD).also { request.gate.join() }

    open fun future(request: Request): CompletableFuture<String> = later(request, request.observe(Place.METHOD)).start()

    open fun mono(request: Request): Mono<String> {
        request.observe(Place.METHOD)
        return Mono.defer { later(request, request.observe(Place.SUBSCRIPTION)) }
    }

    open fun flux(request: Request): Flux<String> {
        request.observe(Place.METHOD)
        return Flux.defer { later(request, request.observe(Place.SUBSCRIPTION)) }
    }

    open suspend fun suspending(request: Request): String {
        request.observe(Place.METHOD)
        request.gate.await()
        delay(5)
        return request.observe(Place.METHOD)
    }

    private fun later(request: Request, value: String) = Mono.fromFuture(request.gate, true)
        .subscribeOn(Schedulers.boundedElastic())
        .then(Mono.delay(Duration.ofMillis(5)))
        .map { value }
}

open class CachedMethods : Methods() {
    @Cacheable("values", key = KEY)
    override fun blocking(request: Request) = super.blocking(request)

    @Cacheable("values", key = KEY)
    override fun future(request: Request) = super.future(request)

    @Cacheable("values", key = KEY)
    override fun mono(request: Request) = super.mono(request)

    @Cacheable("values", key = KEY)
    override fun flux(request: Request) = super.flux(request)

    @Cacheable("values", key = KEY)
    override suspend fun suspending(request: Request) = super.suspending(request)
}

open class SyncMethods : Methods() {
    @Cacheable("values", key = KEY, sync = true)
    override fun blocking(request: Request) = super.blocking(request)

    @Cacheable("values", key = KEY, sync = true)
    override fun future(request: Request) = super.future(request)

    @Cacheable("values", key = KEY, sync = true)
    override fun mono(request: Request) = super.mono(request)

    @Cacheable("values", key = KEY, sync = true)
    override fun flux(request: Request) = super.flux(request)

    @Cacheable("values", key = KEY, sync = true)
    override suspend fun suspending(request: Request) = super.suspending(request)
}

open class LeasedMethods : Methods() {
    @Leased("jobs", key = KEY, waitTime = "1m")
    override fun blocking(request: Request) = super.blocking(request)

    @Leased("jobs", key = KEY, waitTime = "1m")
    override fun future(request: Request) = super.future(request)

    @Leased("jobs", key = KEY, waitTime = "1m")
    override fun mono(request: Request) = super.mono(request)

    @Leased("jobs", key = KEY, waitTime = "1m")
    override fun flux(request: Request) = super.flux(request)

    @Leased("jobs", key = KEY, waitTime = "1m")
    override suspend fun suspending(request: Request) = super.suspending(request)
}

/** A blocking call that needs both a cache and a lock, on the thread that delivered the first result. */
open class SecondCall {
    @Cacheable("second")
    @Leased("second", key = "#p0", waitTime = "10s")
    open fun find(key: String) = key
}
