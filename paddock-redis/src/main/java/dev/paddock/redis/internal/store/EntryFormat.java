/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes a stored entry: a fixed-width ASCII header, followed by the payload. */
final class EntryFormat {
  /*
   * offset  bytes
   *      0      4  "PDK1", magic and version
   *      5      4  length of the header, decimal; any header bytes after the fixed part are an
   *                extension, which readers skip if they do not understand it
   *     10      4  flags: V value or N negative; C compressed or -; T tagged or -; reserved, -
   *     15     16  soft expiry, decimal, server ms
   *     32     16  load start, decimal, server ms
   *     49     10  load time, decimal, ms
   *     60     16  epoch, lower-case hexadecimal; all 0 for none
   *     77     10  sequence number, decimal
   *     88     10  schema version, decimal
   *
   * The extension of a tagged value begins with a two-digit tag count. Each tag follows, prefixed
   * with its four-digit length in bytes. Any value may then have StoredEntry.markerVersions:
   * "M", 16 hexadecimal digits for the cache and for each tag, and a line feed.
   *
   * Fields are followed by one space, the last by a line feed. The scripts (rules.lua) must parse a
   * header by the same rules. A value that they consider fresh but this class can't read would be
   * returned forever and never replaced.
   */
  static final int FIXED_HEADER_BYTES = 99;

  static final long MAX_TIMESTAMP_MILLIS = 9_999_999_999_999_999L;
  static final long MAX_LOAD_MILLIS = 9_999_999_999L;
  static final long MAX_SEQUENCE = 9_999_999_999L;

  private static final int HEADER_LENGTH_OFFSET = 5;
  private static final int FLAGS_OFFSET = 10;
  private static final int SOFT_EXPIRY_OFFSET = 15;
  private static final int LOAD_START_OFFSET = 32;
  private static final int LOAD_DURATION_OFFSET = 49;
  private static final int EPOCH_OFFSET = 60;
  private static final int SEQUENCE_OFFSET = 77;
  private static final int SCHEMA_VERSION_OFFSET = 88;
  private static final int MALFORMED = -1;
  private static final int MAX_HEADER_BYTES = 9_999;
  private static final int TAG_COUNT_DIGITS = 2;
  private static final int MAX_TAGS = 99;
  private static final int TAG_LENGTH_DIGITS = 4;
  private static final int MARKER_VERSION_DIGITS = 16;
  private static final byte[] EMPTY_BYTES = {};

  private EntryFormat() {}

  /**
   * Encodes an entry. Timestamps and the load time are clamped to their field width; a negative
   * entry is stored without payload.
   *
   * @throws IllegalArgumentException if the sequence number or the tags do not fit in the header
   */
  static byte[] encode(StoredEntry entry) {
    byte[] payload = entry.payload();
    byte[] extension = encodeTags(entry.tags());
    List<Long> versions = entry.markerVersions();
    int header =
        FIXED_HEADER_BYTES
            + extension.length
            + (versions.isEmpty() ? 0 : markerVersionsLength(versions.size()));
    if (header > MAX_HEADER_BYTES) {
      throw new IllegalArgumentException(
          "the tags of an entry must not need more than "
              + (MAX_HEADER_BYTES - FIXED_HEADER_BYTES)
              + " bytes, need "
              + (header - FIXED_HEADER_BYTES));
    }
    byte[] bytes = new byte[header + (entry.negative() ? 0 : payload.length)];
    putHeader(bytes, entry, header);
    System.arraycopy(extension, 0, bytes, FIXED_HEADER_BYTES, extension.length);
    if (!versions.isEmpty()) {
      int at = FIXED_HEADER_BYTES + extension.length;
      bytes[at] = 'M';
      for (int i = 0; i < versions.size(); i++) {
        Digits.putHex(bytes, at + 1 + i * MARKER_VERSION_DIGITS, versions.get(i));
      }
      bytes[header - 1] = '\n';
    }
    System.arraycopy(payload, 0, bytes, header, bytes.length - header);
    return bytes;
  }

  private static byte[] encodeTags(List<String> tags) {
    if (tags.isEmpty()) {
      return EMPTY_BYTES;
    }
    if (tags.size() > MAX_TAGS) {
      throw new IllegalArgumentException(
          "an entry must not have more than " + MAX_TAGS + " tags, has " + tags.size());
    }
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    byte[] count = new byte[TAG_COUNT_DIGITS];
    Digits.putDecimal(count, 0, TAG_COUNT_DIGITS, tags.size());
    all.writeBytes(count);
    byte[] length = new byte[TAG_LENGTH_DIGITS];
    for (String tag : tags) {
      byte[] bytes = tag.getBytes(UTF_8);
      Digits.putDecimal(length, 0, TAG_LENGTH_DIGITS, Math.min(bytes.length, MAX_HEADER_BYTES));
      all.writeBytes(length);
      all.writeBytes(bytes);
    }
    return all.toByteArray();
  }

  private static List<String> parseTags(byte[] bytes, int end) {
    long count =
        end - FIXED_HEADER_BYTES < TAG_COUNT_DIGITS
            ? MALFORMED
            : Digits.parseDecimal(bytes, FIXED_HEADER_BYTES, TAG_COUNT_DIGITS);
    if (count < 1) {
      return StoredEntry.UNREADABLE_TAGS;
    }
    List<String> tags = new ArrayList<>();
    int at = FIXED_HEADER_BYTES + TAG_COUNT_DIGITS;
    while (tags.size() < count) {
      long length =
          end - at < TAG_LENGTH_DIGITS
              ? MALFORMED
              : Digits.parseDecimal(bytes, at, TAG_LENGTH_DIGITS);
      at += TAG_LENGTH_DIGITS;
      if (length < 1 || length > end - at) {
        return StoredEntry.UNREADABLE_TAGS;
      }
      tags.add(new String(bytes, at, (int) length, UTF_8));
      at += (int) length;
    }
    return tags;
  }

  static byte[] encodeIdentifyingFields(StoredEntry entry) {
    byte[] header = new byte[FIXED_HEADER_BYTES];
    putHeader(header, entry, FIXED_HEADER_BYTES);
    return Arrays.copyOfRange(header, SOFT_EXPIRY_OFFSET, FIXED_HEADER_BYTES - 1);
  }

  private static void putHeader(byte[] to, StoredEntry entry, int length) {
    if (entry.seq() > MAX_SEQUENCE) {
      throw new IllegalArgumentException(
          "seq must not be above " + MAX_SEQUENCE + ", is " + entry.seq());
    }
    Arrays.fill(to, 0, FIXED_HEADER_BYTES, (byte) ' ');
    to[0] = 'P';
    to[1] = 'D';
    to[2] = 'K';
    to[3] = '1';
    Digits.putDecimal(to, HEADER_LENGTH_OFFSET, 4, length);
    to[FLAGS_OFFSET] = (byte) (entry.negative() ? 'N' : 'V');
    to[FLAGS_OFFSET + 1] = (byte) (entry.compressed() ? 'C' : '-');
    to[FLAGS_OFFSET + 2] = (byte) (entry.tags().isEmpty() ? '-' : 'T');
    to[FLAGS_OFFSET + 3] = '-';
    Digits.putDecimal(
        to, SOFT_EXPIRY_OFFSET, 16, Math.min(entry.softExpiryMillis(), MAX_TIMESTAMP_MILLIS));
    Digits.putDecimal(
        to, LOAD_START_OFFSET, 16, Math.min(entry.loadStartMillis(), MAX_TIMESTAMP_MILLIS));
    Digits.putDecimal(to, LOAD_DURATION_OFFSET, 10, Math.min(entry.loadMillis(), MAX_LOAD_MILLIS));
    Digits.putHex(to, EPOCH_OFFSET, entry.epoch());
    Digits.putDecimal(to, SEQUENCE_OFFSET, 10, entry.seq());
    Digits.putDecimal(to, SCHEMA_VERSION_OFFSET, 10, entry.schemaVersion());
    to[FIXED_HEADER_BYTES - 1] = '\n';
  }

  /** Decodes a stored value. Never throws. */
  static ReadReply decode(byte[] bytes) {
    if (bytes.length < FIXED_HEADER_BYTES) {
      return new ReadReply.Unreadable("shorter than a header");
    }
    if (bytes[0] != 'P' || bytes[1] != 'D' || bytes[2] != 'K') {
      return new ReadReply.Unreadable("not written by Paddock");
    }
    if (bytes[3] != '1') {
      return new ReadReply.Unreadable("another version of the format");
    }
    if (!hasSeparators(bytes)) {
      return new ReadReply.Unreadable("fields of the header out of place");
    }
    byte kind = bytes[FLAGS_OFFSET];
    byte compressed = bytes[FLAGS_OFFSET + 1];
    byte tagged = bytes[FLAGS_OFFSET + 2];
    if ((kind != 'V' && kind != 'N')
        || (compressed != 'C' && compressed != '-')
        || (tagged != 'T' && tagged != '-')
        || bytes[FLAGS_OFFSET + 3] != '-') {
      return new ReadReply.Unreadable("unknown flags");
    }
    long length = Digits.parseDecimal(bytes, HEADER_LENGTH_OFFSET, 4);
    long soft = Digits.parseDecimal(bytes, SOFT_EXPIRY_OFFSET, 16);
    long start = Digits.parseDecimal(bytes, LOAD_START_OFFSET, 16);
    long load = Digits.parseDecimal(bytes, LOAD_DURATION_OFFSET, 10);
    long seq = Digits.parseDecimal(bytes, SEQUENCE_OFFSET, 10);
    long schema = Digits.parseDecimal(bytes, SCHEMA_VERSION_OFFSET, 10);
    if (length == MALFORMED
        || soft == MALFORMED
        || start == MALFORMED
        || load == MALFORMED
        || seq == MALFORMED
        || schema == MALFORMED
        || !Digits.isHex(bytes, EPOCH_OFFSET)) {
      return new ReadReply.Unreadable("a number in the header is malformed");
    }
    if (length < FIXED_HEADER_BYTES || length > bytes.length) {
      return new ReadReply.Unreadable("impossible length of the header");
    }
    if (schema > Integer.MAX_VALUE) {
      return new ReadReply.Unreadable("impossible schema version");
    }
    if (kind == 'N' && length < bytes.length) {
      return new ReadReply.Unreadable("a negative entry with a payload");
    }
    List<String> tags = tagged == 'T' ? parseTags(bytes, (int) length) : List.of();
    StoredEntry entry =
        new StoredEntry(
            kind == 'N',
            compressed == 'C',
            soft,
            start,
            load,
            Digits.parseHex(bytes, EPOCH_OFFSET),
            seq,
            (int) schema,
            tags,
            Arrays.copyOfRange(bytes, (int) length, bytes.length));
    return new ReadReply.Found(
        length == FIXED_HEADER_BYTES ? entry : withMarkerVersions(entry, bytes, (int) length));
  }

  private static int markerVersionsLength(int count) {
    return count * MARKER_VERSION_DIGITS + 2;
  }

  private static StoredEntry withMarkerVersions(StoredEntry entry, byte[] bytes, int end) {
    List<String> tags = entry.tags();
    if (tags.equals(StoredEntry.UNREADABLE_TAGS)) {
      return entry;
    }
    int at = tags.isEmpty() ? FIXED_HEADER_BYTES : FIXED_HEADER_BYTES + TAG_COUNT_DIGITS;
    for (int i = 0; i < tags.size(); i++) {
      at += TAG_LENGTH_DIGITS + (int) Digits.parseDecimal(bytes, at, TAG_LENGTH_DIGITS);
    }
    Long[] versions = new Long[tags.size() + 1];
    if (end - at < markerVersionsLength(versions.length) || bytes[at] != 'M') {
      return entry;
    }
    for (int i = 0; i < versions.length; i++) {
      int from = at + 1 + i * MARKER_VERSION_DIGITS;
      // A malformed version matches no real version, so the entry will count as a miss.
      versions[i] = Digits.isHex(bytes, from) ? Digits.parseHex(bytes, from) : MALFORMED;
    }
    return entry.withMarkerVersions(List.of(versions));
  }

  /** Parses only the header, for tools. Returns null if there is no complete Paddock header. */
  static StoredForm.@Nullable ValueHead parseHeader(byte[] bytes) {
    if (bytes.length < FIXED_HEADER_BYTES
        || bytes[0] != 'P'
        || bytes[1] != 'D'
        || bytes[2] != 'K') {
      return null;
    }
    boolean known = bytes[3] == '1' && hasSeparators(bytes);
    return new StoredForm.ValueHead(
        known && bytes[FLAGS_OFFSET + 2] == 'T',
        known ? Math.max(0, Digits.parseDecimal(bytes, LOAD_START_OFFSET, 16)) : 0);
  }

  private static boolean hasSeparators(byte[] bytes) {
    return bytes[HEADER_LENGTH_OFFSET - 1] == ' '
        && bytes[FLAGS_OFFSET - 1] == ' '
        && bytes[SOFT_EXPIRY_OFFSET - 1] == ' '
        && bytes[LOAD_START_OFFSET - 1] == ' '
        && bytes[LOAD_DURATION_OFFSET - 1] == ' '
        && bytes[EPOCH_OFFSET - 1] == ' '
        && bytes[SEQUENCE_OFFSET - 1] == ' '
        && bytes[SCHEMA_VERSION_OFFSET - 1] == ' '
        && bytes[FIXED_HEADER_BYTES - 1] == '\n';
  }
}
