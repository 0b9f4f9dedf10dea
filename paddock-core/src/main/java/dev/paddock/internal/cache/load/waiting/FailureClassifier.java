/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.waiting;

import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes an overloaded source from a failure that may be specific to one caller. An overload
 * can fail other callers too, so a match must be reliable. Rules therefore use exception types and
 * error codes, never messages or durations. Types are matched by name, because core depends on none
 * of their libraries.
 *
 * <p>This runs in serialized tasks, so it calls only getters of the JDK and of those libraries. The
 * Spring module's runtime hints list the types whose getters it calls by reflection.
 */
public final class FailureClassifier {
  static final String SQL_EXCEPTION = "java.sql.SQLException";
  static final String GRPC_EXCEPTION = "io.grpc.StatusException";
  static final String GRPC_RUNTIME_EXCEPTION = "io.grpc.StatusRuntimeException";

  private static final int MAX_CAUSES = 20;
  private static final String R2DBC_EXCEPTION = "io.r2dbc.spi.R2dbcException";
  private static final String FAILED_ROLLBACK_EXCEPTION =
      "org.springframework.transaction.TransactionSystemException";
  private static final String HTTP_SERVER_EXCEPTION =
      "org.springframework.web.client.HttpServerErrorException";
  private static final String WEB_CLIENT_EXCEPTION =
      "org.springframework.web.reactive.function.client.WebClientResponseException";

  /** The built-in rules. If a rule that excludes an overload matches, it overrides all others. */
  private static final List<Rule> RULES =
      List.of(
          // Any client
          overloadRule("io.netty.handler.timeout.TimeoutException"),
          overloadRule("java.net.ConnectException"),
          overloadRule("java.net.SocketTimeoutException"),
          overloadRule("java.net.http.HttpTimeoutException"),
          overloadRule("java.util.concurrent.TimeoutException"),

          // Statements and transactions
          overloadRule("io.r2dbc.spi.R2dbcTimeoutException"),
          overloadRule("java.sql.SQLTimeoutException"),
          overloadRule(
              "org.hibernate.TransactionException", FailureClassifier::hasLostItsConnection),
          overloadRule("org.springframework.dao.QueryTimeoutException"),
          overloadRule("org.springframework.transaction.TransactionTimedOutException"),
          sqlOverloadRule("57014", 0), // PostgreSQL's statement_timeout, or a cancelled query
          sqlOverloadRule("HY000", 3024), // MySQL's max_execution_time
          sqlOverloadRule("70100", 1969), // MariaDB's max_statement_time

          // Database pools
          overloadRule("com.alibaba.druid.pool.GetConnectionTimeoutException"),
          overloadRule(SQL_EXCEPTION, FailureClassifier::isFromCommonsPool),
          overloadRule(
              "java.sql.SQLTransientConnectionException", FailureClassifier::isHikariTimeout),
          overloadRule("org.apache.tomcat.jdbc.pool.PoolExhaustedException"),
          overloadRule("org.springframework.jdbc.CannotGetJdbcConnectionException"),
          // Exclude refused logins, which pools and Spring also report with the types above.
          new Rule(false, cause -> sqlState(cause) instanceof String s && s.startsWith("28")),

          // MongoDB
          overloadRule("com.mongodb.MongoExecutionTimeoutException"), // maxTimeMS
          overloadRule("com.mongodb.MongoSocketReadTimeoutException"),
          overloadRule(
              "com.mongodb.MongoTimeoutException"), // timeoutMS, pool wait, server selection
          mongoOverloadRule(462), // IngressRequestRateLimitExceeded

          // HTTP clients and their pools
          overloadRule("java.io.InterruptedIOException", FailureClassifier::isOkHttpCallTimeout),
          overloadRule("org.apache.hc.core5.http.ConnectionRequestTimeoutException"),
          overloadRule("org.apache.http.conn.ConnectTimeoutException"),
          // Reactor Netty throws this at pendingAcquireMaxCount. Its PoolAcquireTimeoutException
          // (pendingAcquireTimeout) needs no rule, because it extends the JDK's TimeoutException.
          overloadRule(
              "reactor.netty.internal.shaded.reactor.pool.PoolAcquirePendingLimitException"),

          // HTTP and gRPC error responses
          overloadRule("feign.FeignException$GatewayTimeout"),
          overloadRule("feign.FeignException$ServiceUnavailable"),
          overloadRule(HTTP_SERVER_EXCEPTION + "$GatewayTimeout"),
          overloadRule(HTTP_SERVER_EXCEPTION + "$ServiceUnavailable"),
          overloadRule(WEB_CLIENT_EXCEPTION + "$GatewayTimeout"),
          overloadRule(WEB_CLIENT_EXCEPTION + "$ServiceUnavailable"),
          grpcOverloadRule("DEADLINE_EXCEEDED"),
          grpcOverloadRule("UNAVAILABLE"));

  /**
   * Generic wrapper exceptions, which warnings omit. If a user copied a wrapper's name from a
   * warning into the list of overload exceptions, every failure would count as an overload.
   */
  private static final List<String> WRAPPER_EXCEPTIONS =
      List.of(
          "java.util.concurrent.CompletionException",
          "java.util.concurrent.ExecutionException",
          "org.springframework.cache.Cache$ValueRetrievalException",
          "org.springframework.cache.interceptor.CacheOperationInvoker$ThrowableWrapper");

  private record Rule(boolean meansOverload, Predicate<Throwable> matches) {}

  /**
   * What the engine needs to know about a failed load.
   *
   * @param overload whether the load timed out or found its source unavailable
   * @param accessDenied whether its caller was denied access, so that no other caller may get the
   *     failure
   * @param exceptionClassNames the class names of the failure and its causes. Warnings show no
   *     messages, which may contain user data
   */
  public record Classification(
      Throwable thrown, boolean overload, boolean accessDenied, List<String> exceptionClassNames) {}

  private FailureClassifier() {}

  static Classification classify(Throwable failure, List<Class<? extends Throwable>> added) {
    List<Throwable> causes = causes(failure);
    boolean denied =
        causes.stream()
            .anyMatch(cause ->
                findClassInHierarchy(cause, FailureClassifier::isSecurityException) != null);
    List<String> types =
        causes.stream()
            .filter(cause -> !isWrapper(cause))
            .map(cause -> cause.getClass().getName())
            .distinct()
            .toList();
    return new Classification(
        failure,
        matchesRules(causes, added) && !denied,
        denied,
        types.isEmpty() ? List.of(failure.getClass().getName()) : types);
  }

  /**
   * Returns whether a load has timed out or found its source unavailable. If a security exception
   * or a refused database login is among the failure's causes, the result is always false. That
   * holds even for the types in {@code overloadTypes}.
   *
   * @param overloadTypes further exception types that the application counts as an overload
   */
  public static boolean isOverload(
      Throwable failure, List<Class<? extends Throwable>> overloadTypes) {
    return classify(failure, overloadTypes).overload();
  }

  static boolean isWrapper(Throwable failure) {
    return WRAPPER_EXCEPTIONS.contains(failure.getClass().getName());
  }

  private static boolean matchesRules(
      List<Throwable> causes, List<Class<? extends Throwable>> overloadTypes) {
    boolean counts = false;
    for (Throwable cause : causes) {
      for (Rule rule : RULES) {
        if (rule.matches.test(cause)) {
          if (!rule.meansOverload) {
            return false;
          }
          counts = true;
        }
      }
      counts |= overloadTypes.stream().anyMatch(type -> type.isInstance(cause));
    }
    return counts;
  }

  private static Rule overloadRule(String type) {
    return overloadRule(type, cause -> true);
  }

  private static Rule overloadRule(String type, Predicate<Throwable> condition) {
    return new Rule(
        true, cause -> findClassInHierarchy(cause, type::equals) != null && condition.test(cause));
  }

  /** Matches an SQL state together with an error code, because codes differ between vendors. */
  private static Rule sqlOverloadRule(String state, Integer code) {
    return new Rule(
        true,
        cause ->
            state.equals(sqlState(cause))
                && (code.equals(invokeGetter(cause, SQL_EXCEPTION, "getErrorCode"))
                    || code.equals(invokeGetter(cause, R2DBC_EXCEPTION, "getErrorCode"))));
  }

  private static Rule mongoOverloadRule(Integer code) {
    return new Rule(
        true, cause -> code.equals(invokeGetter(cause, "com.mongodb.MongoException", "getCode")));
  }

  private static Rule grpcOverloadRule(String code) {
    return new Rule(
        true,
        cause ->
            hasGrpcCode(cause, GRPC_EXCEPTION, code)
                || hasGrpcCode(cause, GRPC_RUNTIME_EXCEPTION, code));
  }

  private static boolean hasGrpcCode(Throwable failure, String type, String code) {
    Object status = invokeGetter(failure, type, "getStatus");
    return status != null
        && invokeGetter(status, "io.grpc.Status", "getCode") instanceof Enum<?> actual
        && actual.name().equals(code);
  }

  private static @Nullable Object sqlState(Throwable failure) {
    Object state = invokeGetter(failure, SQL_EXCEPTION, "getSQLState");
    return state != null ? state : invokeGetter(failure, R2DBC_EXCEPTION, "getSqlState");
  }

  /**
   * Recognizes DBCP2's timeout, whose cause is a plain {@code NoSuchElementException}. Applications
   * throw that type too, so this checks that the pool created the cause. Matching only the end of
   * the pool's class name also covers Tomcat's repackaged copy.
   */
  private static boolean isFromCommonsPool(Throwable failure) {
    Throwable cause = failure.getCause();
    if (cause == null || cause.getClass() != NoSuchElementException.class) {
      return false;
    }
    StackTraceElement[] trace = cause.getStackTrace();
    return trace.length > 0 && trace[0].getClassName().endsWith(".pool2.impl.GenericObjectPool");
  }

  /** Checks where the exception was created, because OkHttp uses the same type for interrupts. */
  private static boolean isOkHttpCallTimeout(Throwable failure) {
    StackTraceElement[] trace = failure.getStackTrace();
    return trace.length > 0
        && trace[0].getClassName().startsWith("okhttp3.")
        && trace[0].getMethodName().equals("timeoutExit");
  }

  /**
   * Recognizes a socket timeout that a failed JPA rollback has hidden. HikariCP closes a connection
   * after a timeout, so the rollback fails without an SQL state, and Spring drops the original
   * exception. Other broken connections match too, which is safe because they are not specific to a
   * caller. A commit that violates a constraint has its own SQL state, and does not match.
   */
  private static boolean hasLostItsConnection(Throwable failure) {
    Throwable cause = failure.getCause();
    return cause != null
        && findClassInHierarchy(cause, SQL_EXCEPTION::equals) != null
        && mayBeConnectionError(cause);
  }

  /**
   * Recognizes HikariCP's pool timeout. The exception type is not enough, because MariaDB uses the
   * same type for statement errors such as a SIGNAL. If an attempt to connect has failed, the pool
   * timeout carries the last failure's cause and SQL state. Otherwise it has no SQL state.
   */
  private static boolean isHikariTimeout(Throwable failure) {
    return failure.getCause() != null || mayBeConnectionError(failure);
  }

  /** SQL states of class 08 mean a connection error. */
  private static boolean mayBeConnectionError(Throwable sqlFailure) {
    return !(sqlState(sqlFailure) instanceof String state) || state.startsWith("08");
  }

  private static boolean isSecurityException(String type) {
    return type.equals("java.lang.SecurityException")
        || type.equals("java.security.GeneralSecurityException")
        || type.startsWith("org.springframework.security.");
  }

  /** Returns a failure and its causes, including the exception that a failed rollback replaced. */
  private static List<Throwable> causes(Throwable failure) {
    List<Throwable> all = new ArrayList<>(List.of(failure));
    for (int i = 0; i < all.size() && all.size() < MAX_CAUSES; i++) {
      Throwable cause = all.get(i).getCause();
      if (cause != null) {
        all.add(cause);
      }
      if (invokeGetter(all.get(i), FAILED_ROLLBACK_EXCEPTION, "getApplicationException")
          instanceof Throwable hidden) {
        all.add(hidden);
      }
    }
    return all;
  }

  static @Nullable Class<?> findClassInHierarchy(Object object, Predicate<String> name) {
    Class<?> type = object.getClass();
    while (type != null && !name.test(type.getName())) {
      type = type.getSuperclass();
    }
    return type;
  }

  /** Calls a getter of the named type. Returns null if the object has another type. */
  static @Nullable Object invokeGetter(Object object, String typeName, String getter) {
    Class<?> type = findClassInHierarchy(object, typeName::equals);
    try {
      return type == null ? null : type.getMethod(getter).invoke(object);
    } catch (ReflectiveOperationException | LinkageError e) {
      // Treat the rule as not matching, because a native image may lack the getter.
      return null;
    }
  }
}
