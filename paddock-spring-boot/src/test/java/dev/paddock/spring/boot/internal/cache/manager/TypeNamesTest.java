/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.core.ResolvableType;

/** {@code -Dpaddock.parsers.seed=N} draws other types and damage. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class TypeNamesTest {
  private static final long SEED = Long.getLong("paddock.parsers.seed", 1);
  private static final String REPLAY = "-Dpaddock.parsers.seed=" + SEED + ": %.300s";
  private static final List<Class<?>> PLAIN =
      List.of(String.class, Long.class, byte[].class, Post.class, Post[][].class);
  private static final List<Class<?>> GENERIC =
      List.of(List.class, Optional.class, Map.class, Map.Entry.class);
  private static final List<String> INSERTIONS =
      List.of("", "<", ">", ",", " ", ".", "?", "[", "[]", "[L", ";", "void", "java.util.List<");

  private final Random random = new Random(SEED);

  record Post() {}

  private static Type parse(String name) {
    return TypeNames.parse(name, Post.class.getClassLoader());
  }

  private ResolvableType drawType(int depth) {
    if (depth == 0 || random.nextInt(4) == 0) {
      return ResolvableType.forClass(PLAIN.get(random.nextInt(PLAIN.size())));
    }
    Class<?> raw = GENERIC.get(random.nextInt(GENERIC.size()));
    return ResolvableType.forClassWithGenerics(
        raw,
        Stream.of(raw.getTypeParameters())
            .map(parameter -> drawType(depth - 1))
            .toArray(ResolvableType[]::new));
  }

  @Test
  void parse_nameOfARandomType_returnsThatType() {
    for (int i = 0; i < 300; i++) {
      Type type = drawType(3).getType();
      String name = TypeNames.of(type);
      assertThat(parse(name)).as(REPLAY, name).isEqualTo(type);
      assertThat(TypeNames.of(parse(name.replace(",", ", ")))).as(REPLAY, name).isEqualTo(name);
    }
  }

  @Test
  void parse_damagedName_returnsATypeOrThrowsIllegalArgumentException() {
    for (int i = 0; i < 1_000; i++) {
      String name = TypeNames.of(drawType(2).getType());
      int from = random.nextInt(3) == 0 ? 0 : random.nextInt(name.length() + 1);
      int to = random.nextBoolean() ? from : random.nextInt(from, name.length() + 1);
      String insertion = INSERTIONS.get(random.nextInt(INSERTIONS.size()));
      String damaged =
          name.substring(0, from)
              + insertion.repeat(random.nextInt(20) == 0 ? 50_000 : 1)
              + name.substring(to);

      Throwable thrown = catchThrowable(() -> parse(damaged));

      if (thrown != null) {
        assertThat(thrown).as(REPLAY, damaged).isInstanceOf(IllegalArgumentException.class);
      }
    }
  }

  @Test
  void parse_endlessNestingOrImpossibleArray_isRejected() {
    for (String name :
        List.of("java.util.List<".repeat(50_000), "int" + "[]".repeat(256), "void[]")) {
      assertThatIllegalArgumentException().isThrownBy(() -> parse(name));
    }
  }
}
