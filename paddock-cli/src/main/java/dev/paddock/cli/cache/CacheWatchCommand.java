/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.cache;

import dev.paddock.PaddockException;
import dev.paddock.cli.ProgramVersion;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Screen;
import dev.paddock.cli.tool.Spans;
import dev.paddock.spi.ChangeListener;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreKey;
import dev.paddock.spi.StoredEntry;
import io.lettuce.core.RedisException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code paddock cache watch} command. */
@Command(
    name = "watch",
    description = {
      "Prints a line for each load, fill, put and invalidation of a key. Without a"
          + " key, prints the puts and invalidations of the whole cache.",
      "",
      "Uses pub/sub and polling, so it can miss a load that starts and ends between two polls.",
      "Without a key, it detects the outages of only one master of a cluster.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  ./paddock cache watch posts 42 --redis redis://localhost:6379",
      "  ./paddock cache watch posts --for 10m --json",
      "",
      "Exit code: 0 when --for elapses, 130 after Ctrl-C, 3 if Redis is unreachable at the start,",
      "64 for invalid arguments.",
      AddressOptions.COMMON_HELP
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    sortOptions = false)
final class CacheWatchCommand implements Callable<Integer> {
  private static final Duration EVERY_MIN = Duration.ofMillis(10);
  private static final int MESSAGES_MAX = 10_000;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT).withZone(ZoneId.systemDefault());

  @Parameters(index = "0", paramLabel = "CACHE", description = "the name of the cache")
  private String cache = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "KEY",
      description = "the key, as its KeyFormat writes it")
  private @Nullable String key;

  @Mixin private CacheOptionsMixin options = new CacheOptionsMixin();

  @Option(
      names = "--every",
      paramLabel = "TIME",
      defaultValue = "200ms",
      converter = Spans.class,
      description = "polling interval, at least 10ms (default: ${DEFAULT-VALUE})")
  private Duration every = Duration.ofMillis(200);

  @Option(
      names = "--for",
      paramLabel = "TIME",
      converter = Spans.class,
      description = "how long to watch (default: until Ctrl-C)")
  private @Nullable Duration length;

  @Option(names = "--json", description = "print a JSON object on each line")
  private boolean json;

  /** One event of the JSON output. */
  record Line(String at, String what, String key, String text) {}

  @Override
  public Integer call() throws InterruptedException {
    if (every.compareTo(EVERY_MIN) < 0) {
      throw options.refused("--every: must be at least 10ms");
    }
    return options.run(this::watch);
  }

  private int watch(Values values, Screen screen) throws InterruptedException {
    KeySpace.Found found =
        values.keys(options.prefix(), cache).look(key, KeySpace.QUICK_SCAN_KEYS, screen);
    if (found.springKey() != null) {
      screen.complain(found.springAdvice(cache));
    }
    byte[] space = Values.space(options.prefix(), cache);
    StoreKey watched = key == null ? null : Values.key(space, key);
    BlockingQueue<Line> told = new LinkedBlockingQueue<>(MESSAGES_MAX);
    HintSubscription changes = values.store().watch(space, new Changes(told, watched));
    HintSubscription hints =
        watched == null
            ? null
            : values
                .store()
                .subscribe(watched, entry -> offer(told, "hint", watched.toString(), ""));
    long end = length == null ? 0 : System.nanoTime() + length.toNanos();
    try {
      ValueView last = watched == null ? null : values.view(space, watched);
      if (last != null) {
        print(screen, "now", last.key(), last.summary() + "; " + last.leaseSummary());
      } else {
        print(screen, "now", options.prefix() + cache, "waiting for messages");
      }
      boolean gone = false;
      while (length == null || end - System.nanoTime() > 0) {
        long nanos = every.toNanos();
        if (length != null) {
          nanos = Math.min(nanos, Math.max(1, end - System.nanoTime()));
        }
        Line message = told.poll(nanos, TimeUnit.NANOSECONDS);
        if (message != null && !message.what().equals("hint")) {
          print(screen, message.what(), message.key(), message.text());
        }
        if (watched == null && message != null) {
          continue;
        }
        try {
          ValueView next = watched == null ? null : values.view(space, watched);
          if (next == null) {
            // An unreachable server also sends no notifications, so check that it responds.
            values.probe(space);
          }
          if (gone) {
            print(screen, "back", options.prefix() + cache, "Redis answers again");
          }
          gone = false;
          if (last != null && next != null) {
            compare(screen, last, next);
          }
          last = next;
        } catch (PaddockException | RedisException e) {
          if (!gone) {
            print(screen, "outage", options.prefix() + cache, String.valueOf(e.getMessage()));
          }
          gone = true;
        }
      }
      return ExitCodes.OK;
    } finally {
      changes.close();
      if (hints != null) {
        hints.close();
      }
    }
  }

  private static void offer(BlockingQueue<Line> told, String what, String key, String text) {
    // Drop events when the queue is full: nobody could read that many anyway.
    boolean unused = told.offer(new Line(Instant.now().toString(), what, key, text));
  }

  /** Queues the cache's pub/sub notifications for printing. */
  private record Changes(BlockingQueue<Line> told, @Nullable StoreKey watched)
      implements ChangeListener {
    @Override
    public void changed(StoreKey changed) {
      if (watched == null || watched.equals(changed)) {
        offer(told, "changed", changed.toString(), "put, invalidated or made stale");
      }
    }

    @Override
    public void raised(String label, long barrierMillis) {
      offer(
          told,
          "barrier",
          label.startsWith("t") ? "tag " + label.substring(1) : "all values",
          "values whose load began up to " + Instant.ofEpochMilli(barrierMillis) + " are outdated");
    }

    @Override
    public void missed() {
      offer(told, "connected", "", "subscribed; earlier notifications may have been missed");
    }
  }

  private void compare(Screen screen, ValueView before, ValueView now) {
    if (!before.leaseIdentity().equals(now.leaseIdentity())) {
      print(screen, "lease", now.key(), now.leaseSummary());
    }
    if (!before.identity().equals(now.identity())) {
      StoredEntry entry = now.entry();
      String what =
          entry == null
              ? "gone"
              : entry.epoch() != StoredEntry.NO_EPOCH
                  ? "filled"
                  : now.state() == ValueView.State.FRESH ? "put" : "stale";
      print(
          screen,
          what,
          now.key(),
          now.summary()
              + (entry != null && what.equals("filled")
                  ? "; the load took " + Spans.text(Duration.ofMillis(entry.loadMillis()))
                  : ""));
    } else if (before.state() != now.state()) {
      print(screen, "expired", now.key(), now.summary());
    }
  }

  private void print(Screen screen, String what, String about, String text) {
    Instant at = Instant.now();
    screen.println(
        json
            ? Json.write(new Line(at.toString(), what, about, text))
            : String.format(Locale.ROOT, "%s  %-9s  %s: %s", TIME.format(at), what, about, text));
  }
}
