/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.Logs;
import java.lang.reflect.Method;
import java.util.concurrent.atomic.AtomicBoolean;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;

/** Warns once if a {@link Leased} method's lock is released before its changes are committed. */
final class JoinedTransactionWarning {
  private final Method method;
  private final Class<?> target;
  private final AtomicBoolean propagationChecked = new AtomicBoolean();

  JoinedTransactionWarning(Method method, Class<?> target) {
    this.method = method;
    this.target = target;
  }

  void warnOnceIfJoined() {
    if (!propagationChecked.getAndSet(true) && joinsCallersTransaction()) {
      Logs.of(Leased.class)
          .warn(
              LeasedMethod.messagePrefix(method)
                  + "it runs in its caller's transaction, and releases the lock before that"
                  + " transaction commits, so the next holder may not see its changes. Move @Leased"
                  + " to the method that begins the transaction, or give this one its own with"
                  + " @Transactional(propagation = REQUIRES_NEW).");
    }
  }

  private boolean joinsCallersTransaction() {
    TransactionDefinition declared =
        new AnnotationTransactionAttributeSource(false).getTransactionAttribute(method, target);
    return declared == null
        || switch (declared.getPropagationBehavior()) {
          case TransactionDefinition.PROPAGATION_REQUIRES_NEW,
              TransactionDefinition.PROPAGATION_NOT_SUPPORTED,
              TransactionDefinition.PROPAGATION_NEVER ->
              false;
          default -> true;
        };
  }
}
