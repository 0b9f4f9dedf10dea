/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.cache;

import dev.paddock.PaddockException;
import dev.paddock.cli.common.Durations;
import dev.paddock.cli.common.ProgramVersion;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Terminal;
import dev.paddock.internal.cache.protocol.ChangeListener;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.HintSubscription;
import dev.paddock.spi.StoreKey;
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
  private static final Duration MIN_POLL_INTERVAL = Duration.ofMillis(10);
  private static final int MAX_QUEUED_EVENTS = 10_000;
  private static final DateTimeFormatter TIME_FORMAT =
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
      converter = Durations.class,
      description = "polling interval, at least 10ms (default: ${DEFAULT-VALUE})")
  private Duration pollInterval = Duration.ofMillis(200);

  @Option(
      names = "--for",
      paramLabel = "TIME",
      converter = Durations.class,
      description = "how long to watch (default: until Ctrl-C)")
  private @Nullable Duration duration;

  @Option(names = "--json", description = "print a JSON object on each line")
  private boolean json;

  /** One event of the JSON output. */
  record Event(String at, String what, String key, String text) {}

  @Override
  public Integer call() throws InterruptedException {
    if (pollInterval.compareTo(MIN_POLL_INTERVAL) < 0) {
      throw options.usageError("--every: must be at least 10ms");
    }
    return options.run(this::watch);
  }

  private int watch(CacheInspector inspector, Terminal terminal) throws InterruptedException {
    CacheScanner.Sample sample =
        inspector
            .scanner(options.prefix(), cache)
            .sample(key, CacheScanner.QUICK_SCAN_KEYS, terminal);
    if (sample.springKey() != null) {
      terminal.printError(sample.springAdvice(cache));
    }
    byte[] namespace = CacheInspector.namespace(options.prefix(), cache);
    StoreKey watched = key == null ? null : CacheInspector.key(namespace, key);
    BlockingQueue<Event> events = new LinkedBlockingQueue<>(MAX_QUEUED_EVENTS);
    HintSubscription changes =
        inspector.store().watch(namespace, new QueueingListener(events, watched));
    HintSubscription hints =
        watched == null
            ? null
            : inspector
                .store()
                .subscribe(watched, epoch -> offer(events, "hint", watched.toString(), ""));
    long end = duration == null ? 0 : System.nanoTime() + duration.toNanos();
    try {
      ValueView last = watched == null ? null : inspector.inspect(namespace, watched);
      if (last != null) {
        print(terminal, "now", last.key(), last.summary() + "; " + last.leaseSummary());
      } else {
        print(terminal, "now", options.prefix() + cache, "waiting for messages");
      }
      boolean unreachable = false;
      while (duration == null || end - System.nanoTime() > 0) {
        long nanos = pollInterval.toNanos();
        if (duration != null) {
          nanos = Math.min(nanos, Math.max(1, end - System.nanoTime()));
        }
        Event message = events.poll(nanos, TimeUnit.NANOSECONDS);
        if (message != null && !message.what().equals("hint")) {
          print(terminal, message.what(), message.key(), message.text());
        }
        if (watched == null && message != null) {
          continue;
        }
        try {
          ValueView next = watched == null ? null : inspector.inspect(namespace, watched);
          if (next == null) {
            // Check that Redis responds, because an outage would otherwise look like an idle cache.
            inspector.checkReachable(namespace);
          }
          if (unreachable) {
            print(terminal, "back", options.prefix() + cache, "Redis answers again");
          }
          unreachable = false;
          if (last != null && next != null) {
            printChanges(terminal, last, next);
          }
          last = next;
        } catch (PaddockException | RedisException e) {
          if (!unreachable) {
            print(terminal, "outage", options.prefix() + cache, String.valueOf(e.getMessage()));
          }
          unreachable = true;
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

  private static void offer(BlockingQueue<Event> events, String what, String key, String text) {
    // Drop events when the queue is full: nobody could read that many anyway.
    var _ = events.offer(new Event(Instant.now().toString(), what, key, text));
  }

  private record QueueingListener(BlockingQueue<Event> events, @Nullable StoreKey watchedKey)
      implements ChangeListener {
    @Override
    public void changed(StoreKey changed) {
      if (watchedKey == null || watchedKey.equals(changed)) {
        offer(events, "changed", changed.toString(), "put, invalidated or made stale");
      }
    }

    @Override
    public void raised(String label, long barrierMillis) {
      offer(
          events,
          "barrier",
          label.startsWith("t") ? "tag " + label.substring(1) : "all values",
          "values whose load began up to " + Instant.ofEpochMilli(barrierMillis) + " are outdated");
    }

    @Override
    public void missed() {
      offer(events, "connected", "", "subscribed; earlier notifications may have been missed");
    }
  }

  private void printChanges(Terminal terminal, ValueView before, ValueView now) {
    if (!before.leaseFingerprint().equals(now.leaseFingerprint())) {
      print(terminal, "lease", now.key(), now.leaseSummary());
    }
    if (!before.valueFingerprint().equals(now.valueFingerprint())) {
      StoredEntry entry = now.entry();
      String what =
          entry == null
              ? "gone"
              : entry.epoch() != StoredEntry.NO_EPOCH
                  ? "filled"
                  : now.state() == ValueView.State.FRESH ? "put" : "stale";
      print(
          terminal,
          what,
          now.key(),
          now.summary()
              + (entry != null && what.equals("filled")
                  ? "; the load took " + Durations.format(Duration.ofMillis(entry.loadMillis()))
                  : ""));
    } else if (before.state() != now.state()) {
      print(terminal, "expired", now.key(), now.summary());
    }
  }

  private void print(Terminal terminal, String what, String about, String text) {
    Instant at = Instant.now();
    terminal.println(
        json
            ? Json.write(new Event(at.toString(), what, about, text))
            : String.format(
                Locale.ROOT, "%s  %-9s  %s: %s", TIME_FORMAT.format(at), what, about, text));
  }
}
