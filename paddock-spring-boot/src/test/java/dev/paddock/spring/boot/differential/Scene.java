/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import static dev.paddock.spring.boot.differential.Application.oneOf;

import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.differential.Action.Kind;
import dev.paddock.spring.boot.differential.Application.Transactions;
import dev.paddock.spring.boot.differential.Setup.Feature;
import dev.paddock.spring.boot.differential.Step.Trait;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Generates the steps for one cache (a scene). Uniformly random steps rarely form a race, so a
 * scene follows a fixed outline, with random steps in between. Most steps use one key (the hot key)
 * of one tenant on one instance.
 *
 * <p>Scenes mix reads, puts, evictions and clears with slow, failing and cancelled loads, also in
 * transactions that commit, roll back or fail at the commit. Deletes with a plain {@code DEL} come
 * singly, in bursts, before a commit, after an eviction or from the cached method, but never during
 * a fault.
 */
final class Scene {
  private static final String HOT = "a";
  static final List<String> ROWS = List.of(HOT, "b", "c", "d", "e");

  private final SplittableRandom random;
  private final Application application;
  private final String cache;
  private final List<Step> steps;
  private final int home;
  private final int homeTenant;
  private final Set<String> keys = new TreeSet<>();
  private final List<Step.Start> held = new ArrayList<>();
  private boolean inTransaction;
  private boolean mayRollBack;

  Scene(SplittableRandom random, Application application, String cache, List<Step> steps) {
    this.random = random;
    this.application = application;
    this.cache = cache;
    this.steps = steps;
    this.home = random.nextInt(application.instances());
    this.homeTenant = anyTenant();
    this.mayRollBack = application.setup().rollsBack();
  }

  void draw() {
    prepareRefresh();
    if (application.setup().rollsBack() && random.nextInt(4) > 0) {
      longTransaction();
      finish();
      return;
    }
    switch (random.nextInt(6)) {
      case 0 -> writeDuringLoad();
      case 1 -> loadDuringTransaction();
      case 2 -> writeFromLoad();
      case 3 -> herd();
      case 4 -> repeat(3, () -> start(action(Kind.READ, Action.ABSENT + random.nextInt(4))));
      default -> repeat(8, this::anything);
    }
    finish();
  }

  /** Reads the hot key until each instance knows its TTL, so that the next hit starts a refresh. */
  private void prepareRefresh() {
    for (int i = 0; application.refreshes() && i < 2 * application.instances(); i++) {
      start(on(i / 2, homeTenant, action(Kind.READ, HOT)));
    }
  }

  /**
   * Generates a scene in which rows change and their values are deleted directly in Redis. Most
   * keys have been loaded before.
   */
  void drawDeletes() {
    prepareRefresh();
    if (random.nextInt(6) > 0) {
      read();
    }
    switch (random.nextInt(8)) {
      case 0 -> singleDelete();
      case 1, 2, 3 -> burstOfDeletes();
      case 4, 5 -> deleteBeforeCommit();
      case 6 -> deleteFromLoad();
      default ->
          repeat(
              8,
              () -> oneOf(random, (Runnable) this::anything, this::delete, this::readOrHold).run());
    }
    sometimes(this::read);
    finish();
  }

  /** Generates a scene in which a key is read after its delete, with or without a receipt. */
  void drawReadBacks() {
    mayRollBack = true;
    prepareRefresh();
    read();
    if (random.nextBoolean()) {
      delete();
      start(atHome(Kind.READ));
      if (random.nextBoolean()) {
        start(action(Kind.EVICT, HOT));
      }
    }
    if (!application.shape().blocks() || application.transactions() == Transactions.NONE) {
      deleteAfterEviction();
    } else {
      switch (random.nextInt(8)) {
        case 0 -> deleteAfterEviction();
        case 1 -> transactionsShareColdKeys();
        case 2, 3, 4 -> readBack();
        default -> slowReadBack();
      }
    }
    sometimes(this::read);
    finish();
  }

  void drawAround(Fault fault) {
    read();
    // Deletes never happen during a fault, but the load after this delete may run into the fault.
    sometimes(this::delete);
    sometimes(this::anything);
    steps.add(new Step.Break(fault));
    if (fault == Fault.STALL && random.nextInt(3) == 0) {
      ROWS.forEach(key -> start(action(Kind.READ, key), Trait.CONCURRENT));
    } else if (fault != Fault.REPOINT && fault != Fault.REBUILD) {
      start(fault == Fault.NO_KEYS ? action(Kind.CLEAR, HOT) : write());
      sometimes(() -> start(action(Kind.PUT, key())));
      switch (random.nextInt(4)) {
        case 0, 1 -> read();
        // Use a failing read, whose load cannot store a value that would hide a lost put.
        case 2 -> start(action(Kind.READ, HOT), Trait.FAILING);
        default -> {}
      }
    }
    steps.add(new Step.Heal(fault));
    if (fault.losesWrites() || random.nextBoolean()) {
      sometimes(this::read);
      start(write());
      read();
    }
    sometimes(() -> start(action(Kind.PUT, oneOf(random, HOT, "c"))));
    sometimes(this::anything);
    sometimes(this::read);
    finish();
  }

  /**
   * Generates a scene in which several callers wait for a load. That load may fail or be vetoed,
   * and so may the loads that the waiters then run.
   */
  void drawCrowd() {
    String key = oneOf(random, HOT, HOT, Action.ABSENT);
    if (application.setup().has(Feature.POLICIES)) {
      start(action(Kind.EVICT, HOT));
    }
    List<Trait> usual = ending();
    join(key, usual, Trait.HELD);
    repeat(4, () -> join(key, random.nextInt(4) == 0 ? ending() : usual, Trait.CONCURRENT));
    join(key, ending());
    endHeldLoad();
    join(key, List.of());
    finish();
  }

  private List<Trait> ending() {
    boolean vetoes = application.unless() && !application.setup().isPlainAside();
    return oneOf(
        random,
        List.of(),
        vetoes ? List.of(Trait.VETOED) : List.of(),
        List.of(Trait.FAILING),
        List.of(Trait.FAILING),
        List.of(Trait.FORBIDDEN));
  }

  private void join(String key, List<Trait> ending, Trait... traits) {
    Action read = on(random.nextInt(application.instances()), anyTenant(), action(Kind.READ, key));
    start(read, Stream.concat(ending.stream(), Stream.of(traits)).toArray(Trait[]::new));
  }

  private void writeDuringLoad() {
    start(action(Kind.READ, HOT), Trait.HELD);
    sometimes(this::anything);
    start(write());
    sometimes(this::read);
    endHeldLoad();
    read();
  }

  private void loadDuringTransaction() {
    sometimes(this::read);
    inTransaction(write());
    sometimes(this::anything);
    start(action(Kind.READ, HOT), Trait.HELD);
    if (inTransaction && application.shape().blocks()) {
      // The transaction reads its own change, which the held load cannot have seen.
      inTransaction(atHome(Kind.READ));
    }
    commit();
    sometimes(this::read);
    endHeldLoad();
    read();
  }

  /**
   * Adds a transaction with several calls. Few steps follow, because a later write would hide the
   * effect of its commit or rollback.
   */
  private void longTransaction() {
    sometimes(this::read);
    for (int calls = 2 + random.nextInt(4); calls > 0; calls--) {
      boolean reads = application.shape().blocks() && random.nextInt(5) < 2;
      inTransaction(reads ? action(Kind.READ, key()) : write());
      if (random.nextInt(5) == 0) {
        anything();
      }
    }
    commit();
    sometimes(() -> start(action(oneOf(random, Kind.READ, Kind.READ, Kind.PUT), key())));
  }

  private void writeFromLoad() {
    nested();
    read();
    sometimes(this::anything);
  }

  private void herd() {
    String key = oneOf(random, HOT, HOT, Action.ABSENT);
    if (random.nextBoolean()) {
      start(action(Kind.READ, key), Trait.HELD, Trait.FAILING);
    } else {
      start(action(Kind.READ, key), Trait.HELD);
    }
    repeat(2, () -> start(action(Kind.READ, key), Trait.CONCURRENT));
    start(action(Kind.READ, key));
    sometimes(this::anything);
    endHeldLoad();
  }

  private void singleDelete() {
    delete();
    // An eviction through the cache also revokes loads, which the plain delete does not.
    sometimes(() -> start(action(Kind.EVICT, HOT)));
    herd();
  }

  /** Adds several deletes, each during a load: the first load, or one that a waiter has started. */
  private void burstOfDeletes() {
    delete();
    start(action(Kind.READ, HOT), Trait.HELD);
    for (int more = oneOf(random, 1, 1, 2, 2, 5); more > 0; more--) {
      if (random.nextInt(5) == 0) {
        anything();
      }
      delete();
      readOrHold();
      if (!held.isEmpty() && random.nextInt(4) > 0) {
        end(held.get(0));
      }
    }
  }

  private void deleteBeforeCommit() {
    inTransaction(action(Kind.DELETE, HOT));
    start(action(Kind.READ, HOT), Trait.HELD);
    sometimes(this::anything);
    commit();
    readOrHold();
    sometimes(this::read);
    endHeldLoad();
  }

  private void deleteAfterEviction() {
    start(action(Kind.EVICT, HOT));
    start(action(Kind.READ, HOT), Trait.HELD);
    delete();
    read();
    endHeldLoad();
  }

  /**
   * Adds steps in which a transaction reads the row it changed, after other callers missed the key.
   */
  private void readBack() {
    inTransaction(action(Kind.DELETE, HOT));
    start(action(Kind.READ, HOT), Trait.HELD);
    sometimes(this::readOrHold);
    if (random.nextInt(5) == 0) {
      anything();
    }
    inTransaction(action(Kind.READ, HOT));
    sometimes(this::endHeldLoad);
    sometimes(() -> inTransaction(action(Kind.READ, HOT)));
    commit();
    endHeldLoad();
  }

  /**
   * Adds steps in which other callers miss the key while a transaction reads the row it changed.
   */
  private void slowReadBack() {
    inTransaction(action(Kind.DELETE, HOT));
    sometimes(() -> start(action(Kind.READ, HOT), Trait.HELD));
    start(atHome(Kind.READ), Trait.IN_TRANSACTION, Trait.HELD);
    Step.Start own = held.remove(held.size() - 1);
    if (random.nextBoolean()) {
      Action other = action(Kind.READ, HOT);
      start(other, Trait.IN_TRANSACTION, Trait.SECOND);
      commit(other, Trait.SECOND);
    } else {
      readOrHold();
    }
    sometimes(this::endHeldLoad);
    steps.add(new Step.Release(own.id()));
    commit();
  }

  /** Adds two transactions that each load one key, and then read the other transaction's key. */
  private void transactionsShareColdKeys() {
    Action other = action(Kind.READ, "b");
    inTransaction(action(Kind.READ, "c"));
    start(other, Trait.IN_TRANSACTION, Trait.SECOND);
    inTransaction(action(Kind.READ, "b"));
    start(
        on(other.instance(), other.tenant(), action(Kind.READ, "c")),
        Trait.IN_TRANSACTION,
        Trait.SECOND);
    sometimes(this::commit);
    commit(other, Trait.SECOND);
  }

  /** Adds concurrent reads whose cached methods delete their own key. */
  private void deleteFromLoad() {
    for (int callers = 1 + random.nextInt(4); callers > 0; callers--) {
      Action read = action(Kind.READ, HOT);
      add(read, on(read.instance(), read.tenant(), action(Kind.DELETE, HOT)), Trait.CONCURRENT);
    }
    read();
  }

  private void delete() {
    start(action(Kind.DELETE, HOT));
  }

  private void readOrHold() {
    if (random.nextBoolean()) {
      read();
    } else {
      start(action(Kind.READ, HOT), Trait.HELD);
    }
  }

  private void anything() {
    switch (random.nextInt(12)) {
      case 0 -> start(action(Kind.READ, key()), Trait.HELD);
      case 1 -> start(action(Kind.READ, key()), Trait.FAILING);
      case 2 -> endHeldLoad();
      case 3 -> nested();
      case 4 ->
          inTransaction(
              application.shape().blocks() && random.nextBoolean()
                  ? action(Kind.READ, key())
                  : write());
      case 5 -> commit();
      case 6 -> {
        start(action(Kind.CLEAR, HOT));
        start(action(Kind.PUT, "d"));
      }
      case 7, 8 -> start(write());
      default -> start(action(Kind.READ, key()));
    }
  }

  private void read() {
    start(action(Kind.READ, HOT));
  }

  private Action write() {
    return action(oneOf(random, Kind.PUT, Kind.PUT, Kind.EVICT, Kind.EVICT, Kind.CLEAR), key());
  }

  private void nested() {
    Action read = action(Kind.READ, HOT);
    Action write = random.nextBoolean() ? action(Kind.EVICT, HOT) : write();
    add(read, on(read.instance(), read.tenant(), write));
  }

  private void inTransaction(Action action) {
    if (application.transactions() == Transactions.NONE) {
      start(action);
    } else {
      inTransaction = true;
      start(on(home, homeTenant, action), Trait.IN_TRANSACTION);
    }
  }

  private void commit() {
    if (inTransaction) {
      inTransaction = false;
      commit(atHome(Kind.COMMIT));
    }
  }

  /** Adds a step that ends the open transaction of the action's instance and tenant. */
  private void commit(Action of, Trait... traits) {
    List<Trait> all = new ArrayList<>(List.of(traits));
    all.add(Trait.IN_TRANSACTION);
    if (mayRollBack && random.nextBoolean()) {
      all.add(oneOf(random, Trait.ROLLED_BACK, Trait.FAILING));
    }
    start(on(of.instance(), of.tenant(), atHome(Kind.COMMIT)), all.toArray(Trait[]::new));
  }

  private void endHeldLoad() {
    if (!held.isEmpty()) {
      maybeSwitch();
      end(held.get(random.nextInt(held.size())));
    }
  }

  private void end(Step.Start load) {
    held.remove(load);
    steps.add(random.nextInt(4) == 0 ? new Step.Cancel(load.id()) : new Step.Release(load.id()));
  }

  private void finish() {
    commit();
    while (!held.isEmpty()) {
      endHeldLoad();
    }
    steps.add(new Step.Audit(cache, List.copyOf(keys)));
  }

  private String key() {
    return random.nextInt(6) == 0 ? "b" : HOT;
  }

  private Action action(Kind kind, String key) {
    keys.add(key);
    int instance = random.nextInt(3) == 0 ? random.nextInt(application.instances()) : home;
    int tenant =
        application.setup().hasTenants() && random.nextBoolean() ? anyTenant() : homeTenant;
    boolean lacksClear = kind == Kind.CLEAR && application.setup().isPlainAside();
    return new Action(lacksClear ? Kind.EVICT : kind, instance, tenant, cache, key);
  }

  private Action atHome(Kind kind) {
    return new Action(kind, home, homeTenant, cache, HOT);
  }

  private int anyTenant() {
    return application.setup().hasTenants()
        ? Tenants.ALL.get(random.nextInt(Tenants.ALL.size()))
        : Tenants.NONE;
  }

  private static Action on(int instance, int tenant, Action action) {
    return new Action(action.kind(), instance, tenant, action.cache(), action.key());
  }

  private void start(Action action, Trait... traits) {
    add(action, null, traits);
  }

  private void add(Action action, @Nullable Action nested, Trait... traits) {
    maybeSwitch();
    Set<Trait> set = EnumSet.noneOf(Trait.class);
    set.addAll(List.of(traits));
    if (action.kind() == Kind.EVICT
        && application.setup().has(Feature.POLICIES)
        && application.healthy()
        && random.nextBoolean()) {
      set.add(Trait.VETOED);
    }
    Step.Start step = new Step.Start(steps.size(), action, set, nested);
    steps.add(step);
    if (step.is(Trait.HELD)) {
      held.add(step);
    }
  }

  private void maybeSwitch() {
    if (application.setup().has(Feature.SWITCH) && random.nextInt(4) == 0) {
      ProtectionMode mode =
          random.nextBoolean()
              ? ProtectionMode.ON
              : oneOf(random, ProtectionMode.OBSERVE, ProtectionMode.OFF);
      steps.add(new Step.Switch(random.nextInt(application.instances()), mode));
    }
  }

  private void sometimes(Runnable step) {
    if (random.nextInt(5) < 2) {
      step.run();
    }
  }

  private static void repeat(int times, Runnable step) {
    for (int i = 0; i < times; i++) {
      step.run();
    }
  }
}
