/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.adoption.programs;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** A few steps on two keys that no other program uses. */
record Program(List<String> keys, List<Step> steps) {
  enum Action {
    FIND,
    FIND_SYNC,
    FIND_UNLESS_DRAFT,
    SAVE,
    DELETE,
    DELETE_ALL,
    DIRECT_PUT,
    DIRECT_EVICT;

    boolean reads() {
      return compareTo(SAVE) < 0;
    }

    boolean puts() {
      return this == SAVE || this == DIRECT_PUT;
    }

    boolean evicts() {
      return this == DELETE || this == DELETE_ALL || this == DIRECT_EVICT;
    }
  }

  /** How a cacheable method ends. A draft is made by changing the result of its nested read. */
  enum Result {
    TEXT,
    DRAFT,
    EXCEPTION,
    NULL,
    UNWRITABLE
  }

  enum Transaction {
    NONE,
    COMMITS,
    ROLLS_BACK
  }

  /** A call that writes or returns {@code text}. A read makes the nested calls if it misses. */
  record Call(Action action, String key, String text, Result result, List<Call> nested) {
    Stream<Call> withNested() {
      return Stream.concat(Stream.of(this), nested.stream());
    }

    boolean makesNestedWrite() {
      return nested.stream().anyMatch(call -> !call.action.reads());
    }

    @Override
    public String toString() {
      return action + " " + key + " " + text + (action.reads() ? " " + result + " " + nested : "");
    }
  }

  record Step(Transaction transaction, List<Call> calls) {
    Stream<Call> allCalls() {
      return calls.stream().flatMap(Call::withNested);
    }

    /**
     * Returns whether Paddock may skip a loaded value that plain Spring stores:
     *
     * <ul>
     *   <li>A load that writes its own key stores nothing if an earlier load has held the lease.
     *   <li>A rollback evicts what its transaction has evicted and loaded.
     *   <li>A value that waits for the commit is dropped if its key is written or loaded meanwhile,
     *       and keeps a {@code sync} method's value out until then.
     * </ul>
     */
    boolean mayStoreLess(CacheSetup setup) {
      if (calls.stream().anyMatch(Call::makesNestedWrite)) {
        return true;
      }
      List<Action> actions = allCalls().map(Call::action).toList();
      if (setup != CacheSetup.TRANSACTION_AWARE) {
        return transaction == Transaction.ROLLS_BACK && actions.stream().anyMatch(Action::evicts);
      }
      return transaction != Transaction.NONE
          && actions.size() > 1
          && actions.stream().anyMatch(action -> action != Action.FIND_SYNC);
    }
  }

  static Program draw(Random random, CacheSetup setup, int number) {
    Generator generator = new Generator(random, setup, List.of("a" + number, "b" + number));
    return new Program(generator.keys, Stream.generate(generator::step).limit(3).toList());
  }

  private static final class Generator {
    private static final List<Action> READS =
        Stream.of(Action.values()).filter(Action::reads).toList();
    private static final List<Action> WRITES =
        Stream.of(Action.values()).filter(action -> !action.reads()).toList();
    private static final List<Action> ANNOTATED_WRITES =
        List.of(Action.SAVE, Action.DELETE, Action.DELETE_ALL);

    private final Random random;
    private final CacheSetup setup;
    private final List<String> keys;
    private int texts;

    Generator(Random random, CacheSetup setup, List<String> keys) {
      this.random = random;
      this.setup = setup;
      this.keys = keys;
    }

    Step step() {
      Transaction transaction = oneOf(List.of(Transaction.values()));
      int count = transaction == Transaction.NONE ? 1 : 1 + random.nextInt(4);
      return new Step(transaction, Stream.generate(() -> call(transaction)).limit(count).toList());
    }

    private Call call(Transaction transaction) {
      String key = key();
      Action read = oneOf(READS);
      return switch (random.nextInt(3)) {
        case 0 -> write(WRITES, key);
        case 1 -> read(read, key, List.of());
        default -> read(read, key, nestedCalls(read, key, transaction));
      };
    }

    /** Reads the key only once, because a second nested read would hit only in plain Spring. */
    private List<Call> nestedCalls(Action outer, String key, Transaction transaction) {
      boolean deferred = setup == CacheSetup.TRANSACTION_AWARE && transaction != Transaction.NONE;
      // In plain Spring, a nested result that waits for the commit replaces its caller's.
      Action read = deferred && outer == Action.FIND_SYNC ? outer : oneOf(READS);
      List<Call> calls = new ArrayList<>(List.of(read(read, key, List.of())));
      if (random.nextBoolean()) {
        // Before the commit, Paddock sees no direct write, and does not know an annotated one's
        // key.
        Call write = deferred ? write(ANNOTATED_WRITES, key) : write(WRITES, key());
        calls.add(random.nextInt(4) == 0 ? 0 : 1, write);
      }
      return calls;
    }

    private Call read(Action action, String key, List<Call> nested) {
      List<Result> results = new ArrayList<>(List.of(Result.TEXT, Result.DRAFT, Result.EXCEPTION));
      if (setup != CacheSetup.LENIENT) {
        results.add(Result.NULL);
      } else if (nested.isEmpty()) {
        // If an outer method's put fails, only plain Spring has stored the nested result.
        results.addAll(List.of(Result.NULL, Result.UNWRITABLE));
      }
      return new Call(action, key, "t" + texts++, oneOf(results), nested);
    }

    private Call write(List<Action> actions, String key) {
      return new Call(oneOf(actions), key, "t" + texts++, Result.TEXT, List.of());
    }

    /** Prefers the first key, so that most calls meet. */
    private String key() {
      return keys.get(random.nextInt(5) == 0 ? 1 : 0);
    }

    private <T> T oneOf(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }
  }
}
