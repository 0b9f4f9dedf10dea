/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.connections;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spring.boot.fixture.HeldQuery;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Library;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.testkit.RedisServerProcess;
import io.lettuce.core.StatefulRedisConnectionImpl;
import java.lang.reflect.Field;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/**
 * Tests a JVM that does not let Paddock replace the writer of a Lettuce connection. JDK 25 has no
 * option for that, so this takes away Paddock's access to the field, which makes {@link Field#set}
 * throw the same exception.
 */
@ExtendWith(OutputCaptureExtension.class)
@Isolated
@Tag("ci")
@Timeout(120)
final class DeniedFinalFieldsIT {
  private final Field writer =
      SpringInternals.accessibleFields(StatefulRedisConnectionImpl.class).stream()
          .filter(field -> field.getName().equals("channelWriter"))
          .map(Field.class::cast)
          .findAny()
          .orElseThrow();

  @BeforeEach
  void denyWrites() {
    writer.setAccessible(false);
  }

  @AfterEach
  void allowWrites() {
    writer.setAccessible(true);
  }

  @Test
  void templateDelete_duringALoadOnLettuce_leavesNoOldRow(CapturedOutput log) {
    try (RedisServerProcess redis = RedisServerProcess.start();
        Instance app =
            new Instance(
                redis.port(), Instance.ADOPTED, "paddock.defaults.adaptive-waiting=false")) {
      HeldQuery query = new HeldQuery(() -> "old");
      var first = Library.later(() -> app.library.find("1", query));
      query.awaitRuns(1);

      Templates.plain(app).delete("books::1");
      var late = Library.later(() -> app.library.find("1", () -> "new"));
      Instance.awaitWaiters(1, app);
      query.release();

      assertThat(late.join()).isEqualTo("new");
      first.join();
      app.awaitIdle();
      assertThat(app.library.find("1", () -> "no hit")).isEqualTo("new");
      assertThat(log)
          .contains("This JVM does not let Paddock set a final field")
          .contains("so confirm-loads defaults to always");
    }
  }
}
