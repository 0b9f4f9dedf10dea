/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.redis.internal.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.paddock.internal.cache.protocol.AcquireReply;
import dev.paddock.internal.cache.protocol.MarkerStore;
import dev.paddock.internal.cache.protocol.PermitReply;
import dev.paddock.internal.cache.protocol.PutOutcome;
import dev.paddock.internal.cache.protocol.StoredEntry;
import dev.paddock.redis.internal.store.LeaseReplies.Inspection;
import dev.paddock.redis.internal.store.RedlockReplies.CommitStatus;
import dev.paddock.redis.internal.store.RedlockReplies.ReadmitStatus;
import dev.paddock.redis.internal.store.RedlockReplies.VoteStatus;
import dev.paddock.redis.internal.store.RedlockReplies.VotingStatus;
import dev.paddock.spi.ExtendOutcome;
import dev.paddock.spi.FillOutcome;
import dev.paddock.spi.LeaseExtension;
import dev.paddock.spi.LeaseReply;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Decodes random replies in the scripts' formats, whole and damaged. {@code
 * -Dpaddock.parsers.seed=N} draws others.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class RepliesRandomTest {
  private static final long SEED = Long.getLong("paddock.parsers.seed", 1);
  private static final String REPLAY = "-Dpaddock.parsers.seed=" + SEED + ": %.300s";
  private static final String SECRET = "s3cret";
  private static final List<String> INSERTIONS =
      List.of("", " ", "-", "9", "0", "f", "T", ",", "\n", "\0", "\377", SECRET);

  private final Random random = new Random(SEED);
  private final long now = random.nextLong(1_000_000_000_000_000L);

  private record Sample(ScriptCaller.Decoder<?> decoder, List<String> parts, Object meaning) {}

  @Test
  void wellFormedReply_isDecodedToWhatItSays() throws Exception {
    for (int i = 0; i < 100; i++) {
      for (Sample sample : samples()) {
        assertThat(decode(sample, sample.parts)).as(REPLAY, sample.parts).isEqualTo(sample.meaning);
      }
    }
  }

  @Test
  void damagedReply_isDecodedOrMalformed_andNeverQuoted() {
    for (int i = 0; i < 500; i++) {
      for (Sample sample : samples()) {
        List<String> damaged = damage(sample.parts);
        Throwable thrown = catchThrowable(() -> decode(sample, damaged));
        if (thrown != null) {
          assertThat(thrown)
              .as(REPLAY, damaged)
              .isInstanceOf(ReplyParser.MalformedReply.class)
              .hasMessageNotContaining(SECRET);
        }
      }
    }
  }

  private static Object decode(Sample sample, List<String> parts) throws Exception {
    List<byte[]> reply =
        parts == null
            ? null
            : parts.stream().map(part -> part == null ? null : part.getBytes(ISO_8859_1)).toList();
    Object decoded = sample.decoder.decode(reply, millis -> {});
    return decoded instanceof AcquireReply acquire ? comparable(acquire) : decoded;
  }

  /** Spells out the reply, because an entry has no {@code equals}. */
  private static String comparable(AcquireReply reply) {
    return reply + (reply.entry() == null ? "" : Arrays.toString(reply.entry().payload()));
  }

  private List<String> damage(List<String> reply) {
    List<String> parts = new ArrayList<>(reply);
    int index = random.nextInt(parts.size());
    String part = parts.get(index);
    String insertion = INSERTIONS.get(random.nextInt(INSERTIONS.size()));
    int from = random.nextInt(part.length() + 1);
    switch (random.nextInt(12)) {
      case 0 -> {
        return null;
      }
      case 1 -> parts.set(index, null);
      case 2 -> parts.remove(index);
      case 3 -> parts.add(index, insertion);
      case 4 -> parts.set(index, part.substring(0, from));
      case 5 -> parts.set(index, part.substring(0, from) + insertion.repeat(10_000));
      default -> {
        int to = Math.min(part.length(), from + random.nextInt(3));
        parts.set(index, part.substring(0, from) + insertion + part.substring(to));
      }
    }
    return parts;
  }

  private List<Sample> samples() {
    return Stream.of(cacheSamples(), lockSamples(), redlockSamples())
        .flatMap(List::stream)
        .toList();
  }

  private List<Sample> cacheSamples() {
    FillOutcome fill = pick(FillOutcome.values());
    PutOutcome put = pick(PutOutcome.values());
    ExtendOutcome extend = pick(ExtendOutcome.values());
    long version = random.nextLong() | 1;
    long millis = number(16);
    long length = number(10);
    int permits = (int) number(9);
    return List.of(
        acquireSample(),
        cache(ReplyParser::decodeFill, fill, fill),
        cache(ReplyParser::decodePut, put, put),
        cache(ReplyParser::decodeExtend, extend, extend),
        cache(ReplyParser::decodeRelease, false, "NOT_OWNER"),
        cache(ReplyParser::decodeDone, true, "DONE"),
        cache(ReplyParser::decodeInvalidationTime, millis, "RAISED", pad(millis, 16)),
        cache(
            ReplyParser::decodeMarker,
            new MarkerStore.Marker(version, millis, length, 5, now),
            "DONE",
            HexFormat.of().toHexDigits(version),
            pad(millis, 16),
            pad(length, 10),
            pad(5, 16)),
        new Sample(
            PermitProtocol::decodeReply,
            List.of("PERMITS 1 2 3 " + permits + " 4 5 R a,b,"),
            new PermitReply(3, permits, 4, 5, true, false, List.of("a", "b"))),
        new Sample(
            (reply, clock) -> ChangeLogCalls.decode(reply, 2),
            List.of(pad(millis, 16) + pad(length, 16)),
            List.of(millis, length)));
  }

  private Sample acquireSample() {
    AcquireReply.Status status = pick(AcquireReply.Status.values());
    StoredEntry entry =
        status == AcquireReply.Status.HIT || random.nextBoolean() ? Entries.random(random) : null;
    boolean running = random.nextBoolean();
    AcquireReply reply =
        new AcquireReply(
            status,
            random.nextLong(),
            number(10),
            number(16),
            entry,
            random.nextBoolean(),
            running ? number(16) : 0,
            running ? number(16) : 0,
            number(16),
            pick(AcquireReply.Reason.values()));
    String details =
        (reply.unreadable() ? "U" : "-")
            + (running ? pad(reply.note(), 16) + pad(reply.noteAgeMillis(), 16) : "")
            + (reply.tally() == 0 ? "" : "T" + pad(reply.tally(), 16))
            + switch (reply.reason()) {
              case USUAL -> "";
              case UNSEEN_DELETE -> "D";
              case REPEATED_DELETES -> "X";
              case CONFIRMATION -> "C";
              case RECENT_EVICTION -> "E";
              case SECOND_LOAD -> "S";
            };
    return cache(
        (name, rest) -> ReplyParser.decodeAcquire(name, rest, ValueFormat.OWN),
        comparable(reply),
        status,
        HexFormat.of().toHexDigits(reply.epoch()),
        pad(reply.seq(), 10),
        pad(reply.leftMillis(), 16),
        details,
        entry == null ? "" : new String(EntryFormat.encode(entry), ISO_8859_1));
  }

  private List<Sample> lockSamples() {
    long token = random.nextLong(Long.MAX_VALUE) + 1;
    long millis = number(16);
    String digits = pad(token, 19);
    LeaseReplies.Decoder<?> acquire = reply -> LeaseReplies.decodeAcquire(reply, 9, held -> {});
    return List.of(
        lock(
            acquire,
            new LeaseReply(LeaseReply.Status.GRANTED, token, 9),
            "GRANTED",
            digits,
            pad(0, 16)),
        lock(
            acquire,
            new LeaseReply(LeaseReply.Status.HELD, 0, millis),
            "HELD",
            digits,
            pad(millis, 16)),
        lock(
            reply -> LeaseReplies.decodeExtension(reply, 9),
            new LeaseExtension(true, 9),
            "EXTENDED"),
        new Sample(
            (reply, clock) -> LeaseReplies.decode(reply, clock, LeaseReplies::decodeRelease),
            List.of("RELEASED"),
            true),
        lock(
            LeaseReplies::decodeTtlUpdate,
            new LeaseReplies.TtlUpdate(true, token),
            "RELEASED",
            digits),
        lock(
            LeaseReplies::decodeInspection,
            new Inspection(SECRET, token, millis, now, "label"),
            "HELD",
            SECRET,
            digits,
            pad(millis, 16),
            "label"));
  }

  private List<Sample> redlockSamples() {
    long token = 1 + number(18);
    long millis = number(16);
    String digits = pad(token, 19);
    VotingStatus voting = pick(VotingStatus.values());
    CommitStatus commit = pick(CommitStatus.values());
    ReadmitStatus readmit = pick(ReadmitStatus.values());
    return List.of(
        lock(
            RedlockReplies::decodeVote,
            new RedlockReplies.Vote(VoteStatus.GRANTED, token, millis, SECRET),
            "GRANTED",
            digits,
            pad(millis, 16),
            SECRET),
        lock(
            RedlockReplies::decodeCommit,
            new RedlockReplies.CommitReply(commit, token),
            commit,
            digits),
        lock(
            RedlockReplies::decodeInspection,
            new RedlockReplies.InspectReply(new Inspection(null, token, 0, now, null), voting),
            "FREE",
            "",
            digits,
            pad(0, 16),
            "",
            voting.name()),
        lock(
            RedlockReplies::decodeStatus,
            new RedlockReplies.ServerStatus(voting, "run", "standalone", ""),
            voting,
            "run",
            "standalone",
            ""),
        lock(
            RedlockReplies::decodeCounters,
            new RedlockReplies.CountersReply(
                voting, now, "run", List.of(new RedlockReplies.TokenCounter("7", token))),
            voting,
            "run",
            "7",
            digits),
        lock(
            RedlockReplies::decodeReadmit,
            new RedlockReplies.ReadmitReply(readmit, "run", millis),
            readmit,
            "run",
            pad(millis, 16)));
  }

  private Sample cache(
      ReplyParser.Decoder<?> decoder, Object meaning, Object status, String... fields) {
    List<String> all = new ArrayList<>(List.of(fields));
    all.add(0, status + " " + now / 1000 + " " + now % 1000 * 1000);
    return new Sample(
        (reply, clock) -> ReplyParser.decode(reply, clock, decoder),
        List.of(String.join(" ", all)),
        meaning);
  }

  private Sample lock(
      LeaseReplies.Decoder<?> decoder, Object meaning, Object status, String... fields) {
    List<String> all = new ArrayList<>(List.of(status.toString(), pad(now, 16)));
    all.addAll(List.of(fields));
    return new Sample((reply, clock) -> LeaseReplies.decode(reply, clock, decoder), all, meaning);
  }

  /** Returns 0, the largest number with that many digits, or one in between. */
  private long number(int digits) {
    long largest = Long.parseLong("9".repeat(digits));
    return pick(new Long[] {0L, largest, random.nextLong(largest)});
  }

  private static String pad(long number, int digits) {
    return String.format(Locale.ROOT, "%0" + digits + "d", number);
  }

  private <T> T pick(T[] choices) {
    return choices[random.nextInt(choices.length)];
  }
}
