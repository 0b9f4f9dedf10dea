/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.kotlin

import dev.paddock.internal.job.JobRecord
import dev.paddock.spring.boot.CurrentLease
import dev.paddock.spring.boot.Leased
import dev.paddock.testkit.RedisServerProcess
import kotlinx.coroutines.yield
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Assertions.assertTrue
import org.junit.jupiter.api.Test
import org.springframework.boot.SpringApplication
import org.springframework.boot.autoconfigure.EnableAutoConfiguration
import org.springframework.scheduling.annotation.EnableScheduling
import org.springframework.scheduling.annotation.Scheduled
import java.time.Instant
import java.util.Optional
import java.util.concurrent.LinkedBlockingQueue
import java.util.concurrent.TimeUnit

class CronSuspendIT {
    @EnableAutoConfiguration
    @EnableScheduling
    open class Jobs {
        open val scheduledTimes = LinkedBlockingQueue<Optional<Instant>>()

        @Scheduled(cron = "* * * * * *", zone = "UTC")
        @Leased("report")
        open suspend fun report() {
            val scheduledTime = CurrentLease.scheduledTime()
            yield()
            scheduledTimes.add(scheduledTime)
        }
    }

    @Test
    fun suspendJob_knowsItsTick_andIsWatched() = RedisServerProcess.start().use { server ->
        val settings = arrayOf("--spring.data.redis.url=${server.uri()}", "--paddock.command-timeout=30s")
        SpringApplication.run(Jobs::class.java, *settings).use { context ->
            val times = context.getBean(Jobs::class.java).scheduledTimes

            val (first, second) = List(2) { times.poll(60, TimeUnit.SECONDS)!!.orElseThrow() }

            assertTrue(second.isAfter(first))
            val text = server.console().text("GET", "pdk:lease:{cron-job}:report@cronSuspendIT.Jobs.report")
            assertEquals("* * * * * * Z", JobRecord.parse(text).orElseThrow().schedule())
        }
    }
}
