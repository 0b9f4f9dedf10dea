/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.cache.entry;

import static java.util.Objects.requireNonNull;

import dev.paddock.CacheConfiguration;
import dev.paddock.CodecException;
import dev.paddock.internal.cache.protocol.StoredEntry;
import java.io.ByteArrayOutputStream;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/** Turns values into payloads and back: codec, compression, and the limits on size. */
public final class EntryCoder<V> {
  private static final byte[] EMPTY_BYTES = new byte[0];

  private final CacheConfiguration<?, V> config;
  private final int schemaVersion;

  /** Whether the application set {@code copyValues(true)}, so each caller needs its own copy. */
  public final boolean requiresCopies;

  public EntryCoder(CacheConfiguration<?, V> config, boolean requiresCopies) {
    this.requiresCopies = requiresCopies;
    this.config = config;
    this.schemaVersion = config.codec().schemaVersion();
    if (schemaVersion < 0 || schemaVersion > 999_999_999) {
      throw new IllegalArgumentException(
          "the codec of cache "
              + config.name()
              + " has schema version "
              + schemaVersion
              + ": it must be between 0 and 999999999");
    }
  }

  public int schemaVersion() {
    return schemaVersion;
  }

  public static final class Payload {
    final byte[] bytes;

    final int uncompressedSize;

    final boolean negative;
    final boolean compressed;

    private Payload(byte[] bytes, int uncompressedSize, boolean negative, boolean compressed) {
      this.uncompressedSize = uncompressedSize;
      this.bytes = bytes;
      this.negative = negative;
      this.compressed = compressed;
    }

    static Payload absent() {
      return new Payload(EMPTY_BYTES, 0, true, false);
    }
  }

  /**
   * Encodes a value, and throws {@link CodecException} if the codec fails. The payload may be too
   * large to store; see {@link #fitsSizeLimit}.
   */
  public Payload encode(@Nullable V value) {
    if (value == null) {
      return Payload.absent();
    }
    byte[] plain;
    try {
      plain = requireNonNull(config.codec().encode(value), "the codec returned null");
    } catch (CodecException e) {
      throw e;
    } catch (Throwable e) {
      throw new CodecException(
          "the codec of cache "
              + config.name()
              + " could not encode a value of type "
              + value.getClass().getName(),
          e);
    }

    if (plain.length > config.compressAbove() && plain.length <= config.maxValueBytes()) {
      byte[] deflated = deflate(plain);
      if (deflated.length < plain.length) {
        return new Payload(deflated, plain.length, false, true);
      }
    }
    return new Payload(config.copyValues() ? plain.clone() : plain, plain.length, false, false);
  }

  /** Decodes an entry that holds a value and has this cache's schema version. Throws on failure. */
  public V decode(StoredEntry entry) {
    byte[] bytes = entry.payload();
    if (entry.compressed()) {
      bytes = inflate(bytes);
    } else if (bytes.length > config.maxValueBytes()) {
      throw tooLargeException();
    }
    return decodeUncompressed(requiresCopies ? bytes.clone() : bytes);
  }

  public boolean fitsSizeLimit(Payload payload) {
    return payload.uncompressedSize <= config.maxValueBytes();
  }

  /** Decodes a private copy of a value that this process encoded; null if that fails. */
  public @Nullable V decodeCopy(Payload payload) {
    try {
      return decodeUncompressed(
          payload.compressed ? inflate(payload.bytes) : payload.bytes.clone());
    } catch (RuntimeException e) {
      return null;
    }
  }

  private V decodeUncompressed(byte[] bytes) {
    V value;
    try {
      value = config.codec().decode(bytes);
    } catch (RuntimeException | OutOfMemoryError e) {
      throw e;
    } catch (Throwable e) {
      throw new CodecException(
          "the codec of cache " + config.name() + " could not decode a value", e);
    }
    if (value == null) {
      throw new CodecException("the codec of cache " + config.name() + " decoded to null", null);
    }
    return value;
  }

  private CodecException tooLargeException() {
    return new CodecException(
        "a payload is larger than maxValueBytes = " + config.maxValueBytes(), null);
  }

  private static byte[] deflate(byte[] plain) {
    Deflater deflater = new Deflater(Deflater.BEST_SPEED);
    try {
      deflater.setInput(plain);
      deflater.finish();
      ByteArrayOutputStream out = new ByteArrayOutputStream(plain.length / 2 + 64);
      byte[] chunk = new byte[8192];
      while (!deflater.finished()) {
        out.write(chunk, 0, deflater.deflate(chunk));
      }
      return out.toByteArray();
    } finally {
      deflater.end();
    }
  }

  private byte[] inflate(byte[] packed) {
    Inflater inflater = new Inflater();
    try {
      inflater.setInput(packed);
      ByteArrayOutputStream out = new ByteArrayOutputStream(packed.length * 2 + 64);
      byte[] chunk = new byte[8192];
      while (!inflater.finished()) {
        int count = inflater.inflate(chunk);
        if (count == 0 && (inflater.needsInput() || inflater.needsDictionary())) {
          throw new CodecException("a compressed payload is truncated", null);
        }
        // Check the size while inflating, because a small payload can expand to any size.
        if (out.size() + (long) count > config.maxValueBytes()) {
          throw tooLargeException();
        }
        out.write(chunk, 0, count);
      }
      return out.toByteArray();
    } catch (DataFormatException e) {
      throw new CodecException("a compressed payload is damaged", e);
    } finally {
      inflater.end();
    }
  }
}
