/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.cache;

import dev.paddock.cli.common.Durations;
import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Terminal;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.redis.internal.store.StoredForm.FillLease;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a cached value, its fill lease and its tags.
 *
 * @param adopted whether the key is Spring's, so that its value has no header
 * @param bytes the stored size, including the header
 * @param ttlMillis the remaining TTL, or a negative number if the key is missing or has no TTL
 * @param justInvalidated whether the lease's key holds the mark of a recent invalidation
 * @param leaseIsForeign whether the lease's key holds something that Paddock did not write
 * @param invalidationTimes the invalidation timestamp of each tag in server milliseconds; the empty
 *     tag stands for the whole cache
 * @param markerVersions the current versions of the keys that record invalidations: first the whole
 *     cache's, then each tag's
 * @param nowMillis the server's time
 */
record ValueView(
    String key,
    boolean adopted,
    ReadReply reply,
    long bytes,
    long ttlMillis,
    @Nullable FillLease lease,
    boolean justInvalidated,
    boolean leaseIsForeign,
    Map<String, Long> invalidationTimes,
    List<Long> markerVersions,
    long nowMillis) {

  /** The JSON output. */
  record Report(
      String key,
      State state,
      String summary,
      @Nullable String unreadable,
      long bytes,
      @Nullable Long payloadBytes,
      @Nullable Boolean compressed,
      @Nullable Integer schemaVersion,
      @Nullable String loadStart,
      @Nullable Long loadMillis,
      @Nullable String freshUntil,
      @Nullable String epoch,
      @Nullable Long seq,
      long keptMillis,
      List<String> tags,
      List<String> outdatedBy,
      boolean cleared,
      @Nullable String loader,
      @Nullable Long loadingMillis,
      String lease) {}

  enum State {
    FRESH,
    STALE,
    MISSING,
    UNREADABLE
  }

  @Nullable StoredEntry entry() {
    return reply instanceof ReadReply.Found found ? found.entry() : null;
  }

  State state() {
    StoredEntry entry = entry();
    if (entry != null) {
      return nowMillis < entry.softExpiryMillis() ? State.FRESH : State.STALE;
    }
    if (reply instanceof ReadReply.Unreadable) {
      return adopted ? State.FRESH : State.UNREADABLE;
    }
    return State.MISSING;
  }

  /** Returns whether Redis has no trace of the key. */
  boolean isUnknown() {
    return state() == State.MISSING && lease == null && !justInvalidated;
  }

  private @Nullable String unreadableReason() {
    return !adopted && reply instanceof ReadReply.Unreadable unreadable
        ? unreadable.reason()
        : null;
  }

  int exitCode() {
    return switch (state()) {
      case FRESH, STALE -> ExitCodes.OK;
      case MISSING -> ExitCodes.NEGATIVE_RESULT;
      case UNREADABLE -> ExitCodes.FAULT;
    };
  }

  /** Returns the value's invalidated tags. The empty tag stands for the whole cache. */
  List<String> invalidatedTags() {
    StoredEntry entry = entry();
    if (entry == null) {
      return List.of();
    }
    List<Long> stored = entry.markerVersions();
    Set<String> names = new TreeSet<>();
    for (int i = 0; i < markerVersions.size(); i++) {
      String name = i == 0 ? "" : entry.tags().get(i - 1);
      if (entry.loadStartMillis() <= invalidationTimes.getOrDefault(name, 0L)
          || (!stored.isEmpty() && !stored.get(i).equals(markerVersions.get(i)))) {
        names.add(name);
      }
    }
    return List.copyOf(names);
  }

  String summary() {
    StoredEntry entry = entry();
    if (entry == null) {
      return switch (state()) {
        case FRESH, STALE -> "cached by Spring";
        case UNREADABLE ->
            "unreadable: "
                + unreadableReason()
                + "; it counts as absent, and the next fill replaces it";
        case MISSING -> "nothing is stored";
      };
    }
    if (entry.loadStartMillis() == 0) {
      return "outdated: a tag was invalidated, or a marker was unavailable, during its load";
    }
    long soft = entry.softExpiryMillis();
    String what = entry.negative() ? "negative (\"there is no such value\"), " : "";
    String age =
        state() == State.FRESH
            ? "fresh for another " + formatMillis(soft - nowMillis)
            : "stale for " + formatMillis(nowMillis - soft);
    // Add a caveat if the value has no tags. Only a cache with tagLag checks invalidation
    // timestamps, and without tags it is unknown whether this cache uses tagLag.
    String caveat =
        entry.tags().isEmpty() ? " if the cache uses tagLag; otherwise it is still served" : "";
    return what
        + age
        + (invalidatedTags().isEmpty() ? "" : ", and outdated by " + invalidationCauses() + caveat);
  }

  private String invalidationCauses() {
    return String.join(", ", invalidatedTags().stream().map(this::describeInvalidation).toList());
  }

  private String describeInvalidation(String tag) {
    if (invalidationTimes.containsKey(tag)) {
      return tag.isEmpty() ? "a clear of the cache" : "its tag " + tag;
    }
    return "a lost marker of " + (tag.isEmpty() ? "the cache" : "its tag " + tag);
  }

  String leaseSummary() {
    if (leaseIsForeign) {
      return "something else is stored in place of the lease record; the next load replaces it";
    }
    if (lease == null) {
      return justInvalidated
          ? "no load in progress; the key was just invalidated, so a herd may load it twice"
          : "no load in progress";
    }
    if (lease.holdOffMillis() > nowMillis) {
      return "hold-off after an invalidation: no load may start for another "
          + formatMillis(lease.holdOffMillis() - nowMillis);
    }
    String waits =
        lease.awaited() ? "; another process is waiting" : "; no other process is waiting";
    String degraded =
        lease.degradedOwner() == null
            ? ""
            : "; a degraded load is also running, owned by " + lease.degradedOwner();
    if (lease.isLive(nowMillis)) {
      long left = lease.deadlineMillis() - nowMillis;
      if (lease.owner() == null) {
        return "failure backoff (coolDown): no load may start for another " + formatMillis(left);
      }
      return lease.owner()
          + " is loading: lease granted or renewed "
          + formatMillis(lease.length().toMillis() - left)
          + " ago, valid for another "
          + formatMillis(left)
          + waits
          + degraded;
    }
    return lease.owner() == null
        ? "no load in progress; the epoch of the last lease is kept for a late fill"
        : lease.deadlineMillis() == 0
            ? lease.owner() + " began an unshared load, which nobody waits for"
            : "no load in progress: the lease of "
                + lease.owner()
                + " expired "
                + formatMillis(nowMillis - lease.deadlineMillis())
                + " ago (the loader died or is slow; its value can still be stored)";
  }

  private static String formatMillis(long millis) {
    return Durations.format(Duration.ofMillis(millis));
  }

  /** Returns a string that changes when the value is written or removed, but not as it ages. */
  String valueFingerprint() {
    StoredEntry entry = entry();
    return entry == null
        ? state().name()
        : entry.softExpiryMillis()
            + " "
            + entry.loadStartMillis()
            + " "
            + entry.epoch()
            + " "
            + entry.seq();
  }

  /** Returns a string that changes when the lease changes, except for renewals. */
  String leaseFingerprint() {
    if (lease == null) {
      return leaseIsForeign ? "foreign" : "none";
    }
    return lease.owner()
        + " "
        + lease.epoch()
        + " "
        + lease.seq()
        + " "
        + lease.isLive(nowMillis)
        + " "
        + (lease.holdOffMillis() > nowMillis)
        + " "
        + lease.awaited()
        + " "
        + lease.degradedOwner();
  }

  Report report() {
    StoredEntry entry = entry();
    FillLease loading =
        lease != null && lease.owner() != null && lease.isLive(nowMillis) ? lease : null;
    return new Report(
        key,
        state(),
        summary(),
        unreadableReason(),
        bytes,
        entry == null ? null : (long) entry.payload().length,
        entry == null ? null : entry.compressed(),
        entry == null ? null : entry.schemaVersion(),
        entry == null ? null : Instant.ofEpochMilli(entry.loadStartMillis()).toString(),
        entry == null ? null : entry.loadMillis(),
        entry == null ? null : Instant.ofEpochMilli(entry.softExpiryMillis()).toString(),
        entry == null ? null : String.format(Locale.ROOT, "%016x", entry.epoch()),
        entry == null ? null : entry.seq(),
        ttlMillis,
        entry == null ? List.of() : entry.tags(),
        invalidatedTags().stream().filter(tag -> !tag.isEmpty()).toList(),
        invalidatedTags().contains(""),
        loading == null ? null : loading.owner(),
        loading == null
            ? null
            : (Long) (loading.length().toMillis() - (loading.deadlineMillis() - nowMillis)),
        leaseSummary());
  }

  void print(Terminal terminal) {
    String style =
        switch (state()) {
          case FRESH -> invalidatedTags().isEmpty() ? "fg(green),bold" : "fg(yellow),bold";
          case STALE -> "fg(yellow),bold";
          case MISSING -> "bold";
          case UNREADABLE -> "fg(red),bold";
        };
    terminal.printStyled(key + ": ", style, summary(), "");
    StoredEntry entry = entry();
    if (entry != null) {
      printField(
          terminal,
          "load",
          "began "
              + Instant.ofEpochMilli(entry.loadStartMillis())
              + " ("
              + formatMillis(nowMillis - entry.loadStartMillis())
              + " ago), took "
              + formatMillis(entry.loadMillis()));
      printField(
          terminal,
          "stored by",
          entry.epoch() == StoredEntry.NO_EPOCH
              ? "put, or expired manually (no epoch)"
              : String.format(
                  Locale.ROOT, "a fill, lease %d of the epoch %016x", entry.seq(), entry.epoch()));
      printField(
          terminal,
          "size",
          bytes
              + " bytes, "
              + entry.payload().length
              + " of them payload"
              + (entry.compressed() ? " (compressed)" : "")
              + ", schema version "
              + entry.schemaVersion());
      printTags(terminal, entry);
    } else if (state() != State.MISSING) {
      printField(terminal, "size", bytes + " bytes");
    }
    if (state() != State.MISSING) {
      printField(
          terminal,
          "kept",
          ttlMillis < 0
              ? "forever: it has no TTL"
              : "for another " + formatMillis(ttlMillis) + " (TTL)");
    }
    printField(terminal, "lease", leaseSummary());
  }

  private void printTags(Terminal terminal, StoredEntry entry) {
    if (entry.tags().equals(StoredEntry.UNREADABLE_TAGS)) {
      printField(terminal, "tags", "unreadable: caches with tagLag treat the value as invalidated");
    } else if (!entry.tags().isEmpty()) {
      printField(terminal, "tags", String.join(", ", entry.tags()));
    }
    invalidationTimes.forEach((tag, millis) ->
        printField(
            terminal,
            "barrier",
            (tag.isEmpty() ? "of all values" : "of the tag " + tag)
                + " at "
                + Instant.ofEpochMilli(millis)
                + (entry.loadStartMillis() <= millis
                    ? ": the load began before it"
                    : ": the load began after it")));
  }

  private static void printField(Terminal terminal, String name, String text) {
    terminal.println(String.format(Locale.ROOT, "  %-10s %s", name, text));
  }
}
