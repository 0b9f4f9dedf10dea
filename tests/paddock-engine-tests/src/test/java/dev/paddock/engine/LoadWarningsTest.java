/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.engine;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheEvent;
import dev.paddock.Otherwise;
import dev.paddock.internal.cache.adopt.Claimant;
import dev.paddock.internal.cache.adopt.Grant;
import java.io.IOException;
import java.sql.SQLTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the warnings that are logged for loads that keep failing or take too long. */
final class LoadWarningsTest extends ClaimLoopFixture {
  private static final Logger LOGGER = Logger.getLogger("dev.paddock");

  private final List<String> log = new ArrayList<>();

  @BeforeEach
  void captureLog() {
    LOGGER.setFilter(logged -> !log.add(logged.getMessage()));
  }

  @AfterEach
  void restoreLog() {
    LOGGER.setFilter(null);
  }

  private void missColdKeys(int count) {
    for (int i = 0; i < count; i++) {
      request(0, "cold" + loads).send();
      fleet.advance(ofMillis(50));
    }
    fleet.advance(ofSeconds(1));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void repeatedLoadFailures_logExceptionTypesButNotMessages(int processes) {
    start(processes);
    source = load -> new IllegalStateException("secret", new IOException("secret"));

    traffic(ofSeconds(3));

    assertThat(log)
        .filteredOn(line -> line.contains("java.lang.IllegalStateException"))
        .hasSize(processes)
        .allMatch(line -> line.contains("java.io.IOException"));
    assertThat(log).noneMatch(line -> line.contains("secret"));
  }

  @Test
  void manyLoadTimeouts_logLoadLimitAdviceOnce() {
    start(1);
    source = load -> new SQLTimeoutException();

    missColdKeys(31);
    assertThat(log).isEmpty();
    missColdKeys(100);

    assertThat(log).singleElement().asString().endsWith("\n.loadLimit(\"source\", 4)");
    assertThat(nodes.get(0).node.events(CacheEvent.SourceOverloaded.class)).hasSize(1);
  }

  @Test
  void otherFailuresAndRareTimeouts_logNoLoadLimitAdvice() {
    start(1);
    source = load -> load % 20 == 0 ? "value" : new SQLTimeoutException();
    missColdKeys(100);
    source = load -> new IllegalStateException("no such row");
    missColdKeys(100);

    assertThat(log).isEmpty();
    assertThat(nodes.get(0).node.events(CacheEvent.SourceOverloaded.class)).isEmpty();
  }

  @Test
  void methodExceedsMaxLoadTime_logsOneWarningNamingTheMethod() {
    start(1);
    takes = ofSeconds(45);

    herd(40);
    fleet.advance(ofSeconds(85));

    assertThat(log)
        .filteredOn(line -> line.contains("raise that limit"))
        .singleElement()
        .asString()
        .contains("find has run for longer than maxLoadTime = PT30S");
  }

  @Test
  void waitersThatFailAtMaxWait_logOneWarningPerProcess() {
    fleet.source.takes = ofSeconds(6);

    fleet.node("a").getMany("k", 10);
    fleet.node("b").getMany("k", 10);
    fleet.advance(ofSeconds(7));

    assertThat(log).hasSize(2).allMatch(line -> line.contains("maxWait = PT5S"));
  }

  @Test
  void waitersWithAFallbackOrZeroMaxWait_logNoWarning() {
    fleet.source.takes = ofSeconds(6);

    fleet.node("a", b -> b.otherwise(Otherwise.fallback(key -> "default"))).getMany("k", 10);
    fleet.node("b", b -> b.maxWait(ofSeconds(0))).getMany("k", 10);
    fleet.advance(ofSeconds(7));

    assertThat(log).isEmpty();
  }

  /** Runs overlapping loads of the given keys, each in a read-write transaction. */
  private void loadInTransactions(String... keys) {
    AdoptedNode node = nodes.getFirst();
    Claimant writing = Claimant.of("find", null).withMayWrite(true);
    List<Grant> loads = new ArrayList<>();
    for (String key : keys) {
      loads.add(node.granted(node.protector.claim(AdoptedNode.bytes(key), true, null, writing)));
    }
    loads.forEach(load -> node.fill(load, "value"));
    fleet.advance(ofSeconds(1));
  }

  @Test
  void fourTransactionsThatLoadOneKeyTogether_logOneWarningNamingTheMethod() {
    start(1);

    loadInTransactions("a", "a", "a", "b", "b", "b");
    assertThat(log).isEmpty();

    loadInTransactions("c", "c", "c", "c");
    assertThat(log).singleElement().asString().contains(" find ", "readOnly = true");

    fleet.advance(ofSeconds(90));
    loadInTransactions("d", "d", "d", "d", "d");
    assertThat(log).hasSize(1);
  }
}
