/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jackson2;

import static dev.paddock.jackson2.GeneratedClass.readField;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.paddock.Codec;
import dev.paddock.CodecException;
import dev.paddock.jackson2.GeneratedClass.Creation;
import dev.paddock.jackson2.GeneratedClass.Property;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.DeserializationFeature;

/**
 * Compares each codec with Jackson's own mapper, on random instances of {@link GeneratedClass}.
 * {@code -Dpaddock.values.seed=N} draws other classes and values.
 */
@Tag("ci")
final class JacksonCodecAgainstMapperTest {
  private static final long SEED = Long.getLong("paddock.values.seed", 1);
  private static final int VALUES_PER_CLASS = 30;
  private static final List<GeneratedClass> CLASSES = GeneratedClass.drawAll(new Random(SEED));

  private static final JsonMapper MAPPER_2 =
      JsonMapper.builder().addModule(new Jdk8Module()).build();

  /** By default, it would refuse nearly every value that omits a primitive. */
  private static final tools.jackson.databind.json.JsonMapper MAPPER_3 =
      tools.jackson.databind.json.JsonMapper.builder()
          .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .build();

  private static URLClassLoader loader;

  @BeforeAll
  static void compile(@TempDir Path folder) throws IOException {
    loader = GeneratedClass.compile(CLASSES, folder);
  }

  @AfterAll
  static void closeLoader() throws IOException {
    loader.close();
  }

  @ParameterizedTest
  @EnumSource(Jackson.class)
  void propertyThatJacksonRestores_isEqualOnEveryHit(Jackson jackson) throws Exception {
    Random random = new Random(SEED);
    int hits = 0;
    for (GeneratedClass type : CLASSES) {
      for (int i = 0; i < VALUES_PER_CLASS; i++) {
        Object value = type.drawInstance(loader, random);
        Codec<Object> codec = jackson.ofClassOf(value);
        byte[] payload = codec.encode(value);
        Object hit;
        try {
          hit = codec.decode(payload);
        } catch (CodecException e) {
          continue;
        }
        hits++;
        Object jacksons = copyWithOwnMapper(jackson, value);
        for (Property property : type.properties()) {
          Object written = readField(property, value);
          if (Objects.equals(written, readField(property, jacksons))
              && !(written == null && readsOmittedAsZero(jackson, type, property))) {
            assertThat(readField(property, hit))
                .as(() ->
                    "-Dpaddock.values.seed=%d: %s in %s of%n%s"
                        .formatted(
                            SEED, property.name(), new String(payload, UTF_8), type.source()))
                .isEqualTo(written);
          }
        }
      }
    }
    assertThat(hits).as("hits").isGreaterThan(CLASSES.size() * VALUES_PER_CLASS * 3 / 4);
  }

  /**
   * NON_DEFAULT omits both null and zero, so a reader can restore only one of them. For these
   * parameters, Jackson 2 restores the null, and the codec restores the zero.
   */
  private static boolean readsOmittedAsZero(
      Jackson jackson, GeneratedClass type, Property property) {
    return jackson == Jackson.V2
        && type.includeOf(property) == Include.NON_DEFAULT
        && (type.creation() == Creation.RECORD || type.creation() == Creation.CONSTRUCTOR)
        && Set.of("Integer", "Long", "Boolean").contains(property.type().name());
  }

  private static Object copyWithOwnMapper(Jackson jackson, Object value) throws IOException {
    return jackson == Jackson.V2
        ? MAPPER_2.readValue(MAPPER_2.writeValueAsBytes(value), value.getClass())
        : MAPPER_3.readValue(MAPPER_3.writeValueAsBytes(value), value.getClass());
  }
}
