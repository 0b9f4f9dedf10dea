/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.simulation.fleet;

import dev.paddock.internal.cache.adopt.Protector;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Set;

/**
 * Makes the engine treat callers as blocking, although a run has only one thread. Only a blocking
 * caller can use its own database connection for a load.
 */
public final class BlockingCallers {
  private static final Set<String> CLAIM_METHOD_NAMES =
      Set.of("claim", "claimInPlaceOf", "claimInProcess", "claimStale");

  private BlockingCallers() {}

  /** Returns a proxy that passes {@code blocking = true} when it asks for a lease or a permit. */
  public static Protector of(Protector protector) {
    InvocationHandler handler =
        (_, method, args) -> {
          if (method.getName().equals("acquirePermit")) {
            args[0] = true;
          } else if (CLAIM_METHOD_NAMES.contains(method.getName())) {
            args[1] = true;
          }
          return method.invoke(protector, args);
        };
    return (Protector)
        Proxy.newProxyInstance(
            Protector.class.getClassLoader(), new Class<?>[] {Protector.class}, handler);
  }
}
