/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.kotlin

import dev.paddock.spring.boot.Leased
import dev.paddock.testkit.RedisServerProcess
import java.io.File
import java.util.concurrent.TimeUnit
import kotlinx.coroutines.runBlocking
import org.junit.jupiter.api.Assertions.assertTrue
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.io.TempDir
import org.springframework.boot.SpringApplication
import org.springframework.boot.autoconfigure.EnableAutoConfiguration
import org.springframework.cache.annotation.Cacheable
import org.springframework.cache.annotation.EnableCaching

/** Without kotlinx-coroutines-reactor, Spring's proxies do not turn a suspend function into a `Mono`. */
@Tag("full")
class WithoutCoroutinesReactorIT {
    @EnableAutoConfiguration
    @EnableCaching
    open class Reports {
        @Leased("report", whenHeld = Leased.WhenHeld.SKIP)
        open suspend fun write(): String? = "written"

        @Cacheable("reports")
        open suspend fun read(id: Int): String = "report $id"
    }

    object Main {
        @JvmStatic
        fun main(args: Array<String>) = SpringApplication.run(Reports::class.java, *args).use { context ->
            val reports = context.getBean(Reports::class.java)
            runBlocking {
                println("write: " + runCatching { reports.write() })
                println("read: " + runCatching { reports.read(1) })
            }
        }
    }

    @Test
    fun application_startsWithAnError_andOnlyTheLeasedCallFails(@TempDir folder: File) {
        val log = folder.resolve("log")
        val classPath = System.getProperty("java.class.path").split(File.pathSeparator)
            .filterNot { "kotlinx-coroutines-reactor" in it }
        RedisServerProcess.start().use { server ->
            val process = ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath.joinToString(File.pathSeparator),
                Main::class.java.name,
                "--spring.data.redis.url=${server.uri()}",
                "--spring.cache.type=redis",
            ).redirectErrorStream(true).redirectOutput(log).start()
            try {
                assertTrue(process.waitFor(3, TimeUnit.MINUTES))
            } finally {
                process.destroyForcibly()
            }
        }
        val output = log.readText()
        val reason = "Reports.write.*kotlinx-coroutines-reactor"
        assertTrue(Regex("ERROR.*$reason") in output.substringBefore("Started "), output)
        assertTrue(Regex("write: Failure.*$reason") in output, output)
        assertTrue("read: Success(report 1)" in output, output)
    }
}
