/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.load.waiting;

import static dev.paddock.internal.cache.load.waiting.FailureClassifier.GRPC_EXCEPTION;
import static dev.paddock.internal.cache.load.waiting.FailureClassifier.GRPC_RUNTIME_EXCEPTION;
import static dev.paddock.internal.cache.load.waiting.FailureClassifier.SQL_EXCEPTION;
import static dev.paddock.internal.cache.load.waiting.FailureClassifier.findClassInHierarchy;
import static dev.paddock.internal.cache.load.waiting.FailureClassifier.invokeGetter;
import static dev.paddock.internal.cache.load.waiting.FailureClassifier.isWrapper;
import static java.util.Objects.requireNonNull;

import java.lang.reflect.Constructor;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Creates the exceptions that other callers get in place of a load's failure, which may hold its
 * caller's request or response. A blank exception has the classes of the failure and its causes,
 * their SQL and gRPC codes, and those messages that are literals.
 */
public final class BlankFailure {
  private static final String MESSAGE = "another call's load of this key has just failed";
  private static final int MAX_CAUSES = 8;

  /** These exceptions may have fields, but are complete if they are given text and a cause. */
  private static final Pattern KNOWN_TYPES =
      Pattern.compile(
          "(java|(javax|jakarta)\\.persistence|org\\.springframework\\.(dao|jdbc|orm|transaction))"
              + "\\..*|org\\.hibernate\\.(exception\\..*|JDBCException|QueryTimeoutException)");

  /** Prefers a public constructor, then one that takes a message, and then a short one. */
  private static final Comparator<Constructor<?>> BEST_CONSTRUCTOR_FIRST =
      Comparator.<Constructor<?>, Boolean>comparing(each -> !Modifier.isPublic(each.getModifiers()))
          .thenComparing(each -> !List.of(each.getParameterTypes()).contains(String.class))
          .thenComparingInt(Constructor::getParameterCount);

  private interface Factory {
    Throwable create() throws ReflectiveOperationException;
  }

  /** How to create one exception with its causes. Only the factory runs the application's code. */
  private record Plan(Class<?> type, Factory factory) {}

  private final Throwable original;
  private final List<Class<? extends Throwable>> listedTypes;

  /**
   * Prepares the replacements of one failure.
   *
   * @param listedTypes the application's overload exceptions. It has declared that they say nothing
   *     about a caller, so one that cannot be rebuilt is shared as it is
   */
  public BlankFailure(Throwable original, List<Class<? extends Throwable>> listedTypes) {
    this.original = original;
    this.listedTypes = listedTypes;
  }

  /** Returns whether {@link #create} should succeed. Calls no constructor, so any task may ask. */
  boolean isPossible() {
    return plan() != null || hasOnlyListedTypes(original, 0);
  }

  /**
   * Returns the exception for one other caller, or null if there is none. Call it on that caller's
   * side, because it runs the constructors of the application's exceptions.
   */
  public @Nullable Throwable create() {
    Plan plan = plan();
    try {
      if (plan != null) {
        return plan.factory.create();
      }
    } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
      // Continue as without a plan, because a constructor may reject the blank message.
    }
    return hasOnlyListedTypes(original, 0) ? original : null;
  }

  private boolean hasOnlyListedTypes(Throwable failure, int depth) {
    Throwable cause = failure.getCause();
    return (isWrapper(failure) || listedTypes.stream().anyMatch(type -> type.isInstance(failure)))
        && (cause == null || (depth < MAX_CAUSES && hasOnlyListedTypes(cause, depth + 1)));
  }

  private @Nullable Plan plan() {
    try {
      return plan(original, 0);
    } catch (LinkageError e) {
      // A field or constructor names a missing class, or a native image hides it.
      return null;
    }
  }

  private static @Nullable Plan plan(Throwable model, int depth) {
    Throwable modelCause = model.getCause();
    Plan cause = modelCause == null || depth == MAX_CAUSES ? null : plan(modelCause, depth + 1);
    String name = model.getClass().getName();
    if (isWrapper(model)) {
      Plan wrapper = cause == null ? null : planConstructorCall(model, cause);
      return wrapper == null ? cause : wrapper;
    }
    if (name.equals(GRPC_EXCEPTION) || name.equals(GRPC_RUNTIME_EXCEPTION)) {
      return new Plan(model.getClass(), () -> newGrpcException(model));
    }
    if (findClassInHierarchy(model, SQL_EXCEPTION::equals) != null) {
      Class<?> jdkType =
          requireNonNull(findClassInHierarchy(model, type -> type.startsWith("java.sql.")));
      // Once something has wrapped a driver's exception, only its state and code matter.
      return depth > 0 || jdkType == model.getClass()
          ? new Plan(jdkType, () -> withCause(newSqlException(jdkType, model), create(cause)))
          : null;
    }
    // Handlers look at the cause of a general exception. One that Spring has translated is enough.
    boolean lacksCause =
        modelCause != null && cause == null && !name.startsWith("org.springframework.");
    return lacksCause || hasOwnFields(model.getClass()) ? null : planConstructorCall(model, cause);
  }

  private static boolean hasOwnFields(Class<?> type) {
    return !KNOWN_TYPES.matcher(type.getName()).matches()
        && (Arrays.stream(type.getDeclaredFields())
                .anyMatch(field -> !Modifier.isStatic(field.getModifiers()))
            || hasOwnFields(type.getSuperclass()));
  }

  private static @Nullable Plan planConstructorCall(Throwable model, @Nullable Plan cause) {
    return Arrays.stream(model.getClass().getDeclaredConstructors())
        .filter(each -> Arrays.stream(each.getParameterTypes()).allMatch(p -> canPass(p, cause)))
        .filter(each -> !isHiddenOnPurpose(each) && each.trySetAccessible())
        .min(BEST_CONSTRUCTOR_FIRST)
        .map(best -> new Plan(model.getClass(), () -> construct(best, model, create(cause))))
        .orElse(null);
  }

  /** A class that hides its constructor controls its instances, as a singleton does. */
  private static boolean isHiddenOnPurpose(Constructor<?> constructor) {
    return Modifier.isPrivate(constructor.getModifiers())
        && !Modifier.isPrivate(constructor.getDeclaringClass().getModifiers());
  }

  private static boolean canPass(Class<?> parameter, @Nullable Plan cause) {
    return parameter == String.class
        || (cause != null
            && Throwable.class.isAssignableFrom(parameter)
            && parameter.isAssignableFrom(cause.type));
  }

  private static @Nullable Throwable create(@Nullable Plan plan)
      throws ReflectiveOperationException {
    return plan == null ? null : plan.factory.create();
  }

  private static Throwable construct(
      Constructor<?> constructor, Throwable model, @Nullable Throwable cause)
      throws ReflectiveOperationException {
    String message = literalOrBlank(model.getMessage());
    Object[] arguments =
        Arrays.stream(constructor.getParameterTypes())
            .map(type -> type == String.class ? message : cause)
            .toArray();
    return withCause((Throwable) constructor.newInstance(arguments), cause);
  }

  /** Keeps a literal, which holds no caller's data and may be a code that a handler looks up. */
  @SuppressWarnings("ReferenceEquality") // Only a literal is the same object as its interned copy.
  private static String literalOrBlank(@Nullable String message) {
    return message != null && new String(message).intern() == message ? message : MESSAGE;
  }

  private static Throwable newSqlException(Class<?> jdkType, Throwable model)
      throws ReflectiveOperationException {
    return (Throwable)
        jdkType
            .getConstructor(String.class, String.class, int.class)
            .newInstance(
                MESSAGE,
                invokeGetter(model, SQL_EXCEPTION, "getSQLState"),
                invokeGetter(model, SQL_EXCEPTION, "getErrorCode"));
  }

  /** Keeps only the status code, without its description or the response's trailers. */
  private static Throwable newGrpcException(Throwable model) throws ReflectiveOperationException {
    Object bareStatus = call(call(call(model, "getStatus"), "getCode"), "toStatus");
    boolean checked = model.getClass().getName().equals(GRPC_EXCEPTION);
    return (Throwable) call(bareStatus, checked ? "asException" : "asRuntimeException");
  }

  private static Object call(Object target, String method) throws ReflectiveOperationException {
    return target.getClass().getMethod(method).invoke(target);
  }

  private static Throwable withCause(Throwable blank, @Nullable Throwable cause) {
    try {
      return blank.getCause() == null && cause != null ? blank.initCause(cause) : blank;
    } catch (IllegalStateException causeIsFixed) {
      return blank;
    }
  }
}
