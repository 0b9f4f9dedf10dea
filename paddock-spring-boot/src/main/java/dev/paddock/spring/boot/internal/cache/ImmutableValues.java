/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Recognizes values that nobody can change: the JDK's scalars, and records that hold only such. */
public final class ImmutableValues {
  private ImmutableValues() {}

  public static boolean isImmutable(@Nullable Object value) {
    return value == null
        || value instanceof String
        || value instanceof Enum
        || value instanceof UUID
        || value instanceof BigDecimal
        || value instanceof BigInteger
        || ClassUtils.isPrimitiveWrapper(value.getClass())
        || value.getClass().getPackageName().equals("java.time")
        || (value instanceof Record
            && Arrays.stream(value.getClass().getDeclaredFields())
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .allMatch(field -> holdsImmutable(field, value)));
  }

  private static boolean holdsImmutable(Field field, Object owner) {
    return field.trySetAccessible() && isImmutable(ReflectionUtils.getField(field, owner));
  }
}
