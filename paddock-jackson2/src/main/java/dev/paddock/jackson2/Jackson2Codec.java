/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.jackson2;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import dev.paddock.Codec;
import dev.paddock.CodecException;
import dev.paddock.jackson2.internal.OwnOutput;
import dev.paddock.jackson2.internal.StrictMapper;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Codec} that stores values as JSON with Jackson 2.
 *
 * <pre>{@code
 * Cache<Long, Post> posts = paddock.cache("posts", Jackson2Codec.of(Post.class)).build();
 *
 * Codec<List<Post>> lists = Jackson2Codec.of(new TypeReference<List<Post>>() {});
 * }</pre>
 *
 * <p>It supports records, classes with a constructor or setters, {@code java.time}, {@link
 * java.util.Optional}, enums, and collections and maps of these. Instances are immutable and
 * thread-safe.
 *
 * <p><b>Types.</b> Values are always decoded as the type that you name. A mapper with default
 * typing is rejected, because it would let stored JSON choose the class to instantiate. For
 * polymorphic values, annotate the base type with {@code JsonSubTypes} and {@code JsonTypeInfo},
 * using {@code Id.NAME} and never class names. Without these annotations, an instance of a subclass
 * comes back as the declared class.
 *
 * <p><b>The default mapper</b> is strict, so that a payload that does not fit the type counts as a
 * miss instead of producing a partly filled object:
 *
 * <ul>
 *   <li>Unknown properties are ignored, so the old version of an application can read what the new
 *       one wrote during a rolling deployment.
 *   <li>A missing record component or constructor parameter makes the payload unreadable. To keep
 *       reading old values after adding one, declare it as an {@code Optional} or annotate it with
 *       {@code JsonProperty(isRequired = OptBoolean.FALSE)}. With the annotation, a missing value
 *       is read as null, 0 or false. Properties with setters may always be missing, as may those
 *       that {@code JsonInclude} can omit.
 *   <li>{@code JsonInclude(NON_DEFAULT)} omits both null and zero. Such an {@code Integer}, {@code
 *       Long} or {@code Boolean} in a record or constructor is read as 0 or false, so use {@code
 *       NON_NULL} if it can be null.
 *   <li>An explicit null is read as null, or as an empty {@code Optional}. For a primitive, it
 *       makes the payload unreadable.
 *   <li>Numbers, text, booleans and enum constants are not coerced into each other, except to read
 *       what an annotation or a custom serializer writes, such as an ID as text. If you reorder an
 *       enum that is written as its index, raise the cache's schema version.
 *   <li>Some of those forms, such as a custom serializer's, are verified by encoding the value
 *       again. That is slower, and is a miss if the JSON varies, for example with the time. Add a
 *       deserializer to avoid both.
 *   <li>As with Jackson's own mapper, a hit lacks whatever a serializer drops, for example by
 *       rounding or by writing null as 0. One that scales a number needs a matching deserializer.
 *   <li>Offsets and zones of {@code java.time} values are preserved.
 *   <li>An object in which Jackson finds no properties, such as one with only private fields,
 *       cannot be encoded. A record without components is stored as an empty JSON object.
 *   <li>A field with a getter of the same name is restored even if it is final and has no setter.
 *       If the names differ, add a setter, or a hit has the field's initial value.
 * </ul>
 *
 * <p><b>Versions.</b> The codec needs Jackson 2.19 or later, as in Spring Boot 3.5.
 *
 * <p><b>Switching to or from Jackson 3</b> ({@code paddock-jackson}) needs a new schema version.
 * The two give different names to properties such as {@code getURL()} and {@code getETag()}, so
 * each can read them as null from the other's JSON.
 *
 * <p>If a type changes in a way that Jackson cannot detect, such as a property with a new meaning,
 * increase the {@linkplain #withSchemaVersion schema version}.
 *
 * <p><b>Errors.</b> With any mapper, decoding rejects a payload that is empty, truncated, or
 * followed by anything but whitespace. The JSON {@code null} stands only for an empty {@code
 * Optional}, including its primitive variants. Any other value that would become {@code null} is
 * rejected; return null from the loader instead. Exception messages name types and properties but
 * never quote data, so Jackson's own messages are omitted.
 */
public final class Jackson2Codec<V> implements Codec<V> {
  private static final int MAX_SCHEMA_VERSION = 999_999_999;
  private static final int MAX_PATH_SEGMENTS = 10;
  private static final int MAX_CAUSES = 10;
  private static final Map<Class<?>, Object> EMPTY_OPTIONALS =
      Map.of(
          Optional.class, Optional.empty(),
          OptionalInt.class, OptionalInt.empty(),
          OptionalLong.class, OptionalLong.empty(),
          OptionalDouble.class, OptionalDouble.empty());

  private final JavaType type;
  private final ObjectWriter writer;
  private final ObjectReader reader;
  private final boolean readsOwnOutput;
  private final int schemaVersion;

  private Jackson2Codec(
      JavaType type,
      ObjectWriter writer,
      ObjectReader reader,
      boolean readsOwnOutput,
      int version) {
    this.type = type;
    this.writer = writer;
    this.reader = reader;
    this.readsOwnOutput = readsOwnOutput;
    this.schemaVersion = version;
  }

  /**
   * Creates a codec for a non-generic class, using the strict default mapper.
   *
   * @return a codec with schema version 0
   * @throws IllegalArgumentException if the class is generic or {@code Object}, or Jackson cannot
   *     deserialize it
   */
  public static <V> Jackson2Codec<V> of(Class<V> type) {
    return of(StrictMapper.INSTANCE, type).readingOwnOutput();
  }

  /**
   * Creates a codec for a generic type, such as {@code List<Post>}, using the strict default
   * mapper.
   *
   * @return a codec with schema version 0
   * @throws IllegalArgumentException if the type is {@code Object}, or Jackson cannot deserialize
   *     it
   */
  public static <V> Jackson2Codec<V> of(TypeReference<V> type) {
    return of(StrictMapper.INSTANCE, type).readingOwnOutput();
  }

  /**
   * Creates a codec for a non-generic class, using your own mapper. The mapper's settings apply,
   * except that trailing tokens are always rejected and error locations never include the JSON.
   *
   * @param mapper the mapper, without default typing
   * @return a codec with schema version 0
   * @throws IllegalArgumentException if the mapper has default typing, the class is generic or
   *     {@code Object}, or Jackson cannot deserialize it
   */
  public static <V> Jackson2Codec<V> of(ObjectMapper mapper, Class<V> type) {
    if (type.getTypeParameters().length > 0) {
      throw new IllegalArgumentException(
          type.getName()
              + " has type parameters, which a Class does not hold: use"
              + " Jackson2Codec.of(new TypeReference<"
              + type.getSimpleName()
              + "<...>>() {})");
    }
    return of(mapper, mapper.constructType(type));
  }

  /**
   * Creates a codec for a generic type, using your own mapper. The mapper's settings apply, except
   * that trailing tokens are always rejected and error locations never include the JSON.
   *
   * @param mapper the mapper, without default typing
   * @return a codec with schema version 0
   * @throws IllegalArgumentException if the mapper has default typing, the type is {@code Object},
   *     or Jackson cannot deserialize it
   */
  public static <V> Jackson2Codec<V> of(ObjectMapper mapper, TypeReference<V> type) {
    return of(mapper, mapper.constructType(type));
  }

  private static <V> Jackson2Codec<V> of(ObjectMapper mapper, JavaType type) {
    if (type.isJavaLangObject()) {
      throw new IllegalArgumentException(
          "java.lang.Object says nothing about the type of the values: name the type itself");
    }
    refuseDefaultTyping(mapper.getSerializationConfig(), type);
    refuseDefaultTyping(mapper.getDeserializationConfig(), type);
    ObjectReader reader =
        mapper
            .readerFor(type)
            .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .without(StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION);
    requireDeserializable(reader, type);
    return new Jackson2Codec<>(type, mapper.writerFor(type), reader, false, 0);
  }

  private Jackson2Codec<V> readingOwnOutput() {
    return new Jackson2Codec<>(type, writer, reader, true, schemaVersion);
  }

  private static void refuseDefaultTyping(MapperConfig<?> config, JavaType type) {
    Class<?> mixIn = config.findMixInClassFor(Object.class);
    JsonTypeInfo info = mixIn == null ? null : mixIn.getAnnotation(JsonTypeInfo.class);
    if (config.getDefaultTyper(type) != null
        || (info != null && info.use() != JsonTypeInfo.Id.NONE)) {
      throw new IllegalArgumentException(
          "the mapper has default typing, which lets anyone who can write to the store choose the Java"
              + " classes that are instantiated: give the codec for "
              + type.toCanonical()
              + " a mapper without it, mapper.copy().deactivateDefaultTyping() for"
              + " example, and annotate base types with JsonTypeInfo(use = NAME)");
    }
  }

  /** Rejects a type that Jackson can write but not read, because every read would silently miss. */
  private static void requireDeserializable(ObjectReader reader, JavaType type) {
    try {
      reader.readValue("null");
      if (type.isAbstract() && !type.isPrimitive() && !type.isContainerType()) {
        reader.readValue("{}");
      }
    } catch (InvalidDefinitionException e) {
      // Jackson's message is safe to include, because no user data has been read.
      throw new IllegalArgumentException(
          "Jackson can't read values of type " + type.toCanonical() + ": " + e.getOriginalMessage(),
          e);
    } catch (JsonProcessingException | RuntimeException e) {
      // Ignore other errors, which only mean that the sample JSON does not fit the type.
      return;
    }
  }

  /**
   * Returns a copy of this codec with another schema version. Stored values with a different
   * version count as misses. Increase the version whenever the type changes in a way that old or
   * new code would misread.
   *
   * @param version 0 to 999,999,999
   * @throws IllegalArgumentException if the version is out of range
   */
  public Jackson2Codec<V> withSchemaVersion(int version) {
    if (version < 0 || version > MAX_SCHEMA_VERSION) {
      throw new IllegalArgumentException(
          "schemaVersion must be between 0 and " + MAX_SCHEMA_VERSION + ", is " + version);
    }
    return new Jackson2Codec<>(type, writer, reader, readsOwnOutput, version);
  }

  @Override
  public int schemaVersion() {
    return schemaVersion;
  }

  @Override
  public byte[] encode(V value) {
    requireNonNull(value, "value");
    byte[] payload;
    try {
      payload = writer.writeValueAsBytes(value);
    } catch (JsonProcessingException | RuntimeException e) {
      throw toCodecException("can't encode a value of type " + type.toCanonical() + " as JSON", e);
    }
    if (isJsonNull(payload) && !value.equals(emptyOptional())) {
      throw new CodecException(
          "a value of type "
              + type.toCanonical()
              + " would be encoded as JSON null, which cannot be read back: return null itself",
          null);
    }
    return payload;
  }

  @Override
  public V decode(byte[] payload) {
    if (payload.length == 0) {
      throw new CodecException(
          "cannot decode " + type.toCanonical() + " from an empty payload", null);
    }
    if (isJsonNull(payload)) {
      V empty = emptyOptional();
      if (empty == null) {
        throw new CodecException(
            "the payload is JSON null, which is never a " + type.toCanonical(), null);
      }
      return empty;
    }
    @Nullable V value;
    try {
      value = reader.readValue(payload);
    } catch (IOException | RuntimeException e) {
      value = readsOwnOutput ? readOwnOutput(payload) : null;
      if (value == null) {
        throw toCodecException(
            "can't decode a payload of "
                + payload.length
                + " bytes as JSON of type "
                + type.toCanonical(),
            e);
      }
    }
    if (value == null) {
      throw new CodecException(
          "the payload was decoded to null instead of " + type.toCanonical(), null);
    }
    return value;
  }

  @Override
  public String toString() {
    return "Jackson2Codec[" + type.toCanonical() + ", schemaVersion=" + schemaVersion + "]";
  }

  @SuppressWarnings("unchecked") // The value is read as this codec's type.
  private @Nullable V readOwnOutput(byte[] payload) {
    return (V) OwnOutput.read(payload, type, writer);
  }

  /** Returns the value that the JSON null stands for, or null if the type is not an optional. */
  @SuppressWarnings("unchecked") // Each empty optional is listed under its own class.
  private @Nullable V emptyOptional() {
    return (V) EMPTY_OPTIONALS.get(type.getRawClass());
  }

  private static boolean isJsonNull(byte[] payload) {
    int from = 0;
    int to = payload.length;
    while (from < to && isWhiteSpace(payload[from])) {
      from++;
    }
    while (to > from && isWhiteSpace(payload[to - 1])) {
      to--;
    }
    return to - from == 4
        && payload[from] == 'n'
        && payload[from + 1] == 'u'
        && payload[from + 2] == 'l'
        && payload[from + 3] == 'l';
  }

  private static boolean isWhiteSpace(byte b) {
    return b == ' ' || b == '\n' || b == '\r' || b == '\t';
  }

  private static CodecException toCodecException(String what, Exception e) {
    StringBuilder message =
        new StringBuilder(what).append(": ").append(e.getClass().getSimpleName());
    if (e instanceof InvalidDefinitionException definition && definition.getType() != null) {
      message.append(" about ").append(definition.getType().toCanonical());
    }
    if (e instanceof JsonMappingException mapping && !mapping.getPath().isEmpty()) {
      message.append(" at ");
      appendPath(message, mapping);
    }
    if (e instanceof JsonProcessingException jackson) {
      if (jackson.getLocation() != null && jackson.getLocation().getByteOffset() >= 0) {
        message.append(", byte ").append(jackson.getLocation().getByteOffset());
      }
    }
    return new CodecException(message.toString(), RedactedException.of(e, MAX_CAUSES));
  }

  /** Appends the failed property's path, hiding names that may be user data, such as map keys. */
  private static void appendPath(StringBuilder message, JsonMappingException e) {
    int shown = 0;
    for (JsonMappingException.Reference step : e.getPath()) {
      if (shown == MAX_PATH_SEGMENTS) {
        message.append("...");
        return;
      }
      Class<?> owner = step.getFrom() instanceof Class<?> c ? c : step.getFrom().getClass();
      if (shown == 0) {
        message.append(owner.getSimpleName());
      }
      String name = step.getFieldName();
      if (name == null) {
        message.append('[').append(step.getIndex()).append(']');
      } else {
        message.append('.').append(declaresField(owner, name) ? name : "?");
      }
      shown++;
    }
  }

  private static boolean declaresField(Class<?> owner, String name) {
    for (Class<?> c = owner; c != null && c != Object.class; c = c.getSuperclass()) {
      for (Field field : c.getDeclaredFields()) {
        if (field.getName().equals(name)) {
          return !Map.class.isAssignableFrom(owner);
        }
      }
    }
    return false;
  }

  /** A copy of an exception that keeps its class name and stack trace, but not its message. */
  private static final class RedactedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private RedactedException(String message, @Nullable Throwable cause) {
      super(message, cause);
    }

    static RedactedException of(Throwable original, int depth) {
      Throwable cause = original.getCause();
      RedactedException redacted =
          new RedactedException(
              original.getClass().getName() + ", whose message is left out: it may quote the value",
              cause == null || depth == 0 ? null : of(cause, depth - 1));
      redacted.setStackTrace(original.getStackTrace());
      return redacted;
    }
  }
}
