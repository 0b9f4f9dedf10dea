/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.advise;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Enumeration;
import java.util.Iterator;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class PrometheusScrapeTest {
  private static PrometheusScrape parse(List<String> lines) {
    return parse(lines.iterator());
  }

  /** Streams the lines to the parser, so that a large scrape is never held in memory. */
  private static PrometheusScrape parse(Iterator<String> lines) {
    @SuppressWarnings("JdkObsolete") // SequenceInputStream takes no iterator.
    Enumeration<InputStream> parts =
        new Enumeration<>() {
          @Override
          public boolean hasMoreElements() {
            return lines.hasNext();
          }

          @Override
          public InputStream nextElement() {
            return new ByteArrayInputStream(
                (lines.next() + "\r\n").getBytes(StandardCharsets.UTF_8));
          }
        };
    try (InputStream in = new SequenceInputStream(parts)) {
      return new PrometheusScrape(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String pick(Random random, String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private static String sample(Random random, String cache, int count) {
    String escaped = cache.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    return pick(random, "paddock_read_total{", " paddock_read_total { ", "{\"paddock.read_total\",")
        + pick(random, "", "result=\"hit\",", "\"a.b\"=\"cache=\\\"x\\\"\", ")
        + pick(random, "cache=\"", "cache = \"")
        + escaped
        + pick(random, "\"} ", "\",}\t")
        + count
        + pick(random, "", ".0", "0E-1")
        + pick(random, "", " 1700000000000", " 1700000000.5")
        + pick(random, "", " # {cache=\"other\"} 1.0", " # {trace_id=\"}\"} 1.0 1700000000.5");
  }

  @Test
  void parse_randomCacheNamesWithSpecialCharacters_recoversTheNameAndReadCount() {
    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      String cache =
          Stream.generate(
                  () -> pick(random, "n", "é", "\\", "\"", "\n", "} 3", " # {", ",", "=", "\u2028"))
              .limit(1 + random.nextInt(6))
              .collect(Collectors.joining());
      int count = random.nextInt(1_000_000);
      String line = sample(random, cache, count);
      PrometheusScrape scrape = parse(List.of(line, "# EOF"));

      assertThat(scrape.cacheNames()).as(line).containsExactly(cache);
      assertThat(scrape.readCount(cache)).as(line).isEqualTo(count);
    }
  }

  @Test
  void randomSamples_missingADelimiter_areRejectedWithTheLine() {
    Random random = new Random(2);
    for (int i = 0; i < 1_000; i++) {
      String line =
          sample(random, "posts", 7).replaceFirst(pick(random, "\\{", "}", "=", "\""), "");

      assertThatIllegalArgumentException()
          .as(line)
          .isThrownBy(() -> parse(List.of("", line)))
          .withMessageStartingWith("line 2 ");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"5d", "5,5", "NaN", "-1", "+Inf", ""})
  void counter_withAnInvalidValue_isRejected(String value) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> parse(List.of("paddock_read_total{cache=\"p\"} " + value)))
        .withMessageStartingWith("line 1 ");
  }

  @Test
  void concatenatedScrapes_areRejectedInsteadOfSummed() {
    String line = "paddock_read_total{cache=\"p\"} 5";
    assertThatIllegalArgumentException()
        .isThrownBy(() -> parse(List.of(line, line)))
        .withMessageContaining("line 2 repeats");
    PrometheusScrape federated =
        parse(
            List.of(
                "process_uptime_seconds{instance=\"a\"} 5",
                "process_uptime_seconds{instance=\"b\"} 9"));
    assertThatIllegalArgumentException()
        .isThrownBy(federated::uptimeSeconds)
        .withMessageContaining("2 processes");
  }

  @Test
  void parse_unrelatedMetricsWithHugeLabelsNanOrInfinity_stillReadsTheUptime() {
    List<String> lines =
        List.of("x{a=\"" + "b\\n".repeat(50_000) + "\"} NaN", "y -Inf", "process_uptime_seconds 6");
    assertThat(parse(lines).uptimeSeconds()).isEqualTo(6);
  }

  @Test
  void parse_unrelatedMetricsOverTenMegabytes_skipsThemAndStillReadsTheUptime() {
    Stream<String> others =
        Collections.nCopies(120, "x{a=\"" + "b".repeat(100_000) + "\"} 1").stream();

    PrometheusScrape scrape =
        parse(Stream.concat(others, Stream.of("process_uptime_seconds 6")).iterator());

    assertThat(scrape.uptimeSeconds()).isEqualTo(6);
  }

  @Test
  void parse_paddockMetricsOverTenMegabytes_failsNamingTheLineAndTheLimit() {
    String padding = "p".repeat(100_000);
    Iterator<String> series =
        Stream.iterate(0, i -> i < 200, i -> i + 1)
            .map(i -> "paddock_read_total{cache=\"" + padding + i + "\"} 1")
            .iterator();

    assertThatIllegalArgumentException()
        .isThrownBy(() -> parse(series))
        .withMessageContaining("line 100 exceeds the limit of 10 MB");
  }

  @Test
  void parse_scrapeOverFiftyMegabytes_failsNamingTheLimit() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> parse(Collections.nCopies(50, "#".repeat(1_000_000))))
        .withMessageContaining("larger than 50 MB");
  }

  @ParameterizedTest
  @CsvSource({"UTF-8,false", "UTF-8,true", "UTF-16LE,true", "UTF-16BE,true"})
  void parse_fileSavedOnWindows_readsItsLabelsAndCountsItsLines(Charset charset, boolean marked)
      throws IOException {
    String text = (marked ? "\uFEFF" : "") + "paddock_read_total{cache=\"größe\"} 7\r\n\r\n";
    InputStream valid = new ByteArrayInputStream(text.getBytes(charset));
    InputStream invalid = new ByteArrayInputStream((text + "x{").getBytes(charset));

    assertThat(new PrometheusScrape(valid).readCount("größe")).isEqualTo(7);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> new PrometheusScrape(invalid))
        .withMessageStartingWith("line 3 ");
  }

  @Test
  void parse_twoWindowsFilesJoined_readsBoth() throws IOException {
    String file = "\uFEFFpaddock_read_total{cache=\"%s\"} 7\r\n";
    byte[] joined = (file.replace("%s", "a") + file.replace("%s", "b")).getBytes(UTF_8);

    assertThat(new PrometheusScrape(new ByteArrayInputStream(joined)).readCount("b")).isEqualTo(7);
  }
}
