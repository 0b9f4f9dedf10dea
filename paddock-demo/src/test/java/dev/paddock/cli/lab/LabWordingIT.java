/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheEvent;
import dev.paddock.spi.ExtendOutcome;
import dev.paddock.spi.FillOutcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the page explains a run in plain words. */
@Tag("ci")
final class LabWordingIT extends LabInBrowser {

  @Test
  void caption_besideTheResultOfAnOverload_explainsItsPeak() throws Exception {
    startMockedA("a=overload").sendRun(MockedLab.row("overload", 20));
    awaitState("done");

    assertThat((String) browser.evaluate(element("#side-a") + ".innerText"))
        .contains("peak higher than without Paddock", "give up together");
  }

  @Test
  void eventTable_withEveryKindAndOutcome_hasDistinctPlainWordsForEach() throws Exception {
    List<Map<String, ?>> events = new ArrayList<>();
    String kinds =
        """
        Miss StaleServed OutageServed Stored WriteAccepted WriteRefused AcquireRefused Invalidated
        Killed Paused Resumed Promoted SlotMoves SlotMoved ClockJumped SourceOverloaded LockFreed
        """;
    Stream.of(kinds.split("\\s")).forEach(kind -> events.add(MockedLab.mark(0, kind, 100)));
    Stream.of(FillOutcome.values()).forEach(each -> events.add(mark("FillEnded", each.name())));
    events.add(mark("FillEnded", "UNKNOWN"));
    Stream.of(ExtendOutcome.values())
        .filter(each -> each != ExtendOutcome.EXTENDED)
        .forEach(each -> events.add(mark("LeaseLost", each.name())));
    events.add(mark("LeaseLost", "ran out"));
    Stream.of(CacheEvent.Degraded.How.values())
        .forEach(each -> events.add(mark("Degraded", each.name())));
    MockedLab lab = startMockedA("a=paddock-wait");
    lab.send(List.of(MockedLab.BEGUN));
    lab.send(events);
    lab.send(List.of(MockedLab.END));
    awaitState("done");

    click("#side-a summary");
    browser.awaitTrue("!!" + element(".marks td"), LIMIT);

    assertThat(
            browser.evaluate(
                "[...document.querySelectorAll('.marks td:last-child')].map(e => e.textContent)"))
        .asInstanceOf(InstanceOfAssertFactories.list(String.class))
        .hasSameSizeAs(events)
        .doesNotHaveDuplicates()
        .contains("miss", "value stored late, without the lease")
        .allSatisfy(
            words -> assertThat(words).matches("([a-z ,:()]|Redis)+").doesNotContain("undefined"));
  }

  private static Map<String, ?> mark(String kind, String detail) {
    Map<String, Object> mark = new HashMap<>(MockedLab.mark(0, kind, 100));
    mark.put("d", detail);
    return mark;
  }

  @Test
  void readout_withOneWaitingCaller_usesTheSingular() throws Exception {
    startMockedA("a=paddock-wait").sendRun(MockedLab.row("paddock-wait", 20));
    awaitState("done");

    Map<?, ?> point =
        Objects.requireNonNull(
            (Map<?, ?>)
                browser.evaluate(
                    "(box => ({x: box.left + box.width / 2, y: box.top + 30}))("
                        + element("#side-a .lanes .u-over")
                        + ".getBoundingClientRect())"));
    browser.command(
        "Input.dispatchMouseEvent",
        Map.of("type", "mouseMoved", "x", point.get("x"), "y", point.get("y")));

    browser.awaitTrue(element("#side-a .readout") + ".textContent.includes('waiting')", LIMIT);
    assertThat(text("#side-a .readout")).endsWith("process 0: 1 loading, 1 caller waiting");
  }

  @Test
  void redisCommands_thatWereNotCounted_saySoInTheVerdictAndItsTable() throws Exception {
    Map<String, Object> row = MockedLab.row("cold-start", 20);
    row.put("redisCommands", null);

    startMockedA("a=cold-start").sendRun(row);
    awaitState("done");

    assertThat(text("div:has(> [data-figure=redisCommands])"))
        .isEqualTo("Redis commandsnot counted");
    assertThat(text("#history [data-label=\"Redis commands\"]")).isEqualTo("not counted");
  }
}
