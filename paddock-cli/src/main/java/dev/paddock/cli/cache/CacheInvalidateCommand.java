/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.cache;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.Codecs;
import dev.paddock.cli.common.Durations;
import dev.paddock.cli.common.ProgramVersion;
import dev.paddock.cli.common.Quoting;
import dev.paddock.cli.process.Json;
import dev.paddock.cli.tool.AddressOptions;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Terminal;
import dev.paddock.redis.internal.store.StoredForm.FillLease;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "invalidate",
    description = {
      "Invalidates a key as the application would: an in-flight load is not stored,"
          + " and near caches are notified.",
      "",
      "--tag and --all set an invalidation timestamp, like invalidateTag"
          + " and clear. Only caches built with tagLag check it, so the command prints"
          + " \"invalidated\" only if the stored values show that. --all --delete works"
          + " without tagLag: it samples the keyspace, scans it three times, invalidates each"
          + " value, and stops running loads from storing theirs. A near cache may"
          + " keep a value that Redis no longer had until its nearTimeToLive ends.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  ./paddock cache invalidate posts 42 --redis redis://localhost:6379",
      "  ./paddock cache invalidate posts 42 --stale          # it may still be served as stale",
      "  ./paddock cache invalidate posts --tag news          # a cache with tagLag",
      "  ./paddock cache invalidate posts --all --yes         # the same",
      "  ./paddock cache invalidate posts --all --delete      # any cache",
      "",
      "Exit code: 0 on success; 1 if you declined, nothing is stored, the values are Spring's, or the",
      "scan was incomplete; 3 if Redis is unreachable or timed out (the outcome is then unknown);",
      "64 for invalid arguments.",
      AddressOptions.COMMON_HELP
    },
    mixinStandardHelpOptions = true,
    versionProvider = ProgramVersion.class,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    sortOptions = false)
final class CacheInvalidateCommand implements Callable<Integer> {
  /** The default number of keys to scan on each master to find out the kind of cache. */
  private static final long DEFAULT_SCAN_KEYS = 200_000;

  @Parameters(index = "0", paramLabel = "CACHE", description = "the name of the cache")
  private String cache = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "KEY",
      description = "the key, as its KeyFormat writes it")
  private @Nullable String key;

  @Mixin private CacheOptionsMixin options = new CacheOptionsMixin();

  @Option(names = "--tag", paramLabel = "TAG", description = "invalidate all values with this tag")
  private @Nullable String tag;

  @Option(names = "--all", description = "invalidate the whole cache; asks for confirmation")
  private boolean all;

  @Option(
      names = "--delete",
      description =
          "with --all: scan for the values and invalidate each, for a cache without tagLag")
  private boolean delete;

  @Option(
      names = "--keys-with-colons",
      description =
          "with --delete: confirm that keys with colons belong to this cache and not to another")
  private boolean keysWithColons;

  @Option(
      names = "--scan-keys",
      paramLabel = "N",
      description =
          "approximate number of keys to scan per primary (default: all with --delete,"
              + " otherwise 200000)")
  private @Nullable Long scanKeys;

  @Option(
      names = "--yes",
      description = "skip the confirmation for --all, or for a key that Paddock did not write")
  private boolean assumeYes;

  @Option(names = "--stale", description = "make the value stale instead of removing it (expire)")
  private boolean makeStale;

  @Option(
      names = "--hold-off",
      paramLabel = "TIME",
      converter = Durations.class,
      description =
          "block loads for this long so that a lagging database can catch up, like holdOff (default: none)")
  private @Nullable Duration holdOff;

  @Option(
      names = "--tag-skew",
      paramLabel = "TIME",
      converter = Durations.class,
      description = "tagSkew of the cache, for --tag and --all (default: 100ms)")
  private @Nullable Duration tagSkew;

  @Option(
      names = "--longest-life",
      paramLabel = "TIME",
      defaultValue = "7d",
      converter = Durations.class,
      description =
          "for --tag and --all: the longest lifetime of any value, including stale time"
              + " (default: ${DEFAULT-VALUE})")
  private Duration longestLife = Duration.ofDays(7);

  @Option(names = "--json", description = "print JSON instead of text")
  private boolean json;

  enum Outcome {
    INVALIDATED,
    MADE_STALE,
    /** An invalidation timestamp was set, but it has no effect unless the cache uses tagLag. */
    BARRIER_RAISED,
    /** No value that Paddock wrote was found for the key or cache. */
    NOTHING_STORED,
    /** The values belong to Spring's RedisCacheManager, so nothing was changed. */
    SPRING_CACHE,
    /** The scan stopped at {@code --scan-keys} before it had seen every key. */
    PARTLY,
    DECLINED
  }

  /**
   * The JSON output.
   *
   * @param cache the cache name, including the prefix
   * @param deleted the number of values deleted, or null if no {@code --delete} was carried out
   * @param text the message that is printed without {@code --json}
   */
  record Report(
      String cache,
      @Nullable String key,
      @Nullable String tag,
      Outcome outcome,
      @Nullable Long deleted,
      String text) {}

  @Override
  public Integer call() throws InterruptedException {
    int selectors = (key == null ? 0 : 1) + (tag == null ? 0 : 1) + (all ? 1 : 0);
    if (selectors != 1) {
      throw options.usageError("specify exactly one of KEY, --tag TAG and --all");
    }
    if (key == null && (makeStale || holdOff != null)) {
      throw options.usageError("--stale and --hold-off require a KEY");
    }
    if (delete && !all) {
      throw options.usageError("--delete requires --all");
    }
    if (keysWithColons && !delete) {
      throw options.usageError("--keys-with-colons requires --all --delete");
    }
    if (scanKeys != null && scanKeys < 1) {
      throw options.usageError("--scan-keys: must be at least 1, is " + scanKeys);
    }
    return options.run(this::invalidate);
  }

  private int invalidate(CacheInspector inspector, Terminal terminal) throws InterruptedException {
    Cache<String, byte[]> target = buildCache(inspector);
    return key == null
        ? invalidateTagOrAll(inspector, target, terminal)
        : invalidateKey(inspector, target, key, terminal);
  }

  private Cache<String, byte[]> buildCache(CacheInspector inspector) {
    try {
      CacheBuilder<String, byte[]> builder =
          inspector
              .paddock()
              .<String, byte[]>cache(cache, Codecs.bytes())
              .keyPrefix(options.prefix())
              .timeToLive(longestLife);
      if (key == null) {
        builder.tagLag(Duration.ZERO);
        if (tagSkew != null) {
          builder.tagSkew(tagSkew);
        }
      } else if (holdOff != null) {
        builder.holdOff(holdOff);
      }
      return builder.build();
    } catch (IllegalArgumentException e) {
      throw options.usageError(String.valueOf(e.getMessage()));
    }
  }

  private int invalidateKey(
      CacheInspector inspector, Cache<String, byte[]> target, String cacheKey, Terminal terminal)
      throws InterruptedException {
    byte[] namespace = CacheInspector.namespace(options.prefix(), cache);
    ValueView before = inspector.inspect(namespace, CacheInspector.key(namespace, cacheKey));
    if (before.state() == ValueView.State.UNREADABLE
        && !confirm(
            terminal,
            before.key()
                + " holds no value that Paddock can read, and may belong to another"
                + " application or to Spring's cache (use "
                + CacheScanner.evictionEndpoint(cache)
                + " for that). Delete it?")) {
      return report(terminal, Outcome.DECLINED, null, "not invalidated");
    }
    boolean missing = before.state() == ValueView.State.MISSING;
    FillLease lease = before.lease();
    CacheScanner.Sample sample =
        missing && (lease == null || lease.owner() == null)
            ? inspector.scanner(options.prefix(), cache).sample(cacheKey, sampleSize(), terminal)
            : null;
    if (sample != null && sample.hasOnlySpringValues()) {
      return reportSpringCache(terminal, sample);
    }
    try {
      if (makeStale) {
        target.expire(cacheKey);
      } else {
        target.invalidate(cacheKey);
      }
    } catch (IllegalArgumentException e) {
      throw options.usageError("KEY: " + e.getMessage());
    }
    if (sample != null) {
      String hint =
          !sample.hasValues() && sample.complete() ? ", and " + sample.notFoundHint(cache) : "";
      warnOfSpringValues(terminal, sample);
      return report(
          terminal, Outcome.NOTHING_STORED, null, before.key() + ": nothing was stored" + hint);
    }
    String text =
        before.key()
            + (makeStale ? ": made stale" : ": invalidated")
            + "; it was "
            + (missing ? "being loaded" : before.summary());
    return report(terminal, makeStale ? Outcome.MADE_STALE : Outcome.INVALIDATED, null, text);
  }

  private long sampleSize() {
    return scanKeys == null ? DEFAULT_SCAN_KEYS : scanKeys;
  }

  private int reportSpringCache(Terminal terminal, CacheScanner.Sample sample) {
    return report(
        terminal, Outcome.SPRING_CACHE, null, "Nothing was changed: " + sample.springAdvice(cache));
  }

  private void warnOfSpringValues(Terminal terminal, CacheScanner.Sample sample) {
    if (sample.springKey() != null) {
      terminal.printError(sample.springAdvice(cache));
    }
  }

  private boolean confirm(Terminal terminal, String question) {
    if (assumeYes) {
      return true;
    }
    Boolean answer = terminal.confirm(question);
    if (answer == null) {
      throw options.usageError(question + " Nothing was done: without a terminal add --yes");
    }
    return answer;
  }

  private int invalidateTagOrAll(
      CacheInspector inspector, Cache<String, byte[]> target, Terminal terminal)
      throws InterruptedException {
    String name = options.prefix() + cache;
    CacheScanner keys = inspector.scanner(options.prefix(), cache);
    CacheScanner.Sample sample = keys.sample(null, sampleSize(), terminal);
    // Refuse only after a complete scan, because a partial scan could have missed Paddock's values.
    if (sample.hasOnlySpringValues() && sample.complete()) {
      return reportSpringCache(terminal, sample);
    }
    warnOfSpringValues(terminal, sample);
    if (delete) {
      return deleteAll(name, keys, sample, terminal);
    }
    if (all && !confirm(terminal, questionBeforeClear(name, sample))) {
      return report(terminal, Outcome.DECLINED, null, "not invalidated");
    }
    if (tag == null) {
      target.clear();
    } else {
      try {
        target.invalidateTag(tag);
      } catch (IllegalArgumentException e) {
        throw options.usageError("--tag: " + e.getMessage());
      }
    }
    String what = tag == null ? "all values" : "all values with the tag " + tag;
    if (sample.tagged()) {
      return report(terminal, Outcome.INVALIDATED, null, name + ": " + what + " invalidated");
    }
    String raised = name + ": an invalidation timestamp was set for " + what;
    return !sample.hasValues() && sample.complete()
        ? report(
            terminal, Outcome.NOTHING_STORED, null, raised + ", but " + sample.notFoundHint(cache))
        : report(terminal, Outcome.BARRIER_RAISED, null, raised + ". " + tagLagCaveat(sample));
  }

  private static String tagLagCaveat(CacheScanner.Sample sample) {
    String why =
        sample.failure() == null
            ? "and none of the scanned values shows that it was"
            : "which is unknown because its values could not be scanned (" + sample.failure() + ")";
    return "It applies only if the cache was built with tagLag, "
        + why
        + "; otherwise its values are still served: use --all --delete.";
  }

  private static String questionBeforeClear(String name, CacheScanner.Sample sample) {
    return sample.tagged()
        ? "Invalidate all values of " + name + "? Each will have to be reloaded."
        : "Set an invalidation timestamp for all values of " + name + "? " + tagLagCaveat(sample);
  }

  private int deleteAll(
      String name, CacheScanner keys, CacheScanner.Sample sample, Terminal terminal)
      throws InterruptedException {
    long limit = scanKeys == null ? Long.MAX_VALUE : scanKeys;
    CacheScanner.DeletionPreview survey = keys.previewDeletion(limit, terminal);
    if (!keysWithColons && !survey.withColons().isEmpty()) {
      throw options.usageError(
          "Nothing was deleted: "
              + survey.withColons().text()
              + " may belong to other caches. If so, name one of them, with --prefix "
              + Quoting.shellWord(name + ":")
              + " or its full prefix. If they all belong to this cache, add"
              + " --keys-with-colons");
    }
    if (!confirm(
        terminal,
        "Delete " + survey.all().text() + " of " + name + "? Each will have to be reloaded.")) {
      return report(terminal, Outcome.DECLINED, null, "not invalidated");
    }
    CacheScanner.DeletionResult deleted = keys.delete(limit, terminal);
    StringBuilder text = new StringBuilder(name);
    text.append(": ")
        .append(deleted.values())
        .append(deleted.values() == 1 ? " value deleted" : " values deleted");
    if (deleted.loads() > 0) {
      text.append("; the values being loaded for ")
          .append(deleted.loads())
          .append(deleted.loads() == 1 ? " more key" : " more keys")
          .append(" will not be stored");
    }
    if (deleted.foreignKeys() > 0) {
      text.append("; ")
          .append(deleted.foreignKeys())
          .append(deleted.foreignKeys() == 1 ? " key was" : " keys were")
          .append(" skipped: not written by Paddock");
    }
    if (!deleted.complete()) {
      text.append("; NOT ALL keys were scanned: raise --scan-keys");
    }
    boolean nothing = deleted.values() + deleted.loads() == 0;
    if (nothing && deleted.complete()) {
      text.append(": ").append(sample.notFoundHint(cache));
    }
    return report(
        terminal,
        !deleted.complete()
            ? Outcome.PARTLY
            : nothing ? Outcome.NOTHING_STORED : Outcome.INVALIDATED,
        deleted.values(),
        text.toString());
  }

  private int report(Terminal terminal, Outcome outcome, @Nullable Long deleted, String text) {
    terminal.println(
        json
            ? Json.write(new Report(options.prefix() + cache, key, tag, outcome, deleted, text))
            : text);
    return switch (outcome) {
      case INVALIDATED, MADE_STALE, BARRIER_RAISED -> ExitCodes.OK;
      case NOTHING_STORED, SPRING_CACHE, PARTLY, DECLINED -> ExitCodes.NEGATIVE_RESULT;
    };
  }
}
