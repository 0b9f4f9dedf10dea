/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.benchmarks.report;

import static dev.paddock.benchmarks.results.Samples.pairs;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.paddock.benchmarks.Benchmark;
import dev.paddock.benchmarks.results.Row;
import dev.paddock.benchmarks.results.Rows;
import dev.paddock.benchmarks.results.Target;
import java.io.StringReader;
import java.util.List;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.xml.sax.InputSource;

final class ChartTest {
  @Test
  void bars_startAtTheBaseline_onALogScale() throws XPathExpressionException {
    Row faster = new Row(Benchmark.HIT, "a < b & c", "/s", Target.ratioAtLeast(4));
    String svg =
        Chart.draw(
            List.of(faster.of(pairs(1, 4)), Rows.FILLS.of(pairs(4, 1)), Rows.HIT_COMMANDS.of(1)));

    double baseline = number(svg, "//*[.='1×']/@x");
    double doubling = number(svg, "//*[.='2×']/@x") - baseline;
    assertThat(doubling).isPositive();
    assertThat(number(svg, "//*[@class='met']/@x")).isEqualTo(baseline);
    assertThat(number(svg, "//*[@class='met']/@width")).isEqualTo(2 * doubling);
    assertThat(number(svg, "//*[@class='missed']/@x")).isEqualTo(baseline - 2 * doubling);
    assertThat(number(svg, "//*[@class='target']/@x + 1")).isEqualTo(baseline + 2 * doubling);
    assertThat(number(svg, "count(//*[@class='target'])")).isEqualTo(2);
    assertThat(number(svg, "count(//*[.='hit: a < b & c'])")).isEqualTo(1);
  }

  @Test
  void drawingAResultWithARatioOfZero_throwsNamingTheRow() {
    assertThatThrownBy(() -> Chart.draw(List.of(Rows.FILLS.of(pairs(1, 0)))))
        .hasMessage("fills: throughput has the invalid ratio 0.0");
  }

  private static double number(String svg, String path) throws XPathExpressionException {
    return XPathFactory.newInstance()
        .newXPath()
        .evaluateExpression(path, new InputSource(new StringReader(svg)), Double.class);
  }
}
