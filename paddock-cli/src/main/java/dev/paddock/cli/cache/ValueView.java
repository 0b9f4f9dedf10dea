/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.cache;

import dev.paddock.cli.tool.ExitCodes;
import dev.paddock.cli.tool.Screen;
import dev.paddock.cli.tool.Spans;
import dev.paddock.redis.StoredForm.FillLease;
import dev.paddock.spi.ReadReply;
import dev.paddock.spi.StoredEntry;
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
 * @param bytes the stored size, including the header
 * @param leftMillis the remaining TTL, or -1 if the key has none
 * @param leaseIsForeign whether the lease's key holds something other than a lease
 * @param barriers the invalidation timestamp of each tag in server milliseconds; the empty tag
 *     stands for the whole cache
 * @param markerVersions the current version of the cache's marker, then of each tag's marker
 * @param nowMillis the server's time
 */
record ValueView(
    String key,
    ReadReply reply,
    long bytes,
    long leftMillis,
    @Nullable FillLease lease,
    boolean leaseIsForeign,
    Map<String, Long> barriers,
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
    return reply instanceof ReadReply.Unreadable ? State.UNREADABLE : State.MISSING;
  }

  int exitCode() {
    return switch (state()) {
      case FRESH, STALE -> ExitCodes.OK;
      case MISSING -> ExitCodes.NO;
      case UNREADABLE -> ExitCodes.FAULT;
    };
  }

  /**
   * Returns the tags that have invalidated the value. The empty tag means the cache was cleared.
   */
  List<String> outdatedBy() {
    StoredEntry entry = entry();
    if (entry == null) {
      return List.of();
    }
    List<Long> stored = entry.markerVersions();
    Set<String> names = new TreeSet<>();
    for (int i = 0; i < markerVersions.size(); i++) {
      String name = i == 0 ? "" : entry.tags().get(i - 1);
      if (entry.loadStartMillis() <= barriers.getOrDefault(name, 0L)
          || (!stored.isEmpty() && !stored.get(i).equals(markerVersions.get(i)))) {
        names.add(name);
      }
    }
    return List.copyOf(names);
  }

  /** Describes the value's state in one line. */
  String summary() {
    StoredEntry entry = entry();
    if (entry == null) {
      return reply instanceof ReadReply.Unreadable unreadable
          ? "unreadable: "
              + unreadable.reason()
              + "; it counts as absent, and the next fill replaces it"
          : "nothing is stored";
    }
    if (entry.loadStartMillis() == 0) {
      return "outdated: a tag was invalidated, or a marker was unavailable, during its load";
    }
    long soft = entry.softExpiryMillis();
    String what = entry.negative() ? "negative (\"there is no such value\"), " : "";
    String age =
        state() == State.FRESH
            ? "fresh for another " + span(soft - nowMillis)
            : "stale for " + span(nowMillis - soft);
    // Only caches with tagLag store tags and check invalidation timestamps.
    String caveat =
        entry.tags().isEmpty() ? " if the cache uses tagLag; otherwise it is still served" : "";
    return what
        + age
        + (outdatedBy().isEmpty() ? "" : ", and outdated by " + barrierNames() + caveat);
  }

  private String barrierNames() {
    return String.join(", ", outdatedBy().stream().map(this::cause).toList());
  }

  private String cause(String tag) {
    if (barriers.containsKey(tag)) {
      return tag.isEmpty() ? "a clear of the cache" : "its tag " + tag;
    }
    return "a lost marker of " + (tag.isEmpty() ? "the cache" : "its tag " + tag);
  }

  /** Describes the fill lease in one line. */
  String leaseSummary() {
    if (leaseIsForeign) {
      return "something else is stored in place of the lease record; the next load replaces it";
    }
    if (lease == null) {
      return "no load in progress";
    }
    if (lease.holdOffMillis() > nowMillis) {
      return "hold-off after an invalidation: no load may start for another "
          + span(lease.holdOffMillis() - nowMillis);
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
        return "failure backoff (coolDown): no load may start for another " + span(left);
      }
      return lease.owner()
          + " is loading: lease granted or renewed "
          + span(lease.length().toMillis() - left)
          + " ago, valid for another "
          + span(left)
          + waits
          + degraded;
    }
    return lease.owner() == null
        ? "no load in progress; the epoch of the last lease is kept for a late fill"
        : "no load in progress: the lease of "
            + lease.owner()
            + " expired "
            + span(nowMillis - lease.deadlineMillis())
            + " ago (the loader died or is slow; its value can still be stored)";
  }

  private static String span(long millis) {
    return Spans.text(Duration.ofMillis(millis));
  }

  /** Returns a string that changes when the value is written or removed, but not as it ages. */
  String identity() {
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
  String leaseIdentity() {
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
        reply instanceof ReadReply.Unreadable unreadable ? unreadable.reason() : null,
        bytes,
        entry == null ? null : (long) entry.payload().length,
        entry == null ? null : entry.compressed(),
        entry == null ? null : entry.schemaVersion(),
        entry == null ? null : Instant.ofEpochMilli(entry.loadStartMillis()).toString(),
        entry == null ? null : entry.loadMillis(),
        entry == null ? null : Instant.ofEpochMilli(entry.softExpiryMillis()).toString(),
        entry == null ? null : String.format(Locale.ROOT, "%016x", entry.epoch()),
        entry == null ? null : entry.seq(),
        leftMillis,
        entry == null ? List.of() : entry.tags(),
        outdatedBy().stream().filter(tag -> !tag.isEmpty()).toList(),
        outdatedBy().contains(""),
        loading == null ? null : loading.owner(),
        loading == null
            ? null
            : (Long) (loading.length().toMillis() - (loading.deadlineMillis() - nowMillis)),
        leaseSummary());
  }

  void print(Screen screen) {
    String style =
        switch (state()) {
          case FRESH -> outdatedBy().isEmpty() ? "fg(green),bold" : "fg(yellow),bold";
          case STALE -> "fg(yellow),bold";
          case MISSING -> "bold";
          case UNREADABLE -> "fg(red),bold";
        };
    screen.println(key + ": " + screen.styled(style, summary()));
    StoredEntry entry = entry();
    if (entry != null) {
      line(
          screen,
          "load",
          "began "
              + Instant.ofEpochMilli(entry.loadStartMillis())
              + " ("
              + span(nowMillis - entry.loadStartMillis())
              + " ago), took "
              + span(entry.loadMillis()));
      line(
          screen,
          "stored by",
          entry.epoch() == StoredEntry.NO_EPOCH
              ? "put, or expired manually (no epoch)"
              : String.format(
                  Locale.ROOT, "a fill, lease %d of the epoch %016x", entry.seq(), entry.epoch()));
      line(
          screen,
          "size",
          bytes
              + " bytes, "
              + entry.payload().length
              + " of them payload"
              + (entry.compressed() ? " (compressed)" : "")
              + ", schema version "
              + entry.schemaVersion());
      tags(screen, entry);
    } else if (state() == State.UNREADABLE) {
      line(screen, "size", bytes + " bytes");
    }
    if (state() != State.MISSING) {
      line(
          screen,
          "kept",
          leftMillis < 0 ? "forever: it has no TTL" : "for another " + span(leftMillis) + " (TTL)");
    }
    line(screen, "lease", leaseSummary());
  }

  private void tags(Screen screen, StoredEntry entry) {
    if (entry.tags().equals(StoredEntry.UNREADABLE_TAGS)) {
      line(screen, "tags", "unreadable: caches with tagLag treat the value as invalidated");
    } else if (!entry.tags().isEmpty()) {
      line(screen, "tags", String.join(", ", entry.tags()));
    }
    barriers.forEach(
        (tag, millis) ->
            line(
                screen,
                "barrier",
                (tag.isEmpty() ? "of all values" : "of the tag " + tag)
                    + " at "
                    + Instant.ofEpochMilli(millis)
                    + (entry.loadStartMillis() <= millis
                        ? ": the load began before it"
                        : ": the load began after it")));
  }

  private static void line(Screen screen, String name, String text) {
    screen.println(String.format(Locale.ROOT, "  %-10s %s", name, text));
  }
}
