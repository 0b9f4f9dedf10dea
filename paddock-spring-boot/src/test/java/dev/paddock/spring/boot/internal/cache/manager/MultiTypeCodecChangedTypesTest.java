/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import static dev.paddock.spring.boot.internal.settings.PaddockProperties.Json.AUTO;
import static dev.paddock.spring.boot.internal.settings.PaddockProperties.Json.JACKSON2;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.paddock.CodecException;
import dev.paddock.spring.boot.internal.settings.PaddockProperties.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Reads values that were stored before the application changed their classes. */
final class MultiTypeCodecChangedTypesTest {
  @JsonInclude(Include.NON_NULL)
  record Added<T>(@Nullable T added) {}

  @JsonInclude(Include.NON_NULL)
  record Seats(@Nullable Long added) {}

  @JsonInclude(Include.NON_EMPTY)
  record Rank(@Nullable Integer added) {}

  @JsonInclude(Include.NON_DEFAULT)
  record Approval(@Nullable Boolean added) {}

  record Plan(List<Seats> seats) {}

  record Quota(Added<Long> limit) {}

  @JsonInclude(Include.NON_NULL)
  static final class Created {
    public final @Nullable Long added;

    @JsonCreator
    Created(@JsonProperty("added") @Nullable Long added) {
      this.added = added;
    }
  }

  @JsonInclude(Include.NON_NULL)
  record OtherTypes(Double ratio, Float share, Short rank, Byte flags, Character grade) {}

  @JsonInclude(Include.NON_NULL)
  static final class Bean {
    private @Nullable Long added;

    public @Nullable Long getAdded() {
      return added;
    }

    public void setAdded(@Nullable Long added) {
      this.added = added;
    }
  }

  record Discount(Optional<Long> added) {}

  @JsonInclude(Include.NON_DEFAULT)
  record Counts(long views, boolean pinned) {}

  record Author(@JsonIgnore Long version) {}

  record Article(Long version, Author author) {}

  enum Status {
    OPEN,
    PAID
  }

  enum NewStatus {
    DRAFT,
    OPEN,
    PAID
  }

  record Order(@JsonFormat(shape = JsonFormat.Shape.NUMBER) Status status) {}

  record NewOrder(@JsonFormat(shape = JsonFormat.Shape.NUMBER) NewStatus status) {}

  private static MultiTypeCodec instance(Json json, Class<?> type) {
    MultiTypeCodec codec = new MultiTypeCodec("things");
    codec.configure(JsonCodecs.choose(json), 0, type.getClassLoader(), List.of());
    codec.declare(type, "Things.find");
    return codec;
  }

  private static Object read(Json json, Class<?> type, String body) {
    return instance(json, type).decode((type.getName() + "\n" + body).getBytes(UTF_8));
  }

  /** Pairs JSON that lacks a Long, Integer or Boolean with the value in which that is null. */
  static Stream<Arguments> addedBoxes() {
    return Stream.of(
        Arguments.of("{}", new Seats(null)),
        Arguments.of("{}", new Rank(null)),
        Arguments.of("{}", new Approval(null)),
        Arguments.of("{}", new Created(null)),
        Arguments.of("{\"limit\":{}}", new Quota(new Added<>(null))),
        Arguments.of("{\"seats\":[{}]}", new Plan(new ArrayList<>(List.of(new Seats(null))))));
  }

  @ParameterizedTest
  @MethodSource("addedBoxes")
  void addedBox_isAMissOnJackson2_andNullOnJackson3(String stored, Object value) {
    assertThatThrownBy(() -> read(JACKSON2, value.getClass(), stored))
        .isInstanceOf(CodecException.class);
    if (JsonCodecs.choose(AUTO) instanceof Jackson3Codecs) {
      assertThat(read(AUTO, value.getClass(), stored)).usingRecursiveComparison().isEqualTo(value);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"AUTO", "JACKSON2"})
  void otherAddedProperties_areReadAsNullEmptyOrZero(Json json) {
    assertThat(read(json, OtherTypes.class, "{}")).hasAllNullFieldsOrProperties();
    assertThat(read(json, Bean.class, "{}")).hasAllNullFieldsOrProperties();
    assertThat(read(json, Discount.class, "{}")).isEqualTo(new Discount(Optional.empty()));
    assertThat(read(json, Counts.class, "{}")).isEqualTo(new Counts(0, false));
  }

  /** As null, a JPA version would turn an update into an insert. */
  @Test
  void storedJsonThatOmitsAZero_isAMissOnJackson2() {
    assertThatThrownBy(() -> read(JACKSON2, Article.class, "{\"version\":5,\"author\":{}}"))
        .isInstanceOf(CodecException.class);
  }

  @ParameterizedTest
  @EnumSource(names = {"AUTO", "JACKSON2"})
  void reloadedValue_whoseJsonOmitsANullOrZero_hitsOnAnotherInstance(Json json) {
    Stream<Object> nulls = addedBoxes().map(arguments -> arguments.get()[1]);
    Stream<Object> zeros = Stream.of(new Approval(false), new Article(5L, new Author(0L)));

    assertThat(Stream.concat(nulls, zeros))
        .allSatisfy(value -> {
          byte[] stored = instance(json, value.getClass()).encode(value);
          assertThat(instance(json, value.getClass()).decode(stored))
              .usingRecursiveComparison()
              .isEqualTo(value);
        });
  }

  @ParameterizedTest
  @EnumSource(names = {"AUTO", "JACKSON2"})
  void enumThatJsonWritesAsItsIndex_keepsItsConstant_afterAnotherIsInserted(Json json) {
    String stored =
        new String(instance(json, Order.class).encode(new Order(Status.PAID)), UTF_8)
            .replace(Order.class.getName(), NewOrder.class.getName())
            .replace(Status.class.getName(), NewStatus.class.getName());

    assertThat(instance(json, NewOrder.class).decode(stored.getBytes(UTF_8)))
        .isEqualTo(new NewOrder(NewStatus.PAID));
  }
}
