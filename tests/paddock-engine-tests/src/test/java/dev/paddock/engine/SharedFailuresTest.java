/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.THROWABLE;

import dev.paddock.LoadFailedException;
import dev.paddock.internal.SerialExecutor;
import dev.paddock.internal.cache.adopt.Protector;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Tests the exceptions that callers get when they fail with another caller's load. */
@SuppressWarnings("serial") // No exception is serialized.
public final class SharedFailuresTest extends ClaimLoopFixture {
  /** Holds its caller's data in a field, as an HTTP client's exception does. */
  public static final class ResponseException extends RuntimeException {
    final String cookie;

    public ResponseException(String cookie, Throwable cause) {
      super(cause);
      this.cookie = cookie;
    }
  }

  public static final class DriverException extends SQLException {
    public DriverException(String query) {
      super(query, "HY000", 3024);
    }
  }

  /** Cannot be created in a task of the engine. */
  public static final class WitnessException extends RuntimeException {
    public WitnessException(Throwable cause) {
      super(cause);
      if (isInEngineTask()) {
        throw new AssertionError("the engine ran a constructor of the application");
      }
    }

    private static boolean isInEngineTask() {
      return Arrays.stream(new Throwable().getStackTrace())
          .anyMatch(frame -> frame.getClassName().equals(SerialExecutor.class.getName()));
    }
  }

  public static final class ParsingException extends RuntimeException {
    public ParsingException(String id, Throwable cause) {
      super("order " + Integer.parseInt(id), cause);
    }
  }

  static final class HiddenException extends RuntimeException {
    HiddenException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  private static final class PrivateException extends RuntimeException {
    private PrivateException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  static final class SingletonException extends RuntimeException {
    private SingletonException() {
      super("busy");
    }
  }

  @Test
  void listedTypeThatHidesItsConstructor_isSharedAsItIs() {
    start(1);
    Protector.of(nodes.get(0).cache).configureOverload(List.of(SingletonException.class), () -> "");
    Throwable only = new SingletonException();

    assertThat(waitersFailures(() -> only)).containsOnly(only);
  }

  private String secret() {
    return "secret of load " + loads;
  }

  /** Overloads the source, and then sends a herd whose first caller loads. */
  private List<Request> herdInOverload(Supplier<Throwable> failure) {
    source = load -> failure.get();
    traffic(ofSeconds(4));
    fleet.advance(LOAD.multipliedBy(3));
    loads = 0;
    List<Request> herd = herd(5);
    fleet.advance(ofSeconds(1));
    return herd;
  }

  private List<Throwable> waitersFailures(Supplier<Throwable> failure) {
    List<Request> herd = herdInOverload(failure);
    assertThat(loads).isOne();
    assertOwnOutcomes(herd.subList(0, 1), LOAD);
    return herd.subList(1, 5).stream().map(call -> (Throwable) call.answer).toList();
  }

  @Test
  void overload_givesEachWaiterItsOwnExceptionOfTheSameKind_withoutTheLoadersData() {
    start(1);

    List<Throwable> failures =
        waitersFailures(() -> {
          var failure = new IllegalStateException(secret(), new SocketTimeoutException(secret()));
          failure.addSuppressed(new IllegalArgumentException(secret()));
          return failure;
        });

    assertThat(failures)
        .doesNotHaveDuplicates()
        .allSatisfy(failure ->
            assertThat(failure)
                .isExactlyInstanceOf(IllegalStateException.class)
                .hasMessageNotContaining("secret")
                .hasNoSuppressedExceptions()
                .cause()
                .isExactlyInstanceOf(SocketTimeoutException.class)
                .hasMessageNotContaining("secret"));
    assertThat(failures).extracting(Throwable::getCause).doesNotHaveDuplicates();
  }

  @Test
  void blankException_keepsALiteralMessage_andADriversStateAndCode() {
    start(1);

    Throwable failure =
        waitersFailures(
                () -> new IllegalStateException("error.busy", new DriverException(secret())))
            .get(0);

    assertThat(failure)
        .hasMessage("error.busy")
        .cause()
        .isExactlyInstanceOf(SQLException.class)
        .hasMessageNotContaining("secret")
        .extracting("SQLState", "errorCode")
        .containsExactly("HY000", 3024);
  }

  @Test
  void exceptionsThatAreNotPublic_areCopiedToo() {
    start(1);

    List<Throwable> failures =
        waitersFailures(() ->
            new HiddenException(
                secret(), new PrivateException(secret(), new SQLTimeoutException())));

    assertThat(failures)
        .doesNotHaveDuplicates()
        .allSatisfy(failure ->
            assertThat(failure)
                .isExactlyInstanceOf(HiddenException.class)
                .hasMessageNotContaining("secret")
                .cause()
                .isExactlyInstanceOf(PrivateException.class)
                .hasMessageNotContaining("secret"));
  }

  @Test
  void blankException_isNotCreatedInATaskOfTheEngine() {
    start(1);
    Throwable thrown = new WitnessException(new SQLTimeoutException());

    assertThat(waitersFailures(() -> thrown))
        .doesNotContain(thrown)
        .hasOnlyElementsOfType(WitnessException.class);
  }

  @Test
  void exceptionWithFields_isNeverShared_soCallersDoNotWaitInVain() {
    start(1);
    source = load -> new ResponseException(secret(), new SocketTimeoutException());
    traffic(ofSeconds(4));

    List<Request> calls = traffic(ofSeconds(1));
    fleet.advance(ofSeconds(1));

    assertOwnOutcomes(calls, LOAD);
  }

  @Test
  void causeThatCannotBeRebuilt_makesEachWaiterLoad() {
    start(1);

    List<Request> herd =
        herdInOverload(() ->
            new IllegalStateException(
                new ResponseException(secret(), new SocketTimeoutException())));

    assertOwnOutcomes(herd, LOAD.multipliedBy(3));
  }

  @Test
  void driversExceptionWithoutAWrapper_makesEachWaiterLoad() {
    start(1);

    assertOwnOutcomes(herdInOverload(() -> new DriverException(secret())), LOAD.multipliedBy(3));
  }

  @Test
  void constructorThatRejectsTheBlankMessage_makesEachWaiterLoad() {
    start(1);

    List<Request> herd = herdInOverload(() -> new ParsingException("7", new SQLTimeoutException()));

    assertOwnOutcomes(herd, LOAD.multipliedBy(2));
  }

  @Test
  void listedTypeThatCannotBeRebuilt_isSharedAsItIs_unlessItHasAnUnlistedCause() {
    start(1);
    Protector.of(nodes.get(0).cache).configureOverload(List.of(ResponseException.class), () -> "");
    Throwable listed = new ExecutionException(new ResponseException("nobody's", null));

    assertThat(waitersFailures(() -> listed)).containsOnly(listed);
    assertOwnOutcomes(
        herdInOverload(() -> new ResponseException("nobody's", new DriverException(secret()))),
        LOAD.multipliedBy(3));
  }

  /** Returns what a waiter and a later caller get after a failure that starts a backoff. */
  private List<Object> answersInBackoff(Throwable failure) {
    start(1, ofSeconds(20), true);
    source = load -> failure;
    Request waiter = herd(2).get(1);
    fleet.advance(ofSeconds(1));
    Request later = herd(1).get(0);
    assertThat(loads).isOne();
    return List.of(waiter.answer, later.answer);
  }

  @Test
  void failureBackoff_givesEachCallerABlankException() {
    assertThat(answersInBackoff(new IllegalArgumentException(secret())))
        .doesNotHaveDuplicates()
        .allSatisfy(answer ->
            assertThat(answer)
                .asInstanceOf(THROWABLE)
                .isExactlyInstanceOf(IllegalArgumentException.class)
                .hasMessageNotContaining("secret"));
  }

  @Test
  void failureBackoff_afterAnExceptionWithFields_failsCallersWithoutACause() {
    assertThat(answersInBackoff(new ResponseException(secret(), null)))
        .allSatisfy(answer ->
            assertThat(answer)
                .asInstanceOf(THROWABLE)
                .isInstanceOf(LoadFailedException.class)
                .hasNoCause());
  }
}
