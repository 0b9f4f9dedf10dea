/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jackson2.internal;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.AnnotatedClassResolver;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.module.paramnames.ParameterNamesModule;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads a payload that {@link StrictMapper} rejected, although it wrote that payload itself. This
 * happens if a custom serializer writes a number as text, for example.
 *
 * <p>A lenient mapper reads the payload, and the result counts only if it is written as the same
 * JSON. That rules out digits that a serializer has scaled, and a property that has changed its
 * type, without knowing any annotation.
 */
public final class OwnOutput {
  private static final JsonMapper LENIENT =
      StrictMapper.withAnnotatedForms(
              StrictMapper.builder(new OmittedParameters(), MissingPrimitives.ACCEPTING_BOXES))
          // In the strict mapper, this would change the order of the written properties.
          .addModule(new ParameterNamesModule())
          // A set must keep its order to be written as the same JSON.
          .addModule(
              new SimpleModule("paddock-sets")
                  .addAbstractTypeMapping(Set.class, LinkedHashSet.class))
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  private OwnOutput() {}

  /** Returns the value that the writer turns into this payload, or null if it finds none. */
  public static @Nullable Object read(byte[] payload, JavaType type, ObjectWriter writer) {
    try {
      Object value = LENIENT.readValue(payload, type);
      byte[] written = writer.writeValueAsBytes(value);
      // Another JVM may write the properties in another order.
      return Arrays.equals(written, payload)
              || LENIENT.readTree(written).equals(LENIENT.readTree(payload))
          ? value
          : null;
    } catch (IOException | RuntimeException e) {
      // The caller reports the strict mapper's error.
      return null;
    }
  }

  /** Also lets a parameter be missing if it is unwrapped, or its class inherits a JsonInclude. */
  private static final class OmittedParameters extends StrictMapper.RequiredParameters {
    private static final long serialVersionUID = 1;

    @Override
    boolean mayBeMissing(AnnotatedParameter parameter, @Nullable JsonProperty property) {
      MapperConfig<?> config = LENIENT.getSerializationConfig();
      JavaType owner = config.constructType(parameter.getDeclaringClass());
      return super.mayBeMissing(parameter, property)
          || parameter.hasAnnotation(JsonUnwrapped.class)
          || mayOmit(
              AnnotatedClassResolver.resolve(config, owner, config)
                  .getAnnotation(JsonInclude.class));
    }
  }
}
