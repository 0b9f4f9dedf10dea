/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.sharing;

import static java.util.Objects.requireNonNull;
import static org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils.qualifiedBeanOfType;

import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.Beans;
import dev.paddock.spring.boot.internal.context.CurrentTransaction;
import java.lang.reflect.Method;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Finds out whether a {@link Leased} method joins its caller's transaction. */
public final class TransactionJoin {
  private static final @Nullable Method IS_TEST_TRANSACTION_ACTIVE = findTestTransactionCheck();

  /** What the method's {@code @Transactional} says about joining. */
  private record Declaration(boolean propagationJoins, BooleanSupplier managerHasTransaction) {
    static final Declaration JOINS_ANY = new Declaration(true, () -> true);
    static final Declaration JOINS_NONE = new Declaration(false, () -> false);
  }

  private final Supplier<Declaration> declaration;

  public TransactionJoin(Method method, Class<?> target, ConfigurableBeanFactory beans) {
    this.declaration = Beans.memoize(() -> readDeclaration(method, target, beans));
  }

  /** Returns whether the method joins a read-write transaction of this thread. */
  public boolean joinsThreadsTransaction() {
    return CurrentTransaction.isReadWrite()
        && declaration.get().managerHasTransaction().getAsBoolean()
        && !isInTestTransaction();
  }

  /** Returns whether the method sets this thread's transaction aside, with its JPA session. */
  boolean suspendsThreadsTransaction() {
    return TransactionSynchronizationManager.isActualTransactionActive()
        && !declaration.get().propagationJoins();
  }

  /** Ignores which manager the method names, because keeping the lock is the safe side. */
  public boolean joinsReactiveTransaction() {
    return declaration.get().propagationJoins();
  }

  /** A test's transaction has no counterpart in production, where the call would unlock. */
  private static boolean isInTestTransaction() {
    return IS_TEST_TRANSACTION_ACTIVE != null
        && Boolean.TRUE.equals(ReflectionUtils.invokeMethod(IS_TEST_TRANSACTION_ACTIVE, null));
  }

  private static @Nullable Method findTestTransactionCheck() {
    String type = "org.springframework.test.context.transaction.TestTransaction";
    ClassLoader loader = TransactionJoin.class.getClassLoader();
    return ClassUtils.isPresent(type, loader)
        ? ClassUtils.getStaticMethod(ClassUtils.resolveClassName(type, loader), "isActive")
        : null;
  }

  private static Declaration readDeclaration(
      Method method, Class<?> target, ConfigurableBeanFactory beans) {
    try {
      var attributes = new AnnotationTransactionAttributeSource(false);
      attributes.setEmbeddedValueResolver(new EmbeddedValueResolver(beans));
      TransactionAttribute declared = attributes.getTransactionAttribute(method, target);
      if (declared == null) {
        return Declaration.JOINS_ANY;
      }
      return switch (declared.getPropagationBehavior()) {
        case TransactionDefinition.PROPAGATION_REQUIRES_NEW,
            TransactionDefinition.PROPAGATION_NOT_SUPPORTED,
            TransactionDefinition.PROPAGATION_NEVER ->
            Declaration.JOINS_NONE;
        default -> new Declaration(true, newManagerCheck(declared.getQualifier(), beans));
      };
    } catch (RuntimeException e) {
      // Leave a bad attribute or a missing manager for Spring's transaction advice to report.
      return Declaration.JOINS_ANY;
    }
  }

  /** Returns a check of whether the named manager may have a transaction already. */
  private static BooleanSupplier newManagerCheck(
      @Nullable String name, ConfigurableBeanFactory beans) {
    if (name == null || name.isEmpty()) {
      return () -> true;
    }
    TransactionManager manager = qualifiedBeanOfType(beans, TransactionManager.class, name);
    if (manager instanceof ResourceTransactionManager local) {
      Object resource = requireNonNull(local.getResourceFactory());
      return () -> TransactionSynchronizationManager.hasResource(resource);
    }
    return () -> manager instanceof PlatformTransactionManager;
  }
}
