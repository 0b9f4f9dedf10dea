/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import dev.paddock.spring.boot.internal.Logs;
import io.netty.util.internal.PlatformDependent;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Warns once if Lettuce has no more direct memory than a buildpack image allows by default. */
public final class DirectMemoryWarning {
  private static final long MB = 1024 * 1024;
  private static final long IMAGE_DEFAULT_MB = 10;
  private static final long ADVISED_MB = 64;

  /** If it is positive, this system property replaces the JVM's limit for Netty. */
  private static final String NETTY_LIMIT_PROPERTY = "io.netty.maxDirectMemory";

  private static final AtomicBoolean CHECKED = new AtomicBoolean();

  private DirectMemoryWarning() {}

  public static void checkOnce() {
    if (CHECKED.getAndSet(true)) {
      return;
    }
    long limit;
    try {
      limit = PlatformDependent.maxDirectMemory();
    } catch (LinkageError e) {
      // The class is internal to Netty. If a version lacks it, the application must still start.
      return;
    }
    String warning = warningFor(limit, Long.getLong(NETTY_LIMIT_PROPERTY, 0) > 0);
    if (warning != null) {
      Logs.of(DirectMemoryWarning.class).warn(warning);
    }
  }

  static @Nullable String warningFor(long limitBytes, boolean isNettysOwnLimit) {
    if (limitBytes / MB > IMAGE_DEFAULT_MB) {
      return null;
    }
    return "Lettuce may use only "
        + limitBytes / MB
        + " MB of direct memory. If that runs out, Redis commands fail, and Paddock makes"
        + " that more likely. "
        + (isNettysOwnLimit
            ? "Set -D" + NETTY_LIMIT_PROPERTY + "=" + ADVISED_MB * MB + "."
            : "Set -XX:MaxDirectMemorySize="
                + ADVISED_MB
                + "M, in JAVA_TOOL_OPTIONS for a buildpack image.");
  }
}
