/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks where the timeline draws its signs. */
@Tag("ci")
final class LabTimelineIT extends LabInBrowser {

  /** The diamonds and triangles of the first lane, which both start at their top corner. */
  private static final String DRAWN_SIGNS =
      """
      (async () => {
        const style = getComputedStyle(document.documentElement);
        const corners = [];
        const move = CanvasRenderingContext2D.prototype.moveTo;
        CanvasRenderingContext2D.prototype.moveTo = function (x, y) {
          const kind = ['stale', 'accepted'].find(k => style.getPropertyValue('--' + k).trim() === this.fillStyle);
          if (kind && this.canvas.closest('.lanes')) corners.push({ canvas: this.canvas, kind, x, y });
          move.call(this, x, y);
        };
        paddockLab.redraw();
        await new Promise(requestAnimationFrame);
        const plot = paddockLab.sides.a.lanes.plot;
        window.signs = corners
          .filter(c => c.canvas === plot.ctx.canvas)
          .map(c => ({ ...c, millis: Math.round(plot.posToVal(c.x, 'x', true)) }));
      })()
      """;

  private static final long FIRST_REQUEST_MILLIS = 100;

  @ParameterizedTest
  @ValueSource(ints = {360, 1280})
  void signs_crowdedAsInAFailingSource_areEachAtTheirTime(int width) throws Exception {
    List<Map<String, ?>> events = new ArrayList<>();
    List<Integer> rounds = new ArrayList<>();
    for (int millis = 1000; millis <= 5500; millis += 300) {
      rounds.add(millis);
      for (int caller = 0; caller < 50; caller++) {
        events.add(mark("StaleServed", millis));
      }
    }
    events.add(mark("Stored", 5600));

    draw(width, events);

    assertThat(timesOf("stale")).isEqualTo(rounds);
    assertThat(timesOf("accepted")).isEqualTo(List.of(5600));
  }

  @Test
  void signs_ofTwoKindsAtTheSameTime_standOneAboveTheOther() throws Exception {
    draw(1280, List.of(mark("StaleServed", 500), mark("Stored", 500), mark("Answered", 1000)));

    assertThat(timesOf("stale")).isEqualTo(List.of(500)).isEqualTo(timesOf("accepted"));
    assertThat(browser.evaluate("Math.round(Math.abs(signs[0].y - signs[1].y))"))
        .asInstanceOf(InstanceOfAssertFactories.INTEGER)
        .isGreaterThanOrEqualTo(9);
  }

  private static Map<String, ?> mark(String kind, long millis) {
    return MockedLab.mark(0, kind, FIRST_REQUEST_MILLIS + millis);
  }

  private static void draw(int width, List<Map<String, ?>> events) throws Exception {
    MockedLab lab = startMockedA("a=paddock-failing");
    browser.setViewport(width, 900, 1, false);
    lab.send(List.of(MockedLab.BEGUN, mark("Asked", 0)));
    lab.send(events);
    lab.send(List.of(MockedLab.END));
    awaitState("done");
    browser.evaluate(DRAWN_SIGNS);
  }

  private static List<?> timesOf(String kind) throws Exception {
    String times = "signs.filter(s => s.kind === '" + kind + "').map(s => s.millis)";
    return Objects.requireNonNull((List<?>) browser.evaluate("[...new Set(" + times + ")]"));
  }
}
