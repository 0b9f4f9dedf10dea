/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.ConfirmLoads;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the log message for a key that another client has deleted. */
final class UnseenDeleteNoteTest {
  private static final Logger LOGGER = Logger.getLogger("dev.paddock");

  private final Fleet fleet = new Fleet();
  private final AdoptedNode app = new AdoptedNode(fleet, "a", ConfirmLoads.AUTO);
  private final List<String> log = new ArrayList<>();

  @BeforeEach
  void captureLog() {
    LOGGER.setFilter(logged -> !log.add(logged.getLevel() + " " + logged.getMessage()));
  }

  @AfterEach
  void restoreLog() {
    LOGGER.setFilter(null);
  }

  private void loadAfterDelete(AdoptedNode node, String key) {
    app.fill(app.grant(key), "first");
    fleet.redis.command("DEL", key);
    node.fill(node.grant(key), "second");
  }

  @Test
  void externalDeletes_inOneCache_areLoggedOnceWithoutTheKey() {
    app.fill(app.grant("never deleted"), "value");
    assertThat(log).isEmpty();
    assertThat(app.protector.unseenDeleteMessage()).isNull();

    loadAfterDelete(app, "user:ann");
    loadAfterDelete(app, "user:bob");

    assertThat(log).containsExactly("INFO Cache adopted: " + app.protector.unseenDeleteMessage());
    assertThat(log.get(0))
        .hasLineCount(1)
        .contains("The next load of such a key is confirmed")
        .contains(
            "Redis may have evicted it", "keys that may not be cached", "two loads for each herd")
        .endsWith(" .confirmLoads(ConfirmLoads.ALWAYS)")
        .doesNotContain("user:");
  }

  @Test
  void externalDeletes_inTwoCaches_areLoggedOncePerCache() {
    loadAfterDelete(app, "1");
    loadAfterDelete(app.withCache("other", builder -> builder), "2");

    assertThat(log)
        .map(line -> line.substring(0, line.indexOf(':')))
        .containsExactly("INFO Cache adopted", "INFO Cache other");
  }

  @ParameterizedTest
  @EnumSource(names = {"ALWAYS", "NEVER"})
  void externalDelete_withConfirmLoadsSetExplicitly_isNotLogged(ConfirmLoads setting) {
    AdoptedNode decided = new AdoptedNode(fleet, "b", setting);

    loadAfterDelete(decided, "1");

    assertThat(log).isEmpty();
    assertThat(decided.protector.unseenDeleteMessage()).isNull();
  }
}
