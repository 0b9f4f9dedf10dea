/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock.job;

import static java.util.stream.Collectors.joining;

import dev.paddock.internal.lock.job.Finding.Missed;
import dev.paddock.internal.lock.job.JobRecord.Draft;
import dev.paddock.internal.lock.job.JobRecord.Outcome;
import dev.paddock.internal.lock.job.JobRecord.Problem;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The stored form of a {@link JobRecord}: sorted lines of {@code field=value}, without the fields
 * that have no value. {@code docs/internals/protocol.md} describes them.
 */
final class JobRecordFormat {
  private final Map<String, String> fields = new TreeMap<>();

  private JobRecordFormat() {}

  static Optional<JobRecord> parse(String text) {
    JobRecordFormat format = new JobRecordFormat();
    text.lines()
        .map(line -> line.split("=", 2))
        .filter(pair -> pair.length == 2)
        .forEach(pair -> format.fields.put(pair[0], pair[1]));
    try {
      return Optional.of(format.takeRecord())
          .filter(record -> record.outcome() != Outcome.RUNNING || record.start() != null);
    } catch (DateTimeException | IllegalArgumentException damaged) {
      return Optional.empty();
    }
  }

  private JobRecord takeRecord() {
    Draft draft =
        new Draft(take("lock"), take("job"), take("schedule"), Instant.parse(take("next")));
    draft.outcome = Outcome.valueOf(take("outcome").toUpperCase(Locale.ROOT));
    String problem = fields.remove("problem");
    draft.problem = problem == null ? null : Problem.valueOf(problem.toUpperCase(Locale.ROOT));
    draft.token = takeNumber("token");
    draft.holder = fields.remove("holder");
    draft.tick = takeTime("tick");
    draft.isCatchUp = fields.remove("catchUp") != null;
    draft.start = takeTime("start");
    draft.alive = takeTime("alive");
    draft.end = takeTime("end");
    draft.lastSuccess = takeTime("lastSuccess");
    draft.owed = takeTime("owed");
    draft.witness = fields.remove("witness");
    draft.report = takeNumber("report");
    String unfinished = fields.remove("unfinished");
    draft.unfinished = unfinished == null ? List.of() : List.of(unfinished.split("\t"));
    Instant gapFirst = takeTime("gapFirst");
    Instant gapLast = takeTime("gapLast");
    draft.gap = gapFirst == null || gapLast == null ? null : new Missed(gapFirst, gapLast);
    draft.unknownFields = fields;
    return draft.build();
  }

  private String take(String field) {
    String value = fields.remove(field);
    if (value == null) {
      throw new IllegalArgumentException(field + " is missing");
    }
    return value;
  }

  private @Nullable Instant takeTime(String field) {
    return fields.containsKey(field) ? Instant.parse(take(field)) : null;
  }

  private long takeNumber(String field) {
    return fields.containsKey(field) ? Long.parseLong(take(field)) : 0;
  }

  static String format(JobRecord record) {
    JobRecordFormat format = new JobRecordFormat();
    format.putRecord(record);
    return format.fields.entrySet().stream().map(Map.Entry::toString).collect(joining("\n"));
  }

  private void putRecord(JobRecord record) {
    fields.putAll(record.unknownFields());
    put("lock", record.lock());
    put("job", record.job());
    put("schedule", record.schedule());
    putTime("next", record.next());
    put("outcome", JobReport.word(record.outcome()));
    put("problem", JobReport.word(record.problem()));
    putNumber("token", record.token());
    put("holder", record.holder());
    putTime("tick", record.tick());
    put("catchUp", record.isCatchUp() ? "true" : null);
    putTime("start", record.start());
    putTime("alive", record.alive());
    putTime("end", record.end());
    putTime("lastSuccess", record.lastSuccess());
    putTime("owed", record.owed());
    put("witness", record.witness());
    putNumber("report", record.report());
    put(
        "unfinished",
        record.unfinished().isEmpty() ? null : String.join("\t", record.unfinished()));
    Missed gap = record.gap();
    if (gap != null) {
      putTime("gapFirst", gap.first());
      putTime("gapLast", gap.last());
    }
  }

  private void put(String field, @Nullable String value) {
    if (value != null) {
      fields.put(field, value.replaceAll("[\r\n]", " "));
    }
  }

  private void putTime(String field, @Nullable Instant time) {
    put(field, time == null ? null : time.truncatedTo(ChronoUnit.MILLIS).toString());
  }

  private void putNumber(String field, long number) {
    put(field, number == 0 ? null : Long.toString(number));
  }
}
