/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.internal.lock.job;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Presents a {@link JobRecord} in the same words for the actuator, the CLI and the meters. */
public final class JobReport {
  private JobReport() {}

  /**
   * Returns the fields of the JSON output. Times are ISO-8601 text, and unknown values are null.
   */
  public static Map<String, @Nullable Object> fields(JobRecord record) {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    fields.put("job", record.job());
    fields.put("lock", record.lock());
    fields.put("schedule", record.schedule());
    fields.put("problem", word(record.problem()));
    fields.put("outcome", word(record.outcome()));
    fields.put("catchUp", record.isCatchUp());
    fields.put("holder", record.holder());
    fields.put("tick", Objects.toString(record.tick(), null));
    fields.put("start", Objects.toString(record.start(), null));
    fields.put("alive", Objects.toString(record.alive(), null));
    fields.put("end", Objects.toString(record.end(), null));
    fields.put("lastSuccess", Objects.toString(record.lastSuccess(), null));
    fields.put("next", record.next().toString());
    return fields;
  }

  public static @Nullable String word(@Nullable Enum<?> value) {
    return value == null ? null : value.name().toLowerCase(Locale.ROOT);
  }
}
