/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.paddock.internal.cache.adopt.RawValues;
import dev.paddock.internal.cache.protocol.ReadReply;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.spi.StoreKey;
import java.util.Arrays;
import java.util.Locale;

/** How the engine's keys and entries map to Redis keys and values. */
enum ValueFormat {
  /** Paddock's own form: a {@link EntryFormat PDK1 header} followed by the payload. */
  OWN(CacheScript.FILL) {
    @Override
    byte[] valueKey(StoreKey key) {
      return key.bytes();
    }

    @Override
    byte[] leaseKey(byte[] valueKey) {
      return SlotTags.leaseKey(valueKey);
    }

    @Override
    byte[] encode(StoredEntry entry) {
      return EntryFormat.encode(entry);
    }

    @Override
    long ttlMillis(StoredEntry entry, long requestedMillis) {
      return requestedMillis;
    }

    @Override
    byte[] entryFingerprint(StoredEntry entry) {
      return EntryFormat.encodeIdentifyingFields(entry);
    }

    @Override
    ReadReply decode(byte[] stored) {
      return EntryFormat.decode(stored);
    }

    @Override
    ReadReply decodeAcquireValue(byte[] reply) {
      return decode(reply);
    }
  },

  /** The application's bytes at the application's key; see {@link AdoptedForm}. */
  ADOPTED(CacheScript.ADOPTED_FILL) {
    @Override
    byte[] valueKey(StoreKey key) {
      return Arrays.copyOfRange(key.bytes(), key.space().length, key.bytes().length);
    }

    @Override
    byte[] leaseKey(byte[] valueKey) {
      return AdoptedForm.leaseKey(valueKey);
    }

    @Override
    byte[] encode(StoredEntry entry) {
      if (entry.negative()
          || entry.compressed()
          || entry.schemaVersion() != 0
          || !entry.tags().isEmpty()) {
        throw new IllegalArgumentException(
            "an adopted value has no header: build the cache without negative caching,"
                + " compression, tags or a schema version");
      }
      return AdoptedForm.bytes(entry.payload());
    }

    @Override
    long ttlMillis(StoredEntry entry, long requestedMillis) {
      return RawValues.ttlMillis(entry.payload());
    }

    @Override
    byte[] entryFingerprint(StoredEntry entry) {
      // Identify an entry by the hash of its bytes. An entry from RawValues.placeholderWithTtlRange
      // stands for any value whose remaining TTL is in a range, so identify it by that range.
      long longest = RawValues.ttlMillis(entry.payload());
      return (longest > 0
              ? String.format(Locale.ROOT, "<%016d%d", entry.softExpiryMillis(), longest)
              : ScriptText.sha1(encode(entry)))
          .getBytes(US_ASCII);
    }

    @Override
    ReadReply decode(byte[] stored) {
      return new ReadReply.Found(entry(stored, 0));
    }

    @Override
    ReadReply decodeAcquireValue(byte[] reply) {
      // Skip the first byte, which only distinguishes an empty value from a missing one.
      return new ReadReply.Found(entry(reply, 1));
    }

    private StoredEntry entry(byte[] bytes, int from) {
      byte[] payload = RawValues.wrap(bytes, from, 0);
      return new StoredEntry(
          false,
          false,
          EntryFormat.MAX_TIMESTAMP_MILLIS,
          0,
          0,
          StoredEntry.NO_EPOCH,
          0,
          0,
          payload);
    }
  };

  final CacheScript fillScript;

  ValueFormat(CacheScript fillScript) {
    this.fillScript = fillScript;
  }

  abstract byte[] valueKey(StoreKey key);

  abstract byte[] leaseKey(byte[] valueKey);

  abstract byte[] encode(StoredEntry entry);

  /** Returns the TTL to store the entry with, or 0 for no expiry. */
  abstract long ttlMillis(StoredEntry entry, long requestedMillis);

  /** Returns the bytes by which GET_OR_ACQUIRE recognizes an entry that the caller has seen. */
  abstract byte[] entryFingerprint(StoredEntry entry);

  abstract ReadReply decode(byte[] stored);

  /** Decodes the non-empty value part of a GET_OR_ACQUIRE reply. */
  abstract ReadReply decodeAcquireValue(byte[] reply);
}
