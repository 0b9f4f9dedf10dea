/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jackson;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DefaultTyping;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.BasicPolymorphicTypeValidator;
import tools.jackson.databind.jsontype.PolymorphicTypeValidator;
import tools.jackson.databind.jsontype.impl.StdTypeResolverBuilder;

/**
 * Tests default typing with Jackson 3 mappers. The tests that both codecs share are in
 * paddock-jackson2.
 */
final class DefaultTypingTest {
  record Whole(int number) {}

  private static final PolymorphicTypeValidator ANYTHING =
      BasicPolymorphicTypeValidator.builder().allowIfBaseType(Object.class).build();

  @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
  interface ByClass {}

  static Stream<JsonMapper> mappersThatLetJsonChooseClasses() {
    return Stream.of(
        JsonMapper.builder().activateDefaultTyping(ANYTHING).build(),
        JsonMapper.builder().activateDefaultTyping(ANYTHING, DefaultTyping.NON_FINAL).build(),
        JsonMapper.builder()
            .activateDefaultTyping(
                ANYTHING, DefaultTyping.JAVA_LANG_OBJECT, JsonTypeInfo.As.WRAPPER_ARRAY)
            .build(),
        JsonMapper.builder()
            .activateDefaultTypingAsProperty(
                ANYTHING, DefaultTyping.OBJECT_AND_NON_CONCRETE, "@class")
            .build(),
        JsonMapper.builder()
            .setDefaultTyping(
                new StdTypeResolverBuilder(
                    JsonTypeInfo.Value.from(ByClass.class.getAnnotation(JsonTypeInfo.class)), null))
            .build(),
        JsonMapper.builder().addMixIn(Object.class, ByClass.class).build());
  }

  @ParameterizedTest
  @MethodSource("mappersThatLetJsonChooseClasses")
  void mapper_withDefaultTyping_isRefused(JsonMapper mapper) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> JacksonCodec.of(mapper, Whole.class))
        .withMessageContaining("default typing")
        .withMessageContaining("Whole")
        .withMessageContaining("deactivateDefaultTyping");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> JacksonCodec.of(mapper, new TypeReference<List<Whole>>() {}))
        .withMessageContaining("default typing");
  }

  @Test
  void mapper_withDefaultTypingSwitchedOffAgain_isAccepted() {
    JsonMapper mapper =
        JsonMapper.builder()
            .activateDefaultTyping(ANYTHING)
            .build()
            .rebuild()
            .deactivateDefaultTyping()
            .build();

    assertThat(JacksonCodec.of(mapper, Whole.class).decode("{\"number\":7}".getBytes(UTF_8)))
        .isEqualTo(new Whole(7));
  }
}
