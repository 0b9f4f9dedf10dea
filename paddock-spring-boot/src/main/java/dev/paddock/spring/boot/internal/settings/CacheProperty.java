/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import static java.lang.annotation.ElementType.METHOD;
import static java.lang.annotation.RetentionPolicy.RUNTIME;
import static java.util.Objects.requireNonNull;
import static org.springframework.util.ReflectionUtils.invokeMethod;

import dev.paddock.CacheBuilder;
import dev.paddock.CacheConfiguration;
import dev.paddock.Otherwise;
import java.beans.PropertyDescriptor;
import java.lang.annotation.Retention;
import java.lang.annotation.Target;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.core.Conventions;
import org.springframework.util.ClassUtils;
import org.springframework.util.unit.DataSize;

/**
 * A property under {@code paddock.defaults} or {@code paddock.caches.<name>}, as the annotations on
 * its getter in {@link CacheSettings} describe it.
 *
 * @param readers the kinds of cache on which the property has an effect
 * @param setsOption whether the value goes to the engine; if not, the Spring module reads it itself
 */
public record CacheProperty(
    String name, Method getter, Set<Kind> readers, Set<Trait> traits, boolean setsOption) {

  /** A kind of cache. The first three share an engine, whose options are those of ADOPTED. */
  public enum Kind {
    ADOPTED,
    CACHE_ASIDE,
    COORDINATED,
    OWN
  }

  /** A rule that holds for only some properties. */
  public enum Trait {
    /**
     * Only Paddock's own manager takes it from {@code paddock.defaults}, so that a default never
     * changes an application's entries or makes its reads lag.
     */
    BY_NAME,
    /** It matters only on a method's first cache, where the callers read and wait. */
    FIRST_CACHE,
    /** It configures a near cache. An adopted cache keeps its copies outside the engine. */
    NEAR,
    /** It decides whether Paddock handles a cache, so it also counts for an unprotected one. */
    SWITCH
  }

  /** Names the kinds of cache that read a property. */
  @Retention(RUNTIME)
  @Target(METHOD)
  @interface AppliesTo {
    Kind[] value();
  }

  /** Names the special rules that hold for a property. */
  @Retention(RUNTIME)
  @Target(METHOD)
  @interface Traits {
    Trait[] value();
  }

  /**
   * Passes a property's value to the {@link CacheBuilder} method of the same name, and shows the
   * {@link CacheConfiguration} component of that name in the actuator.
   */
  @Retention(RUNTIME)
  @Target(METHOD)
  @interface SetsOption {}

  static CacheProperty of(PropertyDescriptor property) {
    Method getter = property.getReadMethod();
    Traits traits = getter.getAnnotation(Traits.class);
    return new CacheProperty(
        DataObjectPropertyName.toDashedForm(property.getName()),
        getter,
        Set.of(requireNonNull(getter.getAnnotation(AppliesTo.class)).value()),
        traits == null ? Set.of() : Set.of(traits.value()),
        getter.isAnnotationPresent(SetsOption.class));
  }

  /** Returns null if the property is not set, or exists only for single caches. */
  @Nullable Object valueIn(CacheSettings settings) {
    return getter.getDeclaringClass().isInstance(settings) ? invokeMethod(getter, settings) : null;
  }

  /** Passes a value to the engine. Only an option with another name or type needs a case. */
  void setOption(CacheBuilder<Object, Object> builder, Object value) {
    switch (name) {
      case "always-fresh" -> setAlwaysFresh(builder, (Boolean) value);
      case "compress-above" -> builder.compressAbove(toIntBytes((DataSize) value));
      case "max-value-size" -> builder.maxValueBytes(toIntBytes((DataSize) value));
      case "otherwise" -> setOtherwise(builder, (PaddockProperties.Otherwise) value);
      default -> {
        Class<?> unboxed = MethodType.methodType(getter.getReturnType()).unwrap().returnType();
        invokeMethod(ClassUtils.getMethod(CacheBuilder.class, javaName(), unboxed), builder, value);
      }
    }
  }

  /** Returns the engine's value of the option for the actuator, or null to show none. */
  @Nullable Object effectiveValue(CacheConfiguration<?, ?> configuration) {
    return switch (name) {
      case "always-fresh" -> !configuration.staleAllowed();
      case "enabled" -> null;
      case "lease-time" -> configuration.leaseMeasured() ? "measured" : configuration.leaseTime();
      case "max-value-size" -> configuration.maxValueBytes();
      case "near-max-entries" -> configuration.nearMaximum();
      case "otherwise" -> describeOtherwise(configuration);
      default ->
          invokeMethod(ClassUtils.getMethod(CacheConfiguration.class, javaName()), configuration);
    };
  }

  private String javaName() {
    return Conventions.attributeNameToPropertyName(name);
  }

  private static void setAlwaysFresh(CacheBuilder<Object, Object> builder, boolean on) {
    if (on) {
      builder.alwaysFresh();
    }
  }

  /**
   * Applies {@code otherwise}, except for {@code run-method}, which {@code AdoptedOptions} handles.
   */
  private static void setOtherwise(
      CacheBuilder<Object, Object> builder, PaddockProperties.Otherwise choice) {
    if (choice == PaddockProperties.Otherwise.FAIL) {
      builder.otherwise(Otherwise.fail());
    } else if (choice == PaddockProperties.Otherwise.LOAD_DEGRADED) {
      builder.otherwise(Otherwise.loadDegraded());
    }
  }

  private static String describeOtherwise(CacheConfiguration<?, ?> configuration) {
    return switch (configuration.otherwise()) {
      case Otherwise.UseFallback<?, ?> _ -> "fallback";
      case Otherwise.Fail<?, ?> _ -> "fail";
      case Otherwise.LoadDegraded<?, ?> _ -> "load-degraded";
    };
  }

  private static int toIntBytes(DataSize size) {
    long bytes = size.toBytes();
    if (bytes < 0 || bytes > Integer.MAX_VALUE) {
      throw new IllegalArgumentException("it must be between 0 and 2147483647 bytes, is " + bytes);
    }
    return (int) bytes;
  }
}
