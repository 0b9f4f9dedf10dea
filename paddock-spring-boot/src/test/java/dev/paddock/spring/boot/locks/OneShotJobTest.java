/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.ExtensionOutcome;
import dev.paddock.Lease;
import dev.paddock.spring.boot.CurrentLease;
import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.LeasedApplication;
import dev.paddock.testkit.internal.ChildJvm;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** A shutdown waits for running {@code @Leased} calls, except for the one that has begun it. */
@ExtendWith(OutputCaptureExtension.class)
final class OneShotJobTest {
  private static final String GAVE_UP_WAITING = "@Leased methods are still running";

  static class Jobs {
    @Leased(value = "import", waitTime = "10s")
    public void run(Runnable work) {
      work.run();
    }
  }

  static final class ExitingApplication {
    public static void main(String[] args) {
      LeasedApplication application = new LeasedApplication(Jobs.class);
      application.registerShutdownHook();
      application.getBean(Jobs.class).run(() -> System.exit(7));
    }
  }

  @Test
  void jobClosesItsContext_shutdownDoesNotWaitForIt(CapturedOutput output) {
    LeasedApplication application = new LeasedApplication(Jobs.class);

    application.getBean(Jobs.class).run(application::close);

    assertThat(application.isActive()).isFalse();
    assertThat(output).doesNotContain(GAVE_UP_WAITING);
  }

  @Test
  void transactionThatKeepsALockClosesTheContext_shutdownDoesNotWaitForIt(CapturedOutput output) {
    LeasedApplication application = new LeasedApplication(Jobs.class);

    Instance.TRANSACTION.executeWithoutResult(status -> {
      application.getBean(Jobs.class).run(() -> {});
      application.close();
    });

    assertThat(output).doesNotContain(GAVE_UP_WAITING);
  }

  @Test
  void transactionThatKeepsALock_isAwaitedByAnotherThreadsShutdown() throws Exception {
    LeasedApplication application = new LeasedApplication(Jobs.class);
    Thread closer = new Thread(application::close);
    AtomicReference<Lease> lease = new AtomicReference<>();

    Instance.TRANSACTION.executeWithoutResult(status -> {
      application.getBean(Jobs.class).run(() -> lease.set(CurrentLease.get().orElseThrow()));
      LeasedApplication.startAndAwaitWaitForCalls(closer);
      assertThat(lease.get().extend()).isEqualTo(ExtensionOutcome.EXTENDED);
    });

    closer.join();
  }

  @Test
  @Tag("ci")
  void jobCallsSystemExit_shutdownHookDoesNotWaitForIt(@TempDir Path folder) throws Exception {
    Path log = folder.resolve("log");
    Process child =
        ChildJvm.builder(List.of("-XX:TieredStopAtLevel=1"), ExitingApplication.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(child.waitFor(2, TimeUnit.MINUTES)).as("the JVM has ended").isTrue();
      assertThat(log).content().doesNotContain(GAVE_UP_WAITING);
      assertThat(child.exitValue()).isEqualTo(7);
    } finally {
      child.destroyForcibly();
    }
  }
}
