/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.CacheEvent;
import dev.paddock.Codecs;
import dev.paddock.Loader;
import dev.paddock.Paddock;
import dev.paddock.testkit.InMemoryPaddock;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Another shutdown hook can use a cache after Paddock's hook has run. */
final class ShutdownTest {

  static final class Application {
    private Application() {}

    public static void main(String[] args) {
      InMemoryPaddock memory = InMemoryPaddock.create();
      CompletableFuture<Thread> hook = new CompletableFuture<>();
      CompletableFuture<String> loading = new CompletableFuture<>();
      Cache<String, String> cache =
          Paddock.newBuilder()
              .store(InMemoryPaddock.storeOn(memory.redis(), "app"))
              .commandTimeout(ofSeconds(60))
              .listener(event -> {
                if (event instanceof CacheEvent.LeaseEnded) {
                  hook.complete(Thread.currentThread());
                }
              })
              .build()
              .cache("c", Codecs.string())
              .build();
      var request =
          cache.getAsync(
              "k",
              Loader.async(key -> {
                loading.complete(key);
                return hook.thenApply(thread -> "in flight");
              }));
      loading.join();
      Runtime.getRuntime()
          .addShutdownHook(
              new Thread(() -> {
                String first = request.join();
                cache.invalidate("k");
                System.out.println(first + ", " + cache.get("k", key -> "new"));
              }));
      System.exit(0);
    }
  }

  @Test
  @Tag("ci")
  void jvmShutdown_inFlightAndNewRequestsStillComplete() throws Exception {
    Process child =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-cp",
                System.getProperty("java.class.path"),
                Application.class.getName())
            .redirectErrorStream(true)
            .start();
    try {
      assertThat(child.onExit()).succeedsWithin(ofSeconds(100));
      assertThat(child.inputReader().lines()).contains("in flight, new");
    } finally {
      child.destroyForcibly();
    }
  }
}
