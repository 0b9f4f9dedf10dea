/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.testkit.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.testkit.RedisServerProcess;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Shifts the wall clocks of running Redis servers, for testing clock skew and clock jumps. It
 * preloads a small library, so it needs Linux, gcc and a dynamically linked server. Servers are
 * identified by their {@code --port} argument; a Sentinel has none and keeps the real time.
 *
 * <p>This class is thread-safe.
 *
 * @since 0.1.0
 */
public final class ServerClocks {
  /** A C library that shifts the wall clock by a 64-bit millisecond offset, read from a file. */
  private static final String CLOCK_LIBRARY_SOURCE =
      """
      #define _GNU_SOURCE
      #include <fcntl.h>
      #include <stdint.h>
      #include <stdlib.h>
      #include <sys/mman.h>
      #include <sys/syscall.h>
      #include <sys/time.h>
      #include <time.h>
      #include <unistd.h>
      static volatile int64_t *off;
      __attribute__((constructor)) static void init(void) {
        const char *f = getenv("SKEW_FILE");
        if (!f) return;
        int fd = open(f, O_RDONLY);
        if (fd < 0) return;
        void *p = mmap(0, 8, PROT_READ, MAP_SHARED, fd, 0);
        if (p != MAP_FAILED) off = p;
        close(fd);
      }
      int clock_gettime(clockid_t c, struct timespec *t) {
        long r = syscall(SYS_clock_gettime, c, t);
        if (!r && off && (c == CLOCK_REALTIME || c == CLOCK_REALTIME_COARSE)) {
          int64_t n = t->tv_sec * 1000000000LL + t->tv_nsec + *off * 1000000LL;
          t->tv_sec = n / 1000000000LL;
          t->tv_nsec = n % 1000000000LL;
        }
        return r;
      }
      int gettimeofday(struct timeval *tv, void *z) {
        struct timespec t;
        if (clock_gettime(CLOCK_REALTIME, &t)) return -1;
        if (tv) {
          tv->tv_sec = t.tv_sec;
          tv->tv_usec = t.tv_nsec / 1000;
        }
        return 0;
      }
      time_t time(time_t *o) {
        struct timespec t;
        clock_gettime(CLOCK_REALTIME, &t);
        if (o) *o = t.tv_sec;
        return t.tv_sec;
      }
      """;

  /** A script that preloads the clock library. A server's clock offset survives a restart. */
  private static final String WRAPPER_SCRIPT =
      """
      #!/bin/sh
      port=
      before=
      for word in "$@"; do
        [ "$before" = --port ] && port=$word
        before=$word
      done
      if [ -n "$port" ]; then
        SKEW_FILE='FOLDER'/$port
        [ -f "$SKEW_FILE" ] || printf '\\0\\0\\0\\0\\0\\0\\0\\0' >"$SKEW_FILE"
        LD_PRELOAD='FOLDER'/skew.so
        export SKEW_FILE LD_PRELOAD
      fi
      exec "$@"
      """;

  private static final long COMPILE_TIMEOUT_SECONDS = 60;

  private final Path folder;
  private final Path wrapper;

  private ServerClocks(Path folder, Path wrapper) {
    this.folder = folder;
    this.wrapper = wrapper;
  }

  /**
   * Compiles the C library that shifts the clocks. All clocks start without an offset.
   *
   * @param folder an empty directory for the library and its state; the path must not contain an
   *     apostrophe
   * @throws IllegalStateException if this is not Linux, or gcc is missing or fails
   */
  public static ServerClocks in(Path folder) {
    if (!System.getProperty("os.name").equals("Linux")) {
      throw new IllegalStateException("shifting a server's clock requires Linux");
    }
    try {
      Path source = Files.writeString(folder.resolve("skew.c"), CLOCK_LIBRARY_SOURCE, UTF_8);
      Process gcc =
          new ProcessBuilder(
                  "gcc",
                  "-O2",
                  "-shared",
                  "-fPIC",
                  "-o",
                  folder.resolve("skew.so").toString(),
                  source.toString())
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      if (!gcc.waitFor(COMPILE_TIMEOUT_SECONDS, TimeUnit.SECONDS) || gcc.exitValue() != 0) {
        gcc.destroyForcibly();
        throw new IllegalStateException(
            "gcc can't compile the library that moves a server's clock");
      }
      Path wrapper =
          writeScript(
              folder.resolve("wrapper"), WRAPPER_SCRIPT.replace("FOLDER", folder.toString()));
      return new ServerClocks(folder, wrapper);
    } catch (IOException e) {
      throw new IllegalStateException(
          "no gcc on this machine to compile the library that moves a server's clock", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while gcc was running", e);
    }
  }

  private static Path writeScript(Path file, String text) throws IOException {
    Files.writeString(file, text, UTF_8);
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  /**
   * Returns the wrapper to put before the server binary in the command for {@link
   * RedisServerProcess#start(List, String...)}.
   */
  public List<String> command() {
    return List.of(wrapper.toString());
  }

  /**
   * Creates a script that starts the given server with an adjustable clock.
   *
   * @param server the path of a redis-server
   * @return the path of the script, which takes the server's arguments
   */
  public Path program(Path server) {
    try {
      return writeScript(
          folder.resolve("server"), "#!/bin/sh\nexec '" + wrapper + "' '" + server + "' \"$@\"\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Sets the offset of a server's clock, with immediate effect.
   *
   * @param ahead how far the clock is ahead of the real time; negative if it is behind
   */
  public void set(int port, Duration ahead) {
    // Write in place, because truncating the file would crash the server that has it mapped.
    try (RandomAccessFile bytes =
        new RandomAccessFile(folder.resolve(Integer.toString(port)).toFile(), "rw")) {
      bytes.write(
          ByteBuffer.allocate(Long.BYTES)
              .order(ByteOrder.LITTLE_ENDIAN)
              .putLong(ahead.toMillis())
              .array());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
