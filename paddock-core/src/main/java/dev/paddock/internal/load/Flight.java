/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.load;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheConfiguration;
import dev.paddock.CacheEvent.ExtraLoad.Cause;
import dev.paddock.CacheEvent.LoadEnd;
import dev.paddock.CacheEvent.WaitEnd;
import dev.paddock.LoadFailedException;
import dev.paddock.Otherwise;
import dev.paddock.PaddockClosedException;
import dev.paddock.PaddockInterruptedException;
import dev.paddock.internal.Limits;
import dev.paddock.internal.Serial;
import dev.paddock.internal.entry.LoadedValue;
import dev.paddock.internal.entry.LocalState;
import dev.paddock.internal.limit.LoadGate;
import dev.paddock.internal.load.Fallbacks.Reason;
import dev.paddock.internal.load.LoadAttempt.Background;
import dev.paddock.internal.load.WaitPolicy.Next;
import dev.paddock.internal.store.EngineContext;
import dev.paddock.internal.store.Gateway;
import dev.paddock.spi.AcquireReply;
import dev.paddock.spi.Environment;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.FillRequest;
import dev.paddock.spi.StoreKey;
import dev.paddock.spi.StoredEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** One load of one key in this process, shared by the callers that may share it. */
public final class Flight<K, V> {
  /*
   * States
   *
   *   NEW -> ACQUIRING -> LOADING -> FILLING -> DONE
   *            |  ^  |       \
   *            v  |  |        `-> ABANDONED -> DONE     (maxLoadTime; the loader may still run)
   *          WAITING |
   *                  `-> QUIET -> DONE
   *
   *   NEW: may queue for a refresh permit or a loader thread, without holding a lease.
   *   WAITING: another process loads; a hint, a poll, or the end of its lease lead back.
   *   QUEUED: between ACQUIRING and LOADING, where as many loads run as may; the lease is kept.
   *   QUIET: nobody here needs the value, and another process is loading it or nobody may. Remembered
   *   for that long, so that not every stale hit asks again; a caller that needs the value wakes it.
   *
   * Turns
   *   All fields are touched only inside `serial`, which runs one task at a time. User code never runs
   *   in a turn: loaders, codecs and fallbacks run in a caller's context.
   *
   * Who may share what
   *   Callers are `covered` if they were there when the last command was sent, or before the load
   *   began: an answer made of that command or load is younger than their calls. The `late` ones came
   *   after. They share a result only if they were there when the fill was sent and the store proves
   *   that nothing had been invalidated since the grant (STORED, STORED_LATE, SUPERSEDED); otherwise
   *   they read again. A fill says nothing about what happens while its reply is on its way. So a read that starts after an
   *   invalidation has returned never gets a value loaded before it, and the price is at worst the load
   *   in flight and the next.
   *
   *   Where the store has failed a late caller too, nothing can be proven, and it shares the result
   *   of the load: an outage costs the protection, not a wait for one load after the other.
   *
   *   A caller with a loader that finds a flight for a key known to be missing joins it without a read
   *   of its own, as a late one: so commands grow with processes, however the callers of one trickle in.
   *
   * Fairness under invalidations
   *   Each invalidation frees the lease, and any process may take it next: where they come faster than
   *   loads end, a waiting process might lose every time. One that has seen several holders come to
   *   nothing, and a caller of which has used up half of its `maxWait`, loads for itself and stores
   *   nothing. With `adaptiveWaiting` it does so after two holders; see Hedging for the rest.
   *
   * Order at the end
   *   The flight leaves the map before any caller is told, so a retry in a callback starts afresh.
   *
   * Invariants
   *   - one load holds each (epoch, seq): a leader that leaves in mid-load gives its lease back and
   *     the next leader acquires anew. Loads BESIDE it only borrow the pair for their fills;
   *   - a lease that was not used up by a stored fill is released;
   *   - every caller that has joined is answered exactly once, or has left by itself.
   */
  private enum State {
    NEW,
    ACQUIRING,
    WAITING,
    QUIET,
    QUEUED,
    LOADING,
    FILLING,
    ABANDONED,
    DONE
  }

  enum Mode {
    /** Other callers can join. */
    SHARED,
    /**
     * One caller's load that waits for no other. If the lease is taken, it fills under its epoch.
     */
    BESIDE,
    /** One caller's request for the degraded load beside the holder. */
    DEGRADED,
    /** One caller's own load, without a lease; nothing is shared or stored. */
    PRIVATE,
    /** One caller's early refresh of an adopted value, which ends unless it gets the lease. */
    REFRESH
  }

  /** At least between two refreshes of a value that is then not stored. */
  private static final long UNSTORED_MILLIS = 1_000;

  private static final long AWAITED_CHECK_NANOS = 100_000_000L;

  final long id;
  private final FlightTable<K, V> table;
  private final CacheParts<K, V> cache;
  private final EngineContext engine;
  private final CacheConfiguration<K, V> config;
  private final Gateway gateway;
  private final StoreKey key;
  private final Mode mode;

  /** Null if the flight exists for its callers alone. */
  private @Nullable Background<K, V> background;

  /** The fresh value that this flight replaces before it expires; null if it does not. */
  private final @Nullable StoredEntry early;

  private final Serial serial = new Serial(this::onInternalFailure);
  private final Callers<K, V> callers;
  private final HolderWatch watch;
  private final LeaseRequests<K, V> requests;
  private final LoadTimeouts<K, V> timeouts;
  private final Hedging<K, V> hedging;

  /** Written in turns, as all is; volatile for those who only look. */
  private volatile State state = State.NEW;

  /** The last look found no value at all; read outside of turns too. */
  private volatile boolean missKnown;

  /** The end of a quiet time, or of the time that a load may take. */
  private Environment.@Nullable Timer timer;

  /** The store has failed, so this process loads by itself. */
  private boolean localOnly;

  /** What is loaded now is kept here for a moment, because the store can't take it. */
  private boolean outage;

  // The load.
  private volatile @Nullable FillLease lease;

  /** The lease is only the right to fill. Another load holds, renews and releases it. */
  private boolean degradedLease;

  /** The load has its value, and waits until it may be stored. */
  private volatile boolean deferred;

  private volatile @Nullable LoadAttempt<K, V> attempt;
  private LoadGate.@Nullable Ticket admission;
  private @Nullable LoadPermits<K, V> permits;
  private @Nullable StoredEntry staleEntry;

  Flight(long id, FlightTable<K, V> table, StoreKey key, Mode mode, @Nullable StoredEntry early) {
    this.id = id;
    this.table = table;
    this.cache = table.cache;
    this.engine = cache.engine();
    this.config = cache.config();
    this.gateway = engine.gateway();
    this.key = key;
    this.mode = mode;
    this.early = early;
    this.callers = new Callers<>(cache, table.waits, serial::execute, this::onMaxWait);
    this.requests = new LeaseRequests<>(table, key);
    this.timeouts = new LoadTimeouts<>(table, callers, this::leaveLoad, this::retryAfter);
    this.hedging = new Hedging<>(this, table, callers, serial);
    this.watch =
        new HolderWatch(
            engine, cache.events(), key, serial::execute, this::lookAgain, this::takeNews);
  }

  // ---------------------------------------------------------------- entrances

  /** Starts the flight as soon as {@code limit}, if any, has a permit for it. */
  void begin(
      List<Call<K, V>> first, @Nullable Background<K, V> refresh, LoadGate.@Nullable Room limit) {
    serial.execute(
        () -> {
          boolean joined = !callers.isEmpty();
          background = refresh;
          first.forEach(this::addLate);
          localOnly = !first.isEmpty() && callers.all().stream().allMatch(call -> call.storeFailed);
          if (engine.isClosed()) {
            onClose();
          } else if (limit == null || joined) {
            acquire();
          } else {
            awaitAdmission(limit);
          }
        });
  }

  private void awaitAdmission(LoadGate.Room limit) {
    // Through the executor, so that a queue of flights that end immediately does not recurse.
    admission = limit.enter(() -> engine.execute(() -> serial.execute(this::onAdmitted)));
    if (admission == null) {
      onNotAdmitted();
    } else if (admission.isIn()) {
      acquire();
    } else {
      startTimer(config.maxLoadTime().toNanos(), () -> serial.execute(this::onNotAdmitted));
      callers.all().stream().filter(table.fallbacks::hasSubstitute).forEach(callers::startWait);
    }
  }

  private void onAdmitted() {
    if (state == State.NEW) {
      callers.all().forEach(call -> call.queuedNanos = engine.env().nanoTime() - call.startNanos);
      acquire();
    }
  }

  private void onNotAdmitted() {
    if (state == State.NEW) {
      cache.events().loadRefused(key);
      failAll(finish(), Reason.QUEUE_FULL, Duration.ZERO, null);
    }
  }

  /** Lets a caller share the flight. If it has ended meanwhile the caller starts over. */
  void join(Call<K, V> call) {
    serial.execute(
        () -> {
          switch (state) {
            case DONE, ABANDONED -> table.reads.startOver(List.of(call));
            case NEW -> {
              addLate(call);
              localOnly &= call.storeFailed;
              if (admission != null && (background != null || !table.waitsForThread(call))) {
                leaveAdmission();
                onAdmitted();
              } else if (table.fallbacks.hasSubstitute(call)) {
                callers.startWait(call);
              }
            }
            case QUEUED, LOADING -> {
              if (wouldWaitInVain(call)) {
                table.remove(key, this);
                table.reads.startOver(List.of(call));
                return;
              }
              addLate(call);
              requireNonNull(permits).join(call);
              hedging.watchFor(call);
            }
            case QUIET -> {
              // What the store did to those before says nothing about this caller.
              localOnly = call.storeFailed;
              addLate(call);
              acquire();
            }
            default -> {
              addLate(call);
              callers.startWait(call);
              if (state == State.WAITING) {
                callers.awaitHolder(call);
                hedging.joined(call);
                watch.lookWithin(hedging.mayWait(call) ? hedging.untilTakeover(call) : 0);
              }
            }
          }
        });
  }

  /**
   * Without a lease there is no fill, which alone could prove a result current for a late claim.
   */
  private boolean wouldWaitInVain(Call<K, V> call) {
    return state == State.LOADING
        && lease == null
        && call instanceof ClaimCall
        && !needsNoProof(call, requireNonNull(attempt));
  }

  /** A call that has moved here from another flight may be older than this load. */
  private boolean needsNoProof(Call<K, V> call, LoadAttempt<K, V> load) {
    return call.startNanos - load.startNanos < 0
        || call.inProcess
        || (localOnly && call.storeFailed && load.isCurrent());
  }

  /** A look has just found nothing. Called before anybody can find the flight. */
  void knowMiss() {
    missKnown = true;
  }

  /** Whether a read now would most likely find nothing and lead here. */
  boolean isMissKnown() {
    return missKnown;
  }

  // For who looks from outside, between turns.

  StoreKey key() {
    return key;
  }

  public boolean holdsLease() {
    return lease != null;
  }

  /** How long the load has run; 0 if none runs. */
  public long loadingNanos() {
    LoadAttempt<K, V> load = attempt;
    return load != null && isLoading() ? load.elapsedNanos() : 0;
  }

  private boolean isLoading() {
    return state == State.LOADING || state == State.ABANDONED;
  }

  /** Whether the load runs although nobody waits for it any more. */
  public boolean isOverdue() {
    return state == State.ABANDONED && !deferred;
  }

  boolean isJoinable() {
    return table.isJoinable(key, this);
  }

  void detachOthers() {
    table.detach(key, this);
  }

  /** The key was written or invalidated by this process: new callers can't find the flight now. */
  void detached() {
    serial.execute(
        () -> {
          if (state == State.QUIET) {
            finish();
          }
        });
  }

  /**
   * Releases the lease because the process is stopping.
   *
   * @param close whether to end the flight too; otherwise its load continues and is still stored
   */
  public CompletableFuture<Boolean> stop(boolean close) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    serial.execute(
        () -> {
          FillLease held = lease;
          // An acquire in progress may be granted, so it is released as well.
          String holder =
              held != null ? held.owner : state == State.ACQUIRING ? requests.owner : null;
          if (held != null) {
            held.end();
          }
          CompletionStage<Boolean> released =
              holder == null
                  ? CompletableFuture.completedFuture(false)
                  : close
                      ? table.writer.release(key, holder, 0)
                      : table.writer.releaseEarly(key, holder);
          if (close) {
            onClose();
          }
          released.thenAccept(done::complete);
        });
    return done;
  }

  private void onClose() {
    lease = null;
    LoadAttempt<K, V> load = attempt;
    boolean loading = isLoading();
    List<Call<K, V>> served = state == State.FILLING ? callers.covered() : List.of();
    for (Call<K, V> call : finish()) {
      if (loading && load != null && load.holds(call)) {
        // Its thread is inside the loader; it gets what the loader returns.
        state = State.ABANDONED;
        callers.addLate(call);
        callers.coverAll();
      } else if (load != null && served.contains(call)) {
        deliver(load, call);
      } else {
        callers.endWait(call, WaitEnd.FAILED);
        call.fail(new PaddockClosedException("closed while waiting for " + key));
      }
    }
  }

  private void onInternalFailure(Throwable bug) {
    dropLease();
    LoadAttempt<K, V> load = attempt;
    if (load != null) {
      load.settled.complete(null);
    }
    for (Call<K, V> call : finish()) {
      call.unblock();
      call.fail(
          new LoadFailedException(
              "loading " + key + " failed inside Paddock: please report this", bug, Duration.ZERO));
    }
  }

  // ---------------------------------------------------------------- acquire

  private void lookAgain() {
    if (state == State.WAITING) {
      acquire();
    }
  }

  /**
   * Answers with a value that came with a hint, which saves another look. Only if it was filled in
   * the very epoch that the last look has seen: an epoch ends with each invalidation, so nothing
   * was invalidated between the value's load and that look, which is younger than the calls it
   * covers. A hint that lingered has another epoch.
   */
  private boolean takeNews(StoredEntry entry) {
    if (state != State.WAITING
        || !requests.isFromCurrentEpoch(entry)
        || !cache.policy().isFresh(key, entry)) {
      return false;
    }
    if (callers.late().isEmpty()) {
      onHit(entry);
      return true;
    }
    // Those who came since go by the next look, all together.
    List<Call<K, V>> served = callers.covered();
    served.forEach(callers::remove);
    serve(served, entry);
    acquire();
    return true;
  }

  private void addLate(Call<K, V> call) {
    callers.addLate(call);
    timeouts.startSoft(call);
  }

  /**
   * A caller has its answer before the load has ended, which goes on for the others and the store.
   */
  private void leaveLoad(Call<K, V> call) {
    callers.remove(call);
    callers.endWait(call, WaitEnd.TIMED_OUT);
    if (callers.isEmpty() && background == null) {
      if (state == State.WAITING) {
        finish();
      } else if (state == State.ACQUIRING || (permits != null && permits.isQueued())) {
        background =
            state == State.LOADING
                ? new Background<>(call, requireNonNull(call.loader))
                : Background.of(call);
      }
    }
  }

  private void acquire() {
    cancelTimer();
    watch.looking();
    callers.prune();
    if (callers.isEmpty() && background == null) {
      finish();
      return;
    }
    callers.coverAll();
    staleEntry = null;
    outage = false;
    Hedging.Bid bid = hedging.bid(background);
    if (mode == Mode.PRIVATE) {
      localOnly = false;
      startLoad(null);
      return;
    }
    if (localOnly) {
      serveOutageValues();
      loadLocally(gateway.timeoutMillis());
      return;
    }
    state = State.ACQUIRING;
    requests.borrows =
        mode == Mode.BESIDE || !callers.covered().stream().allMatch(hedging::mayWait);
    requests.send(
        callers.covered(),
        early,
        mode == Mode.DEGRADED,
        bid,
        reply -> serial.execute(() -> onAcquired(reply)));
  }

  private void onAcquired(@Nullable AcquireReply reply) {
    if (state != State.ACQUIRING) {
      // Closed meanwhile, and given back then.
      return;
    }
    if (mode == Mode.REFRESH) {
      if (reply != null && reply.granted()) {
        onGranted(reply);
      } else {
        finish().forEach(call -> call.notGranted(reply));
      }
      return;
    }
    if (reply == null) {
      goOnWithoutStore();
      return;
    }
    if (requests.shouldResend(reply)) {
      acquire();
      return;
    }
    callers.covered().forEach(call -> call.forced = false);
    long tally = requests.takeTally(reply);
    requests.observe(reply);
    missKnown =
        reply.status() == AcquireReply.Status.GRANTED || reply.status() == AcquireReply.Status.WAIT;
    StoredEntry entry = reply.entry();
    if (reply.status() != AcquireReply.Status.DEGRADED) {
      keepSpares(entry);
    }
    onLoadsEndedElsewhere(tally, reply.granted());
    switch (reply.status()) {
      case HIT -> onHit(entry);
      case FRESH -> {
        if (config.refreshOnCaller()) {
          giveStale(entry, false, false);
        }
        if (early != null && callers.isEmpty()) {
          // Another process is at it.
          quiet(reply.leftMillis());
        } else {
          onHit(entry);
        }
      }
      case GRANTED, STALE_GRANTED, MINE -> {
        staleEntry = entry;
        giveStale(entry, false, true);
        onGranted(reply);
      }
      case DEGRADED -> onGranted(reply);
      case STALE -> {
        giveStale(entry, true, false);
        waitForHolder(reply);
      }
      case WAIT -> waitForHolder(reply);
      case COOLDOWN -> {
        giveStale(entry, true, false);
        onCoolDown(reply.leftMillis());
      }
      case HOLDOFF -> {
        giveStale(entry, false, false);
        loadUnstored("in the hold-off after an invalidation", reply.leftMillis());
      }
      case NO_LEASE -> {
        giveStale(entry, false, false);
        serveOutageValues();
        outage = true;
        cache.local().watchWhileFull();
        loadUnstored("the store can't take a lease now", gateway.timeoutMillis());
      }
      case TOO_LATE -> goOnWithoutStore();
    }
  }

  /**
   * What the look has found serves those whose load fails or takes too long; nothing older does.
   */
  private void keepSpares(@Nullable StoredEntry entry) {
    for (Call<K, V> call : callers.covered()) {
      call.keepSpare(cache.policy(), entry);
      timeouts.startSoft(call);
    }
  }

  /** Applies the waiting rule to the loads that the callers have waited for in other flights. */
  private void onLoadsEndedElsewhere(long tally, boolean granted) {
    // The last kind has the last word on whether the source is overloaded.
    for (Ending ending : List.of(Ending.OVERLOADED, Ending.FAILED, Ending.UNSTORED)) {
      long loads = ending.countIn(tally);
      if (loads > 0) {
        List<Call<K, V>> waiters =
            callers.all().stream().filter(call -> !table.waiting.sharesUncached(call)).toList();
        table.waiting.ended(
            key,
            ending,
            loads,
            hedging.holderNanos(),
            waiters,
            (call, next) -> {
              boolean loadsHere =
                  granted && next.alone() && call == waiters.get(waiters.size() - 1);
              if (!loadsHere && !next.equals(Next.RETRY)) {
                callers.remove(call);
                dismiss(call, next, ending);
              }
            });
      }
    }
  }

  /** Ends the wait of a caller that has left this flight, and waits for no other load. */
  private void dismiss(Call<K, V> call, Next next, Ending ending) {
    callers.endWait(call, ending == Ending.UNSTORED ? WaitEnd.ANSWERED : WaitEnd.FAILED);
    call.storeFailed |= localOnly;
    if (table.waiting.sharesUncached(call)) {
      // A plain call has met a described one. It keeps its promise of one load at a time.
      table.reads.startOver(List.of(call));
    } else if (next.failure() != null) {
      table.fallbacks.answer(call, Reason.LOAD_FAILED, Duration.ZERO, next.failure());
    } else if (ending == Ending.UNSTORED || !table.fallbacks.serveStale(call)) {
      table.loadBeside(call);
    }
  }

  /** A caller's transaction has waited long enough for the commits of others. */
  void stopWaiting(Call<K, V> call) {
    if (call.commitTimer != null && callers.remove(call)) {
      dismiss(call, Next.ALONE, Ending.UNSTORED);
      if (state == State.WAITING) {
        endsForNobody();
      }
    }
  }

  /** The store failed: each process goes on by itself, one load per key. */
  private void goOnWithoutStore() {
    localOnly = true;
    for (Call<K, V> call : callers.covered()) {
      call.storeFailed = true;
    }
    serveOutageValues();
    loadLocally(gateway.timeoutMillis());
  }

  /** The late ones too: the store would tell them the same. */
  private void serveOutageValues() {
    for (Call<K, V> call : callers.all()) {
      if (table.serveOutageValue(call)) {
        callers.remove(call);
        callers.endWait(call, WaitEnd.ANSWERED);
      }
    }
  }

  /** The store is well, but what is loaded now must not, or can't, be stored. */
  private void loadUnstored(String reason, long leftMillis) {
    if (!callers.isEmpty()) {
      cache.events().notStored(key, reason);
    }
    loadLocally(leftMillis);
  }

  private void loadLocally(long quietMillis) {
    requests.reset();
    LocalState.Failure failure = localOnly || outage ? cache.local().failure(key) : null;
    if (mode == Mode.DEGRADED) {
      failDegraded();
    } else if (callers.isEmpty()) {
      // A refresh in the background is not worth a load that would not be stored.
      quiet(quietMillis);
    } else if (failure != null) {
      onCoolDown(Math.max(1, (failure.untilNanos() - engine.env().nanoTime()) / 1_000_000L));
    } else {
      startLoad(null);
    }
  }

  private void onHit(@Nullable StoredEntry entry) {
    List<Call<K, V>> served = callers.covered();
    List<Call<K, V>> again = callers.late();
    // Unsubscribing takes a system call, so the callers come first.
    table.remove(key, this);
    table.forget(this);
    serve(served, entry);
    finish();
    startOver(again);
  }

  private void serve(List<Call<K, V>> served, @Nullable StoredEntry entry) {
    for (Call<K, V> call : served) {
      callers.endWait(call, WaitEnd.ANSWERED);
      call.execute(() -> table.reads.useAcquired(call, entry));
    }
  }

  /**
   * Serves an old value to those who accept it.
   *
   * @param toRefresh whether a forced refresh takes it too, because it can't load now
   * @param granted whether this flight loads next, for which it needs one caller's loader
   */
  private void giveStale(@Nullable StoredEntry entry, boolean toRefresh, boolean granted) {
    if (entry == null) {
      return;
    }
    List<Call<K, V>> covered = callers.covered();
    for (Call<K, V> call : covered) {
      boolean leads = granted && config.refreshOnCaller() && call == covered.get(0);
      boolean accepts =
          call.refresh
              ? toRefresh && call.canUse(cache.policy(), entry)
              : call.acceptsStale(cache.policy(), entry);
      if (accepts && !leads) {
        callers.remove(call);
        callers.endWait(call, WaitEnd.ANSWERED);
        if (granted && callers.isEmpty() && background == null) {
          background = Background.of(call);
        }
        call.execute(() -> table.reads.useStale(call, entry));
      }
    }
  }

  private void onGranted(AcquireReply reply) {
    degradedLease = reply.status() == AcquireReply.Status.DEGRADED;
    lease = requests.granted(reply, degradedLease);
    if (endsForNobody()) {
      return;
    }
    hedging.granted(reply);
    if (callers.isEmpty() && admission == null && background != null && !background.isBatch()) {
      // A caller took the stale value and left a refresh behind, which needs a permit like any
      // other.
      admission = table.refreshes.enter(() -> {});
      if (admission == null || !admission.isIn()) {
        onLoadRefused();
        return;
      }
    }
    startLoad(lease);
  }

  // ---------------------------------------------------------------- wait

  /** Another process loads: wait for it, or, if nobody here needs the value, leave it alone. */
  private void waitForHolder(AcquireReply reply) {
    long leftMillis = reply.leftMillis();
    if (mode == Mode.DEGRADED) {
      failDegraded();
      return;
    }
    if (mode == Mode.BESIDE && !callers.isEmpty()) {
      loadBeside(reply);
      return;
    }
    requests.heldByAnother(reply);
    if (callers.isEmpty()) {
      quiet(leftMillis);
      return;
    }
    hedging.heldByAnother(reply);
    if (requests.borrows && hedging.hasWaitedInVain()) {
      loadBeside(reply);
      return;
    }
    String reason = requests.reasonToStopWaiting(callers);
    if (reason != null) {
      loadUnstored(reason, leftMillis);
      return;
    }
    state = State.WAITING;
    callers.startWaits(null);
    callers.awaitHolder();
    long untilTakeover = hedging.untilTakeover();
    if (untilTakeover <= 0 || hedging.hasWaitedInVain()) {
      acquire();
    } else {
      watch.waitFor(leftMillis * 1_000_000L);
      watch.lookWithin(untilTakeover);
    }
  }

  /** Loads without waiting for the holder, and fills under its epoch. */
  private void loadBeside(AcquireReply held) {
    table.waiting.report(callers.all().get(0), Cause.BYPASSED);
    degradedLease = true;
    FillLease borrowed = requests.leaseOf(held);
    requests.reset();
    startLoad(borrowed);
  }

  private void onMaxWait(Call<K, V> call) {
    LoadPermits<K, V> queued = permits != null && permits.isQueued() ? permits : null;
    if (call.fromBatch) {
      call.direct = true;
      table.loadDirectly(call, requireNonNull(call.loader));
    } else if (queued != null) {
      table.fallbacks.answer(call, Reason.QUEUE_TIMEOUT, retryAfter(), null);
    } else if (call.options.otherwise() instanceof Otherwise.LoadDegraded<K, V>
        && !table.fallbacks.hasStale(call)) {
      table.loadAlone(call, Mode.DEGRADED);
    } else {
      table.fallbacks.answer(call, Reason.MAX_WAIT, retryAfter(), null);
    }
    LoadAttempt<K, V> load = attempt;
    if (queued != null && !endsForNobody() && load != null && call == load.sponsor) {
      queued.leaveBatch();
    }
    if (state == State.WAITING && callers.isEmpty()) {
      if (background == null) {
        finish();
      } else {
        quiet(retryAfter().toMillis());
      }
    }
  }

  private void onCoolDown(long leftMillis) {
    if (mode == Mode.DEGRADED) {
      failDegraded();
      return;
    }
    List<Call<K, V>> all = callers.all();
    if (background == null && !all.isEmpty()) {
      finish();
    } else {
      callers.clear();
      quiet(leftMillis);
    }
    LocalState.Failure failure = cache.local().failure(key);
    failAll(
        all,
        Reason.COOL_DOWN,
        Duration.ofMillis(leftMillis),
        failure == null ? null : failure.cause());
  }

  private void failDegraded() {
    failAll(finish(), Reason.MAX_WAIT, retryAfter(), null);
  }

  private void failAll(
      List<Call<K, V>> calls, Reason reason, Duration retryAfter, @Nullable Throwable cause) {
    for (Call<K, V> call : calls) {
      callers.endWait(call, WaitEnd.FAILED);
      table.fallbacks.answer(call, reason, retryAfter, cause);
    }
  }

  /** The time left on the current lease, ours or another's. */
  private Duration retryAfter() {
    FillLease held = lease;
    long left = held != null ? held.leftNanos() : requests.holderLeftNanos();
    return Duration.ofNanos(Math.max(left, 1_000_000L));
  }

  private void quiet(long millis) {
    if (background != null) {
      background.skip();
    }
    leaveAdmission();

    state = State.QUIET;
    requests.reset();
    watch.close();
    startTimer(Math.max(millis, 1) * 1_000_000L, this::detached);
  }

  // ---------------------------------------------------------------- load

  private void startLoad(@Nullable FillLease held) {
    callers.prune();
    hedging.chooseLeader();
    watch.close();
    lease = held;
    if (held != null && !degradedLease) {
      held.start();
    }
    state = State.QUEUED;
    permits = new LoadPermits<>(this, cache, key, callers, serial);
    permits.request(table.bulkhead, background);
  }

  void onQueued() {
    hedging.queued(degradedLease ? null : lease);
  }

  /** Ends the flight, and gives its lease back, if nobody is left who needs its load. */
  boolean endsForNobody() {
    callers.prune();
    if (!callers.isEmpty() || background != null) {
      return false;
    }
    dropLease();
    finish();
    return true;
  }

  /** Leaves a queued key to another process, whose loader needs it and has a permit. */
  void giveWay(long nanos) {
    if (lease != null && !degradedLease) {
      endLoad(false);
      dropLease();
      callers.all().forEach(call -> call.forced = call.refresh);
      requests.reset();
      state = State.WAITING;
      callers.startWaits(null);
      startTimer(nanos, () -> serial.execute(this::lookAgain));
    }
  }

  void onLoadRefused() {
    endLoad(false);
    cache.events().loadRefused(key);
    dropLease();
    if (callers.isEmpty()) {
      // Not again at each stale hit.
      quiet(gateway.timeoutMillis());
    } else {
      failAll(finish(), Reason.QUEUE_FULL, Duration.ZERO, null);
    }
  }

  void beginLoad() {
    callers.coverAll();
    state = State.LOADING;
    LoadAttempt<K, V> load =
        new LoadAttempt<>(this, cache, degradedLease ? null : lease, lease != null, staleEntry);
    load.storeFailed = localOnly || outage;
    attempt = load;
    if (early != null && lease != null && staleEntry != null) {
      cache.early().begun(key.toString(), early, gateway.store().nowMillis(key));
    }
    handOver(load);
  }

  private void handOver(LoadAttempt<K, V> load) {
    LoadPermits<K, V> held = requireNonNull(permits);
    load.permits = held;
    Runnable onEnd =
        () -> {
          held.release();
          serial.execute(() -> onLoaded(load));
        };

    if (!load.handOver(
        held.leaders(callers.covered()),
        background,
        onEnd,
        () -> serial.execute(() -> onLeaderLeft(load)))) {
      load.ended(LoadEnd.INTERRUPTED);
      attempt = null;
      dropLease();

      // Every caller has left, or the executor has been shut down.
      onClose();
      return;
    }
    startLoadClocks();
  }

  void startLoadClocks() {
    LoadAttempt<K, V> load = requireNonNull(attempt);
    Call<K, V> sponsor = requireNonNull(load.sponsor);
    if (callers.isCovered(sponsor)) {
      callers.endWait(sponsor, WaitEnd.ANSWERED);
      timeouts.loadStarted(load, sponsor);
    }
    callers.startWaits(sponsor);
    hedging.started(load, degradedLease ? null : lease);
    startTimer(config.maxLoadTime().toNanos(), () -> serial.execute(() -> onMaxLoadTime(load)));
  }

  /** The leader left before its loader began, so the lease is as good as new. */
  private void onLeaderLeft(LoadAttempt<K, V> load) {
    if (attempt == load && state == State.LOADING) {
      callers.remove(requireNonNull(load.leader));
      callers.coverAll();
      handOver(load);
    }
  }

  private void onMaxLoadTime(LoadAttempt<K, V> load) {
    if (attempt != load || state != State.LOADING) {
      return;
    }
    load.ended(LoadEnd.ABANDONED);
    table.leases.loaded(load.elapsedNanos());
    if (callers.isEmpty()) {
      cache.events().refreshFailed(key, null);
    }
    abandon();
    for (Call<K, V> call : callers.all()) {
      if (!load.holds(call)) {
        callers.remove(call);
        callers.endWait(call, WaitEnd.TIMED_OUT);
        table.fallbacks.answer(call, Reason.MAX_LOAD_TIME, config.coolDown(), null);
      }
    }
    if (load.run().runsElsewhere()) {
      forgetLater(load);
    }
  }

  /** The load may never end. From then on only its loader's future or grant keeps this alive. */
  private void forgetLater(LoadAttempt<K, V> load) {
    startTimer(
        2 * config.maxLoadTime().toNanos(),
        () -> {
          load.forgotten = true;
          table.forget(this);
        });
  }

  private void abandon() {
    FillLease held = lease;
    if (held != null) {
      // Kept for the fill that may still come; only its renewal ends, so that it lapses.
      held.end();
    }
    endLoad(false);
    leaveAdmission();
    hedging.close();
    table.remove(key, this);
    state = State.ABANDONED;
  }

  /** Completes the future once nobody in this process waits for the load of another caller. */
  void whenUnawaited(LoadAttempt<K, V> load, CompletableFuture<Boolean> unawaited) {
    serial.execute(
        () -> {
          if (attempt == load
              && state == State.LOADING
              && hedging.isAwaited(requireNonNull(load.sponsor))) {
            // Callers that leave tell nobody.
            engine.schedule(() -> whenUnawaited(load, unawaited), AWAITED_CHECK_NANOS);
          } else {
            unawaited.complete(true);
          }
        });
  }

  /** Lets others load if a value that is ready has not been offered to the store by then. */
  void standAsideAfter(LoadAttempt<K, V> load, long nanos) {
    serial.execute(
        () -> {
          if (attempt == load && state == State.LOADING) {
            deferred = true;
            load.ended(LoadEnd.LOADED);
            hedging.committing(degradedLease ? null : lease);
            startTimer(nanos, () -> serial.execute(() -> standAside(load)));
          }
        });
  }

  private void standAside(LoadAttempt<K, V> load) {
    if (attempt != load || state != State.LOADING) {
      return;
    }
    abandon();
    forgetLater(load);
    FillLease held = lease;
    if (held != null && !degradedLease) {
      table.writer.releaseEarly(key, held.owner);
    }
    hedging.standAside(load.sponsor);
  }

  private void onLoaded(LoadAttempt<K, V> load) {
    boolean filling = attempt == load && isLoading() && useResult(load);
    if (!filling) {
      load.settled.complete(null);
    }
  }

  /** Returns whether a fill was sent. */
  private boolean useResult(LoadAttempt<K, V> load) {
    cancelTimer();
    hedging.stop();
    leaveAdmission();
    requireNonNull(permits).end(false);
    LoadRun<K, V> run = load.run();
    Throwable failure = run.failure();
    if (failure == null) {
      if (state == State.LOADING) {
        table.leases.loaded(load.elapsedNanos());
      }
      load.ended(run.value() == null ? LoadEnd.ABSENT : LoadEnd.LOADED);
      return onValue(load);
    } else if (run.isGivenUp() || (load.leader != null && run.failedByInterrupt())) {
      load.ended(LoadEnd.INTERRUPTED);
      boolean retry = state == State.LOADING && requireNonNull(permits).wasMissing();
      onLeaderInterrupted(retry ? null : load.leader, failure);
    } else {
      load.ended(LoadEnd.FAILED);
      onLoadFailed(load, failure);
    }
    return false;
  }

  private boolean onValue(LoadAttempt<K, V> load) {
    if (localOnly || outage) {
      load.keepForOutage();
    }
    Call<K, V> sponsor = requireNonNull(load.sponsor);
    boolean unshared = !load.isSharedWith(sponsor);
    if (unshared && deferred && countsForWaiters()) {
      // A rollback says no more about the key than a failure does.
      dropLease(Ending.FAILED, 0);
      afterFailure(load, Ending.FAILED, finish());
      return false;
    }
    if (!unshared) {
      table.waiting.recent.forget(key);
    } else if (countsForWaiters()) {
      table.waiting.recent.onEnded(key, Ending.UNSTORED, load.loadNanos(), false, false);
    }
    FillLease held = lease;
    FillRequest fill = held == null ? null : load.fillRequest(held);
    if (fill == null) {
      hedging.loaded(load, null);
    }
    if (held != null && fill != null) {
      if (!degradedLease && state == State.LOADING) {
        table.leases.leaseEnded(key, held.leaseMillis(), held.renewals(), held.ranOut());
      }
      awaitProof(held);
      table.writer.fill(
          fill,
          requests.markers,
          !degradedLease,
          outcome ->
              serial.execute(
                  () -> {
                    if (outcome == null || outcome == FillOutcome.REFUSED) {
                      load.keepForOutage();
                    }
                    hedging.loaded(load, outcome);
                    // An adopted fill finds the store full only after all of its checks.
                    boolean proven =
                        FillWriter.isProof(outcome)
                            || (outcome == FillOutcome.REFUSED && sponsor instanceof ClaimCall);
                    settle(load, proven && load.mayShare(fill, requests.markers));
                    load.settled.complete(outcome);
                  }));
      return true;
    } else if (held != null && !callers.late().isEmpty() && !load.run().isSkipped() && !unshared) {
      // An invalidation frees the lease, so still owning it is as good a proof as a stored fill.
      awaitProof(held);
      table.writer.confirmAndRelease(
          key,
          held,
          owned ->
              serial.execute(() -> settle(load, owned && load.mayShare(null, requests.markers))));
    } else {
      dropLease(unshared && countsForWaiters() ? Ending.UNSTORED : null, 0);
      if (callers.isEmpty() && background != null && state == State.LOADING) {
        // A refresh whose value can't be stored must not follow each hit.
        quiet(Math.max(Limits.millisRoundedUp(config.coolDown()), UNSTORED_MILLIS));
      } else {
        settle(load, false);
      }
    }
    return false;
  }

  /** A refresh has a value to fall back on, and a private load has no key that others wait for. */
  private boolean countsForWaiters() {
    return mode != Mode.REFRESH && mode != Mode.PRIVATE;
  }

  private void awaitProof(FillLease held) {
    held.end();
    if (state == State.LOADING) {
      state = State.FILLING;
      for (Call<K, V> call : callers.late()) {
        call.beforeFill = true;
      }
    }
  }

  /** Only the interrupted call ends here: the others get a new lease and a new leader. */
  private void onLeaderInterrupted(@Nullable Call<K, V> by, Throwable failure) {
    dropLease();
    attempt = null;
    hedging.leaderLeft();
    if (by == null) {
      background = null;
    } else if (callers.remove(by)) {
      callers.endWait(by, WaitEnd.CANCELLED);
      by.fail(new PaddockInterruptedException("interrupted while loading " + key, failure));
    }
    if (state == State.ABANDONED) {
      finish();
    } else {
      acquire();
    }
  }

  private void onLoadFailed(LoadAttempt<K, V> load, Throwable failure) {
    Call<K, V> sponsor = requireNonNull(load.sponsor);
    // The backoff of a refresh is local, because one in the store would outlast the value.
    Duration coolDown =
        mode == Mode.REFRESH || (sponsor.isDescribed() && Ending.isRefusal(failure))
            ? Duration.ZERO
            : Objects.requireNonNullElse(load.run().ownCoolDown(), config.coolDown());
    Duration retryAfter = lease != null || localOnly || outage ? coolDown : Duration.ZERO;
    load.keepFailure(failure, retryAfter);
    // A backoff is what the application has chosen instead of the waiting rule.
    Ending ending =
        coolDown.isZero() && countsForWaiters() && !table.waiting.sharesUncached(sponsor)
            ? table.waiting.failed(sponsor, failure, load.loadNanos())
            : null;
    dropLease(ending, Limits.millisRoundedUp(coolDown));
    List<Call<K, V>> all = finish();
    if (mode == Mode.REFRESH || !all.contains(sponsor) || table.fallbacks.hasStale(sponsor)) {
      cache.events().refreshFailed(key, failure);
    }
    List<Call<K, V>> waiters = new ArrayList<>();
    for (Call<K, V> call : all) {
      boolean stale = table.fallbacks.hasStale(call);
      callers.endWait(call, stale ? WaitEnd.ANSWERED : WaitEnd.FAILED);
      if (stale
          || call == sponsor
          || (table.waiting.sharesUncached(call) && table.waiting.sharesUncached(sponsor))) {
        table.fallbacks.answer(
            call,
            call == sponsor ? Reason.OWN_LOAD_FAILED : Reason.LOAD_FAILED,
            retryAfter,
            failure);
      } else {
        waiters.add(call);
      }
    }
    afterFailure(load, ending, waiters);
  }

  /** Lets the callers of a finished flight retry together, or load for themselves. */
  private void afterFailure(
      LoadAttempt<K, V> load, @Nullable Ending ending, List<Call<K, V>> waiters) {
    waiters.forEach(call -> callers.endWait(call, WaitEnd.FAILED));
    waiters.removeIf(Call::isGone);
    List<Call<K, V>> again = new ArrayList<>();
    BiConsumer<Call<K, V>, Next> then =
        (call, next) -> {
          if (next.equals(Next.RETRY)) {
            again.add(call);
          } else {
            dismiss(call, next, Ending.FAILED);
          }
        };
    if (ending != null) {
      table.waiting.ended(key, ending, 0, load.loadNanos(), waiters, then);
    } else {
      for (Call<K, V> call : waiters) {
        then.accept(call, call.retried ? Next.ALONE : Next.RETRY);
        call.retried = true;
      }
    }
    if (!again.isEmpty()) {
      table.enter(again, false);
    }
  }

  // ---------------------------------------------------------------- fill

  /**
   * Ends the flight with a value. It goes to all callers who were there when it was offered to the
   * store if that has proven that nothing was invalidated since the load began, else to those that
   * were there before, and to those whom the store has failed.
   */
  private void settle(LoadAttempt<K, V> load, boolean proven) {
    if (state == State.DONE) {
      return;
    }
    lease = null;
    List<Call<K, V>> served = new ArrayList<>(callers.covered());
    List<Call<K, V>> again = new ArrayList<>();
    for (Call<K, V> call : callers.late()) {
      boolean shares =
          (proven && call.beforeFill) || needsNoProof(call, load) || !load.isSharedWith(call);
      (shares ? served : again).add(call);
    }
    List<Call<K, V>> former = hedging.formerWaiters(call -> proven || needsNoProof(call, load));
    finish();
    for (Call<K, V> call : served) {
      deliver(load, call);
    }
    former.stream()
        .filter(load::isSharedWith)
        .forEach(call -> table.share(call, load.result(), () -> {}));
    for (Call<K, V> call : again) {
      call.storeFailed |= localOnly;
      call.missExpected = load.run().isSkipped();
      call.awaitedLoads++;
    }
    startOver(again);
  }

  private void deliver(LoadAttempt<K, V> load, Call<K, V> call) {
    callers.endWait(call, WaitEnd.ANSWERED);
    if (call == load.sponsor) {
      call.answer(LoadedValue.lookup(load.run().value()));
    } else if (!load.isSharedWith(call)) {
      dismiss(call, Next.ALONE, Ending.UNSTORED);
    } else {
      table.share(call, load.result());
    }
  }

  // ---------------------------------------------------------------- end

  private void startOver(List<Call<K, V>> calls) {
    for (Call<K, V> call : calls) {
      callers.endWait(call, WaitEnd.ANSWERED);
    }
    table.reads.startOver(calls);
  }

  private void dropLease() {
    dropLease(null, 0);
  }

  /** Gives the lease back, if there is one. A load beside its holder starts no cool-down. */
  private void dropLease(@Nullable Ending ending, long coolDownMillis) {
    FillLease held = lease;
    lease = null;
    if (held == null) {
      return;
    }
    held.end();
    if (!degradedLease && ending != null) {
      table.writer.release(key, held.owner, ending);
    } else if (!degradedLease) {
      table.writer.release(key, held.owner, coolDownMillis);
    }
  }

  private void leaveAdmission() {
    if (admission != null) {
      admission.leave();
      admission = null;
    }
  }

  private void endLoad(boolean keepBulkhead) {
    LoadAttempt<K, V> load = attempt;
    if (load != null) {
      load.ended(LoadEnd.ABANDONED);
    }
    if (permits != null) {
      permits.end(keepBulkhead);
    }
  }

  private void startTimer(long nanos, Runnable task) {
    cancelTimer();
    timer = engine.schedule(task, nanos);
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  /**
   * Ends the flight.
   *
   * @return the callers, who are to be told afterwards
   */
  private List<Call<K, V>> finish() {
    if (background != null) {
      background.skip();
    }
    // Where a loader still runs its place is given back when that ends.
    endLoad(state == State.LOADING && attempt != null);
    table.remove(key, this);
    table.forget(this);
    leaveAdmission();
    state = State.DONE;
    List<Call<K, V>> all = callers.all();
    callers.clear();
    hedging.close();
    watch.close();
    cancelTimer();
    return all;
  }
}
