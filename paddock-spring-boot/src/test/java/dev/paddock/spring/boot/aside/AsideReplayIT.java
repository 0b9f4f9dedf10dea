/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.aside;

import static dev.paddock.spring.boot.fixture.Instance.ADOPTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.CacheAside;
import dev.paddock.spring.boot.PaddockSwitch;
import dev.paddock.spring.boot.ProtectionMode;
import dev.paddock.spring.boot.fixture.Instance;
import dev.paddock.spring.boot.fixture.Templates;
import dev.paddock.testkit.RedisServerProcess;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.dao.DataAccessException;

/** Tests which keys are deleted when a cache-aside retries a failed delete. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("ci")
final class AsideReplayIT {
  @AutoClose private final RedisServerProcess redis = RedisServerProcess.start();

  private void allowDeletes(boolean allowed) {
    String sign = allowed ? "+" : "-";
    redis.console().command("ACL", "SETUSER", "default", sign + "del", sign + "unlink");
  }

  private void awaitReplays(Instance app) {
    allowDeletes(true);
    app.awaitIdle();
  }

  @Test
  void patternDeleteThatThrew_isNotRetried() {
    try (Instance app = new Instance(redis.port(), ADOPTED)) {
      CacheAside<String, String> aside = Templates.aside(app, Templates.plain(app));
      aside.put("user:profile", "old");
      allowDeletes(false);
      assertThatThrownBy(() -> aside.deleteMatching("user:*"))
          .isInstanceOf(DataAccessException.class);

      Templates.plain(app).opsForValue().set("user:login", "new");
      awaitReplays(app);

      assertThat(aside.get("user:login", () -> "deleted")).isEqualTo("new");
    }
  }

  @Test
  void failedPatternDelete_withReturnWhenQueuedSet_makesReadsMiss_andIsRetried() {
    try (Instance app =
        new Instance(redis.port(), ADOPTED, "paddock.defaults.return-when-queued=true")) {
      CacheAside<String, String> aside = Templates.aside(app, Templates.plain(app));
      aside.put("user:1", "old");
      aside.put("user:2", "old");
      allowDeletes(false);

      aside.deleteMatching("user:*");

      assertThat(aside.get("user:1", () -> "new")).isEqualTo("new");
      awaitReplays(app);
      assertThat(redis.console().command("EXISTS", "user:1", "user:2")).isEqualTo(0L);
    }
  }

  @ParameterizedTest
  @CsvSource({"OFF, false", "OBSERVE, false", "ON, true"})
  void retriedDelete_keepsALaterPut(ProtectionMode mode, boolean pipelined) {
    try (Instance app = new Instance(redis.port(), ADOPTED)) {
      CacheAside<String, String> aside = Templates.aside(app, Templates.plain(app));
      allowDeletes(false);
      assertThatThrownBy(() -> aside.delete("code")).isInstanceOf(DataAccessException.class);
      app.context.getBean(PaddockSwitch.class).setAll(mode);

      if (pipelined) {
        Templates.inPipeline(Templates.plain(app), () -> aside.put("code", "new"));
      } else {
        aside.put("code", "new");
      }
      awaitReplays(app);

      assertThat(redis.console().text("GET", "code")).isEqualTo("new");
    }
  }
}
