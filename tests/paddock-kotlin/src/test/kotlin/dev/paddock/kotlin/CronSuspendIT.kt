/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.kotlin

import dev.paddock.internal.lock.job.JobRecord
import dev.paddock.spring.boot.Leased
import dev.paddock.testkit.RedisServerProcess
import kotlinx.coroutines.yield
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Assertions.assertNotNull
import org.junit.jupiter.api.Assertions.assertTrue
import org.junit.jupiter.api.Test
import org.springframework.boot.SpringApplication
import org.springframework.boot.autoconfigure.EnableAutoConfiguration
import org.springframework.scheduling.annotation.EnableScheduling
import org.springframework.scheduling.annotation.Scheduled
import java.util.concurrent.Semaphore
import java.util.concurrent.TimeUnit

class CronSuspendIT {
    @EnableAutoConfiguration
    @EnableScheduling
    open class Jobs {
        open val runs = Semaphore(0)

        @Scheduled(cron = "* * * * * *", zone = "UTC")
        @Leased("report")
        open suspend fun report() {
            yield()
            runs.release()
        }
    }

    @Test
    fun suspendJob_claimsItsTick_andIsWatched() = RedisServerProcess.start().use { server ->
        val settings = arrayOf("--spring.data.redis.url=${server.uri()}", "--paddock.command-timeout=30s")
        SpringApplication.run(Jobs::class.java, *settings).use { context ->
            val runs = context.getBean(Jobs::class.java).runs
            var record: JobRecord? = null

            // A run's record is written in the background, so look again after each of a few runs.
            for (attempt in 1..30) {
                assertTrue(runs.tryAcquire(60, TimeUnit.SECONDS), "run $attempt")
                val text = server.console().text("GET", "pdk:lease:{cron-job}:report@cronSuspendIT.Jobs.report")
                record = JobRecord.parse(text).orElse(null)
                if (record?.tick() != null) break
            }

            assertNotNull(record?.tick())
            assertEquals("* * * * * * Z", record?.schedule())
        }
    }
}
