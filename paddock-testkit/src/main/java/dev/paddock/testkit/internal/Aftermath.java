/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.slf4j.LoggerFactory;

/**
 * Checks what a fault or a close leaves behind: threads, descriptors, and errors that a library has
 * logged. It compares with the moment of its creation. Descriptors are counted only on Linux.
 */
public final class Aftermath implements AutoCloseable {
  /** The JVM and some libraries start these threads on first use, and keep them for all users. */
  private static final Pattern JVM_WIDE_THREAD =
      Pattern.compile(
          "(ForkJoinPool|CompletableFutureDelay|VirtualThread|(Read|Write)-|MasterPoller|Cleaner"
              + "|parallel-|boundedElastic-|FailsafeDelay|junit-).*");

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final Predicate<Thread> watched;
  private final Supplier<Stream<String>> descriptors;
  private final List<String> before;
  private final List<String> errors = new CopyOnWriteArrayList<>();
  private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final ErrorAppender appender = new ErrorAppender();

  private Aftermath(Predicate<Thread> watched, Supplier<Stream<String>> descriptors) {
    this.watched = watched;
    this.descriptors = descriptors;
    this.before = resources();
    appender.start();
    root.addAppender(appender);
  }

  /** Watches the whole JVM. */
  public static Aftermath ofJvm() {
    startPollers();
    return new Aftermath(thread -> true, Aftermath::openDescriptors);
  }

  /** The JVM opens descriptors for good when a virtual thread first waits for a socket. */
  private static void startPollers() {
    try (var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Thread waiter = Thread.startVirtualThread(new FutureTask<>(socket::accept));
      while (waiter.isAlive() && waiter.getState() != Thread.State.WAITING) {
        LockSupport.parkNanos(1_000_000);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Watches only the current thread's group and the given sockets, for concurrent incidents. */
  public static Aftermath ofThreadGroup(Supplier<Stream<String>> sockets) {
    ThreadGroup group = Thread.currentThread().getThreadGroup();
    return new Aftermath(thread -> group.parentOf(thread.getThreadGroup()), sockets);
  }

  /** Waits until at most this many new threads and descriptors remain, and checks the log. */
  public void check(int allowance) throws InterruptedException {
    long start = System.nanoTime();
    List<String> added = added();
    while (added.size() > allowance && System.nanoTime() - start < TIMEOUT_NANOS) {
      TimeUnit.MILLISECONDS.sleep(200);
      added = added();
    }
    assertThat(added).as("new threads and descriptors").hasSizeLessThanOrEqualTo(allowance);
    assertThat(errors).as("errors that libraries logged").isEmpty();
  }

  private List<String> added() {
    List<String> added = resources();
    before.forEach(added::remove);
    return added;
  }

  /** Lists the resources without their numbers, so that a replacement equals what it replaced. */
  private List<String> resources() {
    List<String> names = new ArrayList<>(descriptors.get().toList());
    Thread.getAllStackTraces()
        .forEach((thread, stack) -> {
          if (watched.test(thread)
              && !JVM_WIDE_THREAD.matcher(thread.getName()).matches()
              && !isIdleUntilItExpires(stack)) {
            names.add(thread.getName());
          }
        });
    names.replaceAll(name -> name.replaceAll("\\d+", "N"));
    return names;
  }

  /** A pool's worker polls its queue if it will end when idle, and otherwise calls take. */
  private static boolean isIdleUntilItExpires(StackTraceElement[] stack) {
    List<String> methods = Stream.of(stack).map(StackTraceElement::getMethodName).toList();
    int getTask = methods.indexOf("getTask");
    return getTask > 0 && methods.get(getTask - 1).equals("poll");
  }

  /** Leaves out jars and random devices, which the JVM opens on first use. */
  private static Stream<String> openDescriptors() {
    return Stream.ofNullable(new File("/proc/self/fd").listFiles())
        .flatMap(Stream::of)
        .flatMap(Aftermath::target)
        .filter(target -> !target.endsWith(".jar") && !target.endsWith("random"));
  }

  private static Stream<String> target(File descriptor) {
    try {
      return Stream.of(Files.readSymbolicLink(descriptor.toPath()).toString());
    } catch (IOException closedMeanwhile) {
      return Stream.empty();
    }
  }

  @Override
  public void close() {
    root.detachAppender(appender);
  }

  private final class ErrorAppender extends AppenderBase<ILoggingEvent> {
    @Override
    protected void append(ILoggingEvent event) {
      if (event.getLevel().isGreaterOrEqual(Level.ERROR)
          && !event.getLoggerName().startsWith("dev.paddock.")
          && watched.test(Thread.currentThread())) {
        String thrown = ThrowableProxyUtil.asString(event.getThrowableProxy());
        errors.add(event.getLoggerName() + ": " + event.getFormattedMessage() + "\n" + thrown);
      }
    }
  }

  /** Checks the JVM after a test class has closed everything that it opened. */
  public static final class OfClass implements BeforeAllCallback, AfterAllCallback {
    /** The JDK keeps a socket or two once it has closed its first one. */
    private static final int ALLOWANCE = 2;

    /** Called by JUnit. */
    public OfClass() {}

    @Override
    public void beforeAll(ExtensionContext context) {
      context.getStore(ExtensionContext.Namespace.GLOBAL).put(this, ofJvm());
    }

    @Override
    public void afterAll(ExtensionContext context) throws InterruptedException {
      if (context.getStore(ExtensionContext.Namespace.GLOBAL).get(this)
          instanceof Aftermath aftermath) {
        aftermath.check(ALLOWANCE);
      }
    }
  }
}
