/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jackson2;

import static dev.paddock.jackson2.Jackson.json;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import dev.paddock.Codec;
import dev.paddock.CodecException;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonSerialize;

/** Tests what the default mapper reads if a property has a serializer, but no deserializer. */
@ParameterizedClass
@EnumSource(Jackson.class)
final class JacksonCodecSerializersTest {
  private final Jackson jackson;

  JacksonCodecSerializersTest(Jackson jackson) {
    this.jackson = jackson;
  }

  @Retention(RetentionPolicy.RUNTIME)
  @JacksonAnnotationsInside
  @JsonSerialize(using = Custom3.class, nullsUsing = Custom3.class)
  @com.fasterxml.jackson.databind.annotation.JsonSerialize(
      using = Custom2.class,
      nullsUsing = Custom2.class)
  @interface Custom {}

  static final class Custom2 extends JsonSerializer<Object> {
    @Override
    public void serialize(Object value, JsonGenerator out, SerializerProvider unused)
        throws IOException {
      out.writeObject(formOf(value));
    }
  }

  static final class Custom3 extends ValueSerializer<Object> {
    @Override
    public void serialize(
        Object value, tools.jackson.core.JsonGenerator out, SerializationContext unused) {
      out.writePOJO(formOf(value));
    }
  }

  private static Object formOf(Object value) {
    return switch (value) {
      case Long id -> id < 1L << 53 ? id : id.toString();
      case BigDecimal price -> price.setScale(2, RoundingMode.HALF_UP).toString();
      case Integer cents -> BigDecimal.valueOf(cents, 2).stripTrailingZeros().toPlainString();
      case Boolean flag -> flag ? 1 : 0;
      case Level level -> level == Level.LOW ? 1 : 2;
      case List<?> ids -> ids.stream().map(Object::toString).toList();
      case null, default -> "";
    };
  }

  @JsonFormat(shape = JsonFormat.Shape.NUMBER)
  enum Level {
    LOW,
    HIGH
  }

  record Id(@Custom Long id) {}

  record Ids(@Custom List<Long> ids) {}

  record Flag(@Custom boolean on) {}

  record Item(@Custom BigDecimal price, int stock, Set<String> tags) {}

  record Cents(@Custom Integer price) {}

  record Ranked(@Custom Level level) {}

  @JsonDeserialize(builder = Built.Builder.class)
  @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = Built.Builder.class)
  static final class Built {
    @Custom public Level level;

    static final class Builder {
      private final Built built = new Built();

      public Builder withLevel(Level level) {
        built.level = level;
        return this;
      }

      public Built build() {
        return built;
      }
    }
  }

  static Stream<Arguments> values() {
    Set<String> unsorted = new LinkedHashSet<>(List.of("b", "c", "a"));
    return Stream.of(
        arguments(new Id(7L), "{'id':7}"),
        arguments(new Id(Long.MAX_VALUE), "{'id':'9223372036854775807'}"),
        arguments(new Id(null), "{'id':''}"),
        arguments(new Ids(List.of(1L, 2L)), "{'ids':['1','2']}"),
        arguments(new Flag(true), "{'on':1}"),
        arguments(
            new Item(new BigDecimal("19.90"), 1, unsorted),
            "{'price':'19.90','stock':1,'tags':['b','c','a']}"));
  }

  @ParameterizedTest
  @MethodSource("values")
  void value_isWrittenByItsSerializer_andReadBack(Object value, String stored) {
    Codec<Object> codec = Jackson.withSchemaVersion(jackson.ofClassOf(value), 2);

    assertThat(codec.encode(value)).isEqualTo(json(stored));
    assertThat(codec.decode(json(stored))).isEqualTo(value);
  }

  @Test
  void roundedValue_isReadAsJacksonReadsIt_inAnyOrder() {
    byte[] stored = json("{'tags':[],'stock':1,'price':'19.99'}");
    Codec<Item> codec = jackson.of(Item.class);

    assertThat(codec.decode(stored))
        .isEqualTo(codec.decode(codec.encode(new Item(new BigDecimal("19.994"), 1, Set.of()))))
        .isEqualTo(jackson.of(Jackson.Mapper.DEFAULT, Item.class).decode(stored));
  }

  static Stream<Object> valuesThatJacksonMisreads() {
    return Stream.of(
        new Cents(2000), new Ranked(Level.LOW), new Built.Builder().withLevel(Level.LOW).build());
  }

  @ParameterizedTest
  @MethodSource("valuesThatJacksonMisreads")
  void digitsWithAnotherMeaning_areRejected(Object value) {
    Codec<Object> codec = jackson.ofClassOf(value);
    byte[] stored = codec.encode(value);

    assertThatThrownBy(() -> codec.decode(stored)).isInstanceOf(CodecException.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'price':'19.90','stock':'1','tags':[]}",
        "{'price':'19.90','stock':1.5,'tags':[]}",
        "{'price':'19.90','stock':1,'tags':[1]}",
        "{'price':'19.90','stock':1}",
        "{'price':'19.90','stock':1,'tags':[]} {}"
      })
  void otherProperties_stayStrict(String stored) {
    Codec<Item> codec = jackson.of(Item.class);

    assertThatThrownBy(() -> codec.decode(json(stored))).isInstanceOf(CodecException.class);
  }
}
