/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.paddock.internal.cache.protocol.BarrierRequest;
import dev.paddock.internal.cache.protocol.MarkerStore;
import dev.paddock.spi.StoreKey;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** Reads and updates markers, which record the last invalidation of a tag or a whole cache. */
final class RedisMarkerStore implements MarkerStore {
  static final ScriptText CREATE_OR_EXTEND_SCRIPT = ScriptText.of("KEEP_MARKER");
  static final ScriptText READ_SCRIPT = ScriptText.of("READ_MARKER");

  private static final byte[] EMPTY_ARGUMENT = {};
  private static final int LOG_ENTRY_LENGTH = 8;

  private final ScriptCaller scripts;
  private final BooleanSupplier closed;

  RedisMarkerStore(ScriptCaller scripts, BooleanSupplier closed) {
    this.scripts = scripts;
    this.closed = closed;
  }

  /** Initializes this class, so that the script files are not read later on an I/O thread. */
  static void preloadScripts() {}

  @Override
  public CompletionStage<Marker> read(StoreKey key) {
    return callScript(READ_SCRIPT, "READ_MARKER", key, ReplyParser::decodeMarker, EMPTY_ARGUMENT);
  }

  @Override
  public CompletionStage<Marker> keep(BarrierRequest request) {
    return createOrExtend(request.key(), request, EMPTY_ARGUMENT);
  }

  private CompletionStage<Marker> createOrExtend(
      StoreKey key, BarrierRequest request, byte[] logEntry) {
    return callScript(
        CREATE_OR_EXTEND_SCRIPT,
        "KEEP_MARKER",
        key,
        ReplyParser::decodeMarker,
        ScriptArguments.paddedMillis(request.aheadMillis()),
        ScriptArguments.paddedMillis(request.ttlMillis()),
        logEntry);
  }

  @Override
  public CompletionStage<Marker> append(BarrierRequest request) {
    byte[] entry = HexFormat.of().toHexDigits(TagLog.hash(request.label())).getBytes(ISO_8859_1);
    return createOrExtend(BarrierRequest.keyOf(request.space(), null), request, entry);
  }

  @Override
  public CompletionStage<TagLog> readLog(byte[] space, long from) {
    ScriptArguments.requireAtLeast(0, from, "from");
    return callScript(
        READ_SCRIPT,
        "READ_MARKER",
        BarrierRequest.keyOf(space, null),
        (status, rest) ->
            parseTagLog(
                ReplyParser.decodeMarker(status, rest),
                from,
                new String(rest.remainingBytes(), ISO_8859_1)),
        Digits.toDecimal(from, 10));
  }

  private static TagLog parseTagLog(Marker marker, long from, String entries) {
    // Check whether Redis has evicted the log. After an eviction, the log is either too short or,
    // if it was appended to since, padded with zero bytes.
    boolean complete =
        entries.length() == (marker.logLength() - from) * LOG_ENTRY_LENGTH
            && entries.chars().allMatch(HexFormat::isHexDigit);
    Set<Integer> hashes = new HashSet<>();
    for (int at = 0; complete && at < entries.length(); at += LOG_ENTRY_LENGTH) {
      hashes.add(HexFormat.fromHexDigits(entries, at, at + LOG_ENTRY_LENGTH));
    }
    return new TagLog(marker.version(), marker.logLength(), complete, hashes);
  }

  /**
   * Returns the key of the log of tag invalidations. One script uses both the log and the {@link
   * Marker}, so they must share a cluster slot. The log's key is therefore the marker's key, with a
   * hash tag for that slot appended or prepended.
   */
  private static byte[] tagLogKey(byte[] marker) {
    byte[] inFront = ValueFormat.OWN.leaseKey(marker);
    String name = new String(inFront, ISO_8859_1);
    String hashTag = name.substring(name.indexOf('{'), name.indexOf('}') + 1);
    byte[] behind = (new String(marker, ISO_8859_1) + hashTag).getBytes(ISO_8859_1);
    return SlotTags.slot(behind) == SlotTags.slot(marker) ? behind : inFront;
  }

  private <T> CompletionStage<T> callScript(
      ScriptText script,
      String operation,
      StoreKey key,
      ReplyParser.Decoder<T> decoder,
      byte[]... args) {
    if (closed.getAsBoolean()) {
      return CompletableFuture.failedFuture(StoreErrors.storeClosed(operation, key));
    }
    byte[][] keys = {key.bytes(), tagLogKey(key.bytes())};
    return scripts.call(
        script,
        operation,
        key,
        keys,
        args,
        (reply, clock) -> ReplyParser.decode(reply, clock, decoder));
  }
}
