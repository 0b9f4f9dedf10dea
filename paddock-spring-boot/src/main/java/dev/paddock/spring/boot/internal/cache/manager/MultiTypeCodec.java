/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.paddock.Codec;
import dev.paddock.CodecException;
import dev.paddock.spring.boot.ValueCodecs;
import dev.paddock.spring.boot.internal.cache.manager.value.AllowedClasses;
import dev.paddock.spring.boot.internal.cache.manager.value.TreeReader;
import dev.paddock.spring.boot.internal.cache.manager.value.TreeWriter;
import dev.paddock.spring.boot.internal.cache.manager.value.TreeWriter.Tree;
import dev.paddock.spring.boot.internal.cache.manager.value.UnsupportedValueException;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;

/**
 * The codec of one cache. A payload is a name, a line feed and a body, in one of two forms:
 *
 * <ul>
 *   <li>Typed: the name of a declared type and the output of its codec. Used if it restores the
 *       value exactly, and always with the application's own {@link ValueCodecs}.
 *   <li>Fields: {@code #fields} and the JSON of a {@link TreeWriter} tree.
 * </ul>
 *
 * <p>Types may be declared while the cache is in use, because beans may be created late.
 */
public final class MultiTypeCodec implements Codec<Object> {
  /** Types that may be stored under their own name without being {@link #declare declared}. */
  private static final List<Class<?>> BASIC_TYPES =
      List.of(
          String.class,
          Boolean.class,
          Character.class,
          Byte.class,
          Short.class,
          Integer.class,
          Long.class,
          Float.class,
          Double.class,
          BigDecimal.class,
          BigInteger.class,
          byte[].class,
          UUID.class,
          URI.class,
          Instant.class,
          LocalDate.class,
          LocalDateTime.class,
          LocalTime.class,
          OffsetDateTime.class,
          ZonedDateTime.class,
          Duration.class);

  /** Starts the payload of an Optional, which Spring does not unwrap in a future or publisher. */
  private static final byte OPTIONAL_MARKER = '?';

  private static final byte[] NO_PAYLOAD = {};

  /** A payload, and the copy of the value that was made to verify it. */
  @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
  private record Encoded(byte[] payload, Object copy) {}

  private final Map<String, Encoding> encodings = new ConcurrentSkipListMap<>();
  private final Encoding treeEncoding = new Encoding("#fields", List.class);
  private final AllowedClasses allowedClasses = new AllowedClasses();

  /** Each snapshot's payload, until {@link #encode} takes it and leaves {@link #NO_PAYLOAD}. */
  private final Map<Object, byte[]> snapshots =
      Caffeine.newBuilder().weakKeys().executor(Runnable::run).<Object, byte[]>build().asMap();

  private final String cacheName;
  private final CacheWarnings warnings;
  private volatile @Nullable ValueCodecs codecs;
  private volatile int version;

  MultiTypeCodec(String cache) {
    this.cacheName = cache;
    this.warnings = new CacheWarnings(cache);
    BASIC_TYPES.forEach(this::getOrAddEncoding);
  }

  /** Configures encoding and class loading. Must be called before the cache is used. */
  void configure(ValueCodecs codecs, int schemaVersion, ClassLoader loader, List<String> packages) {
    allowedClasses.setLoaderAndPackages(loader, packages);
    version = schemaVersion;
    this.codecs = codecs;
  }

  /** Allows a value type. Warnings name its {@code source}, the declaring method or property. */
  public void declare(Type type, String source) {
    allowedClasses.declare(type);
    if (TypeNames.isSpecific(type)) {
      getOrAddEncoding(type).declaredBy.add(source);
    }
  }

  /** Allows this cache to hold a class that was not declared, but that a caller reads or stores. */
  void allowClass(Class<?> type) {
    if (type != Object.class && type.getTypeParameters().length == 0) {
      getOrAddEncoding(type);
    }
    if (!Collection.class.isAssignableFrom(type) && !Map.class.isAssignableFrom(type)) {
      allowedClasses.allow(type);
    }
  }

  private Encoding getOrAddEncoding(Type type) {
    return encodings.computeIfAbsent(TypeNames.of(type), name -> new Encoding(name, type));
  }

  /** Creates the codecs of the declared types, so that the first call does not have to. */
  void createCodecs() {
    if (codecs != null) {
      encodings.values().stream()
          .filter(encoding -> !encoding.declaredBy.isEmpty())
          .forEach(Encoding::tryCreateCodec);
    }
  }

  @Override
  public int schemaVersion() {
    return version;
  }

  /** Returns an exact, independent copy, or warns and returns null if the value can't be stored. */
  @Nullable Object snapshot(Object value) {
    try {
      return takeSnapshot(value);
    } catch (RuntimeException | LinkageError e) {
      warnNotStored(value, e);
      return null;
    }
  }

  /**
   * Like {@link #snapshot}, but throws if the value can't be stored, because the cache may be its
   * only home. An entity with a lazy association can be loaded again, so it still yields null.
   *
   * @param removeEarlierValue runs before the exception is thrown, because that value is outdated
   */
  @Nullable Object snapshotForPut(Object value, Runnable removeEarlierValue) {
    try {
      return takeSnapshot(value);
    } catch (UnsupportedValueException.LazyAssociation e) {
      warnNotStored(value, e);
      return null;
    } catch (RuntimeException | LinkageError e) {
      removeEarlierValue.run();
      throw newNotStoredException(value, e);
    }
  }

  /** Like {@link #snapshot}, but throws for every value that can't be stored. */
  Object snapshotOrThrow(Object value) {
    try {
      return takeSnapshot(value);
    } catch (RuntimeException | LinkageError e) {
      throw newNotStoredException(value, e);
    }
  }

  @SuppressWarnings("ReferenceEquality") // An equal value is not the same object.
  private Object takeSnapshot(Object value) {
    Encoded encoded = encodeAndVerify(value);
    // A singleton is its own copy, and may change before it is encoded.
    snapshots.put(encoded.copy, encoded.copy == value ? NO_PAYLOAD : encoded.payload);
    return encoded.copy;
  }

  /** Returns whether the value came from {@link #snapshot}, and so may be shared. */
  boolean isSnapshot(Object value) {
    return snapshots.containsKey(value);
  }

  /** Copies a value that is already cached. Returns the value itself if it can't be copied. */
  Object copy(Object value) {
    try {
      return usesBuiltInCodecs()
          ? TreeReader.copy(TreeWriter.write(value, allowedClasses::allow), allowedClasses)
          : encodeAndVerify(value).copy;
    } catch (RuntimeException | LinkageError e) {
      return value;
    }
  }

  /** Encodes a value. If it can't be stored, returns an empty payload, which reads as a miss. */
  @Override
  public byte[] encode(Object value) {
    byte[] known = snapshots.replace(value, NO_PAYLOAD);
    try {
      return known != null && known.length > 0 ? known : encodeOrThrow(value);
    } catch (RuntimeException | LinkageError e) {
      warnNotStored(value, e);
      return NO_PAYLOAD;
    }
  }

  byte[] encodeOrThrow(Object value) {
    return encodeAndVerify(value).payload;
  }

  private Encoded encodeAndVerify(Object value) {
    if (!(value instanceof Optional<?> optional)) {
      return encodeNonOptional(value);
    }
    if (optional.isEmpty()) {
      return new Encoded(new byte[] {OPTIONAL_MARKER}, optional);
    }
    Encoded inner = encodeNonOptional(optional.get());
    ByteBuffer payload = ByteBuffer.allocate(1 + inner.payload.length);
    return new Encoded(
        payload.put(OPTIONAL_MARKER).put(inner.payload).array(), Optional.of(inner.copy));
  }

  private Encoded encodeNonOptional(Object value) {
    if (!usesBuiltInCodecs()) {
      return encodeWithCustomCodec(value);
    }
    Tree tree = toTree(value);
    Encoded typed = tree.hasReferences() ? null : tryEncodeAsDeclaredType(value, tree);
    if (typed != null) {
      return typed;
    }
    Object copy = TreeReader.read(tree.nodes(), allowedClasses);
    if (!TreeWriter.sameContent(value, copy)) {
      throw new UnsupportedValueException("it changes when it is read back");
    }
    return new Encoded(
        treeEncoding.prependTypeName(treeEncoding.codec().encode(tree.nodes())), copy);
  }

  private @Nullable Encoded tryEncodeAsDeclaredType(Object value, Tree tree) {
    Predicate<Object> isExact =
        decoded ->
            tree.equals(toTree(decoded))
                && (!tree.hasCollectionSubclass() || TreeWriter.sameContent(value, decoded));
    for (Encoding encoding : encodingsFor(value)) {
      // Use only declared and basic types. Another process may be unable to decode any other.
      if (!encoding.declaredBy.isEmpty() || BASIC_TYPES.contains(encoding.rawClass)) {
        // Encode a copy, because Jackson calls getters, which could change the caller's object.
        Encoded encoded =
            encoding.tryEncode(TreeReader.copy(tree.nodes(), allowedClasses), isExact);
        if (encoded != null && containsAllFieldNames(encoded.payload, tree)) {
          return encoded;
        }
      }
    }
    return null;
  }

  /**
   * Returns whether each field name occurs somewhere in the JSON. Decoding and comparing is not
   * enough, because the initializer of an omitted field may happen to yield the original value.
   * Jackson omits ignored and invisible fields. Such a field passes this check if another object
   * has a property of the same name, and a hit then runs its initializer.
   */
  private static boolean containsAllFieldNames(byte[] payload, Tree tree) {
    String json = new String(payload, UTF_8);
    return tree.fieldNames().stream().allMatch(name -> json.contains("\"" + name + "\":"));
  }

  private Encoded encodeWithCustomCodec(Object value) {
    if (encodingsFor(value).isEmpty()) {
      allowClass(value.getClass());
    }
    for (Encoding encoding : encodingsFor(value)) {
      Encoded encoded = encoding.tryEncode(value, copy -> isRestoredByCustomCodec(value, copy));
      if (encoded != null) {
        return encoded;
      }
    }
    throw new UnsupportedValueException("the application's ValueCodecs do not restore it");
  }

  private static boolean isRestoredByCustomCodec(Object value, Object decoded) {
    try {
      return value.equals(decoded) || TreeWriter.sameContent(value, decoded);
    } catch (UnsupportedValueException e) {
      // Trust the application's codec, because Paddock cannot compare the contents of this value.
      return true;
    }
  }

  private Tree toTree(Object value) {
    return TreeWriter.writeForStorage(value, allowedClasses::allow);
  }

  private List<Encoding> encodingsFor(Object value) {
    return encodings.values().stream()
        .filter(encoding -> encoding.rawClass.isInstance(value))
        .sorted(Comparator.comparing(encoding -> encoding.rawClass != value.getClass()))
        .toList();
  }

  private boolean usesBuiltInCodecs() {
    return JsonCodecs.areBuiltIn(codecs);
  }

  /** Uses only Paddock's own exception messages, because others may quote the cached value. */
  private static String reasonOf(Throwable cause) {
    return cause instanceof UnsupportedValueException
        ? String.valueOf(cause.getMessage())
        : "copying it throws " + cause.getClass().getName();
  }

  private CodecException newNotStoredException(Object value, Throwable cause) {
    return new CodecException(
        "cache \"%s\" cannot store a value of %s, because %s. Leave that out of the value, or evict the key instead"
            .formatted(cacheName, value.getClass().getName(), reasonOf(cause)),
        null);
  }

  private void warnNotStored(Object value, Throwable cause) {
    String sources =
        encodingsFor(value).stream()
            .flatMap(encoding -> encoding.declaredBy.stream())
            .sorted()
            .collect(Collectors.joining(", "));
    warnings.warnOnce(
        value.getClass(),
        "a value of "
            + value.getClass().getName()
            + (sources.isEmpty() ? "" : " (" + sources + ")")
            + " is returned but not stored, because "
            + reasonOf(cause)
            + ". "
            + CacheWarnings.ADOPTION_ADVICE);
  }

  @Override
  public Object decode(byte[] payload) {
    if (payload.length == 0 || payload[0] != OPTIONAL_MARKER) {
      return decodeNonOptional(payload);
    }
    return payload.length == 1
        ? Optional.empty()
        : Optional.of(decodeNonOptional(Arrays.copyOfRange(payload, 1, payload.length)));
  }

  private Object decodeNonOptional(byte[] payload) {
    int end = 0;
    while (end < payload.length && end < TypeNames.MAX_LENGTH && payload[end] != '\n') {
      end++;
    }
    if (end == payload.length || payload[end] != '\n') {
      throw new CodecException("the payload does not begin with the name of a type", null);
    }
    String name = new String(payload, 0, end, UTF_8);
    byte[] body = Arrays.copyOfRange(payload, end + 1, payload.length);
    if (name.equals(treeEncoding.name) && usesBuiltInCodecs()) {
      return decodeTree(body);
    }
    Encoding encoding = encodings.get(name);
    if (encoding == null) {
      // Keep the type name out of the message, because stored data is untrusted.
      throw new CodecException("the payload is of a type that this cache does not hold", null);
    }
    return encoding.codec().decode(body);
  }

  private Object decodeTree(byte[] body) {
    try {
      return TreeReader.read((List<?>) treeEncoding.codec().decode(body), allowedClasses);
    } catch (UnsupportedValueException e) {
      String message = "a stored value counts as a miss, because " + e.getMessage();
      warnings.warnOnce(message, message);
      throw new CodecException(message, null);
    } catch (RuntimeException | LinkageError | StackOverflowError e) {
      // Omit the cause, because it may quote the value. StackOverflowError is caught because a
      // payload may describe a set that contains itself.
      throw new CodecException("the payload is malformed: " + e.getClass().getName(), null);
    }
  }

  /** One way to encode values: the name that starts a payload, and the codec for the rest. */
  private final class Encoding {
    private final String name;
    private final Type type;
    private final Class<?> rawClass;
    private final Set<String> declaredBy = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Codec<Object> codec;

    Encoding(String name, Type type) {
      this.name = name;
      this.type = type;
      this.rawClass = ResolvableType.forType(type).toClass();
    }

    @SuppressWarnings("unchecked") // Only instances of the raw type are encoded.
    Codec<Object> codec() {
      Codec<Object> made = codec;
      if (made == null) {
        made = (Codec<Object>) requireNonNull(codecs, "the cache is not open yet").codecOf(type);
        codec = made;
      }
      return made;
    }

    boolean tryCreateCodec() {
      try {
        codec();
        return true;
      } catch (RuntimeException | LinkageError e) {
        return false;
      }
    }

    @Nullable Encoded tryEncode(Object value, Predicate<Object> isExact) {
      try {
        byte[] body = codec().encode(value);
        // Decode a clone, because an application's codec may share its array with the value.
        Object copy = codec().decode(body.clone());
        return isExact.test(copy) ? new Encoded(prependTypeName(body), copy) : null;
      } catch (RuntimeException | LinkageError | StackOverflowError e) {
        return null;
      }
    }

    byte[] prependTypeName(byte[] body) {
      byte[] head = (name + "\n").getBytes(UTF_8);
      return ByteBuffer.allocate(head.length + body.length).put(head).put(body).array();
    }
  }
}
