/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.advise;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

final class AdviseCommandTest {
  private static final String SCRAPE =
      """
      # HELP paddock_read_total Answers to reads of callers, by what they got
      # TYPE paddock_read_total counter
      paddock_read_total{cache="posts",result="hit"} 5900.0
      paddock_read_total{cache="posts",result="miss"} 100.0
      paddock_read_total{cache="a \\"b\\"",result="hit"} 7.0
      paddock_load_seconds_bucket{cache="posts",end="loaded",le="0.1"} 40.0
      paddock_load_seconds_bucket{cache="posts",end="loaded",le="0.3"} 60.0
      paddock_load_seconds_bucket{cache="posts",end="loaded",le="1.0"} 98.0
      paddock_load_seconds_bucket{cache="posts",end="loaded",le="2.0"} 100.0
      paddock_load_seconds_bucket{cache="posts",end="loaded",le="+Inf"} 100.0
      paddock_load_seconds_bucket{cache="posts",end="failed",le="+Inf"} 1000.0
      process_uptime_seconds 60.0
      """;

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @TempDir private Path folder = Path.of("");

  private int execute(String... args) {
    return new CommandLine(new AdviseCommand())
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(err))
        .execute(args);
  }

  @Test
  void workloadOptions_printEstimatesWithTheirFormulas() {
    assertThat(execute("--requests-per-second=100", "--load-p50=1s", "--load-p99=2s", "--ttl=1m"))
        .isZero();
    assertThat(out.toString())
        .containsPattern("loads per expiry, unprotected +101\\R +1 \\+ rate x load p50")
        .containsPattern("beta = 1 +2\\.72\\R")
        .containsPattern("beta = 1 +5\\.18 s\\R")
        .containsPattern("lease +2 s\\R")
        .containsPattern("serveStaleFor, at least +4\\.01 s\\R");
  }

  @ParameterizedTest
  @ValueSource(strings = {"100 --load-p50=1s", "0.01 --load-p50=1s", "50 --load-p50=200s"})
  void modeOption_omitsAdviceOnRefreshOrStaleSettingsThatTheCacheModeDoesNotSupport(
      String workload) {
    assertThat(execute(("--mode=coordinated --requests-per-second=" + workload).split(" ", -1)))
        .isZero();
    assertThat(out.toString()).doesNotContainIgnoringCase("refresh");

    assertThat(execute(("--mode=adopted --requests-per-second=" + workload).split(" ", -1)))
        .isZero();
    assertThat(out.toString())
        .contains("early-refresh")
        .doesNotContain("serveStaleFor", "erve stale", "otherwise(", "earlyRefresh", "XFetch");
  }

  @ParameterizedTest
  @CsvSource({"100,1m,1.0", "1,10m,2.0", "1,10s,0.0"})
  void springCache_advisedEarlyRefreshBetaIsOneIfHotTwoIfRarelyReadZeroIfTheTtlIsAlsoShort(
      String rate, String ttl, String beta) {
    assertThat(
            execute(
                "--mode=adopted",
                "--requests-per-second=" + rate,
                "--load-p50=1s",
                "--ttl=" + ttl,
                "--json"))
        .isZero();
    // A refresh needs a request in the last (3 x beta - 1) seconds of the TTL. At one request per
    // second, the chance of none is e^-2 (14%) for beta 1, and e^-5 (0.7%) for beta 2.
    assertThat(out.toString())
        .contains("\"earlyRefreshBeta\":" + beta, "\"serveStaleForSecondsMin\":0.0");
  }

  @Test
  void metricsFile_withAStaleReadSeries_selectsNativeModeAdviceInsteadOfSpringCacheAdvice()
      throws IOException {
    Path file = Files.writeString(folder.resolve("scrape"), SCRAPE);
    assertThat(execute("--metrics=" + file, "--cache=posts")).isZero();
    assertThat(out.toString()).contains("--mode adopted").doesNotContain("serveStaleFor");

    Files.writeString(file, SCRAPE + "paddock_read_total{cache=\"posts\",result=\"stale\"} 0.0\n");
    assertThat(execute("--metrics=" + file, "--cache=posts")).isZero();
    assertThat(out.toString()).contains("--mode native", "serveStaleFor");
  }

  @Test
  void prometheusScrape_suppliesRequestRateAndLoadTimes() throws IOException {
    Path file = Files.writeString(folder.resolve("scrape"), SCRAPE);
    assertThat(
            execute("--metrics=" + file, "--cache=posts", "--processes=2", "--share=0.5", "--json"))
        .isZero();
    // Rate: two processes each had 6,000 reads in 60 s, half of them for the key. The percentiles
    // are interpolated within their buckets: p50 = 0.1 + 0.2 * 10/20, and p99 = 1 + 1 * 1/2.
    assertThat(out.toString())
        .contains("\"requestsPerSecond\":100.0,")
        .contains("\"loadP50Seconds\":0.2,")
        .contains("\"loadP99Seconds\":1.5,")
        .contains("\"leaseSeconds\":3.0");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--load-p50=1s|pass --requests-per-second, or give a scrape",
        "--mode=spring|must be native, adopted or coordinated",
        "--requests-per-second=5|pass --load-p50, or give a scrape",
        "--requests-per-second=0 --load-p50=1s|--requests-per-second must be greater than 0, is 0",
        "--requests-per-second=5 --load-p50=2|such as 200ms, 1.5s, 10m, 1h or 7d, is \"2\"",
        "--requests-per-second=5 --load-p50=2s --load-p99=1s|1 s is less than 2 s",
        "--requests-per-second=5 --load-p50=2s --processes=0|--processes must be at least 1, is 0",
        "--requests-per-second=5 --load-p50=2s --beta=11|--beta must be between 0 and 10, is 11",
        "--requests-per-second=5 --load-p50=2s --share=0.5|require --metrics"
      })
  void badOptions_areRefusedWithTheReason(String args, String reason) {
    assertThat(execute(args.split(" ", -1))).isEqualTo(2);
    assertThat(err.toString()).contains(reason);
    assertThat(out.toString()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "|choose a --cache: there are a",
        "--cache=users|there is no cache \"users\"",
        "--cache=posts --share=2|--share must be greater than 0 and at most 1, is 2"
      })
  void prometheusScrape_notMatchingTheOptions_isRejectedWithTheReason(String more, String reason)
      throws IOException {
    Path file = Files.writeString(folder.resolve("scrape"), SCRAPE);
    assertThat(execute(("--metrics=" + file + (more == null ? "" : " " + more)).split(" ", -1)))
        .isEqualTo(2);
    assertThat(err.toString()).contains(reason);
  }

  private Path scrapeWithoutBuckets(int loads, double recentMax) throws IOException {
    return Files.writeString(
        folder.resolve("scrape"),
        """
        paddock_read_total{cache="posts",result="hit"} 6000.0
        paddock_load_seconds_count{cache="posts",end="loaded"} %s
        paddock_load_seconds_sum{cache="posts",end="loaded"} %s
        paddock_load_seconds_max{cache="posts",end="loaded"} %s
        paddock_load_seconds_count{cache="posts",end="failed"} 10
        paddock_load_seconds_sum{cache="posts",end="failed"} 300.0
        paddock_load_seconds_max{cache="posts",end="failed"} 30.0
        process_uptime_seconds 60.0
        """
            .formatted(loads, loads * 0.5, recentMax));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "2|--ttl=5m|0.5|2.0|the slowest recent load for the p99",
        "0|--ttl=5m|0.5|0.5|No load has run recently",
        "2|--load-p99=9s|0.5|9.0|stands in for the median.",
        "2|--load-p99=250ms|0.25|0.25|stands in for the median.",
        "2|--load-p50=1s|1.0|1.0|remarks"
      })
  void scrapeWithoutBuckets_suppliesTheMeanAndTheSlowestRecentLoad_unlessOptionsGiveTheTimes(
      double recentMax, String option, String p50, String p99, String note) throws IOException {
    assertThat(execute("--metrics=" + scrapeWithoutBuckets(100, recentMax), option, "--json"))
        .isZero();

    assertThat(out.toString())
        .contains("\"loadP50Seconds\":" + p50 + ",", "\"loadP99Seconds\":" + p99 + ",", note);
  }

  @Test
  void scrapeWithoutBuckets_beforeTheFirstLoad_asksForTheLoadTime() throws IOException {
    assertThat(execute("--metrics=" + scrapeWithoutBuckets(0, 0))).isEqualTo(2);

    assertThat(err.toString()).contains("has completed yet: pass --load-p50");
  }

  @Test
  void loadsSlowerThanTheLastHistogramBucket_addANoteToTheAdvice() throws IOException {
    String slow = SCRAPE.replace("le=\"+Inf\"} 100.0", "le=\"+Inf\"} 110.0");
    Path file = Files.writeString(folder.resolve("scrape"), slow);
    assertThat(execute("--metrics=" + file, "--cache=posts")).isZero();
    assertThat(out.toString())
        .contains("Note: More than 1 % of loads took longer than the last bucket", "2 s");
    out.getBuffer().setLength(0);
    assertThat(execute("--metrics=" + file, "--cache=posts", "--load-p99=9s")).isZero();
    assertThat(out.toString()).doesNotContain("last bucket");
    out.getBuffer().setLength(0);
    Files.writeString(file, SCRAPE);
    assertThat(execute("--metrics=" + file, "--cache=posts")).isZero();
    assertThat(out.toString()).doesNotContain("last bucket");
  }

  @Test
  void medianLoadTime_isTheMean_onlyIfBothAreInOneBucket() throws IOException {
    assertThat(adviceForTotalLoadTime(25)).containsPattern("loadP50Seconds\": ?0.25,");
    assertThat(adviceForTotalLoadTime(50)).containsPattern("loadP50Seconds\": ?0.2,");
  }

  private String adviceForTotalLoadTime(int seconds) throws IOException {
    String sums =
        """
        paddock_load_seconds_sum{cache="posts",end="loaded"} %d
        paddock_load_seconds_sum{cache="posts",end="failed"} 900
        """
            .formatted(seconds);
    Path file = Files.writeString(folder.resolve("scrape"), SCRAPE + sums);
    out.getBuffer().setLength(0);
    assertThat(execute("--metrics=" + file, "--cache=posts", "--json")).isZero();
    return out.toString();
  }

  @Test
  void missingMetricsFile_isReportedWithExitCodeOne() {
    assertThat(execute("--metrics=" + folder.resolve("none"))).isEqualTo(1);
    assertThat(err.toString()).contains("can't be read: there is no such file");
  }

  @Test
  void metricsFile_notInPrometheusFormat_isRejectedWithTheLineNumber() throws IOException {
    Path file = Files.writeString(folder.resolve("scrape"), "# a comment\n{\"json\": true}\n");
    assertThat(execute("--metrics=" + file)).isEqualTo(2);
    assertThat(err.toString()).contains("line 2 is not a Prometheus or OpenMetrics sample");
  }

  @Test
  void keyTooRarelyReadForEarlyRefresh_isAdvisedToTurnItOff() {
    assertThat(execute("--requests-per-second=0.001", "--load-p50=10m", "--ttl=1s")).isZero();
    assertThat(out.toString())
        .contains("0.001 times a second", "At least half of the loads")
        .containsPattern("earlyRefresh +off")
        .doesNotContain("at most 1 %");
    assertThat(execute("--requests-per-second=0.001", "--load-p50=10m", "--json")).isZero();
    assertThat(out.toString()).contains("\"earlyRefreshBeta\":0.0");
  }

  @ParameterizedTest
  @CsvSource({
    "10k,10000.0",
    "100/s,100.0",
    "1.5K req/s,1500.0",
    "600/min,10.0",
    "2M,2000000.0",
    "50 rps,50.0",
    "1e3,1000.0",
    "10_000,10000.0",
    "7200 per hour,2.0"
  })
  void requestRate_inCommonNotations_isParsed(String rate, String perSecond) {
    assertThat(execute("--requests-per-second=" + rate, "--load-p50=1 s", "--ttl=1h30m", "--json"))
        .isZero();
    assertThat(out.toString())
        .contains("\"requestsPerSecond\":" + perSecond + ",", "\"ttlSeconds\":5400.0,");
  }

  @ParameterizedTest
  @ValueSource(strings = {"5d", "5f", "5m", "0x1p3", "1,000", "NaN", "5/", "5/0s"})
  void rateOrBeta_withASuffixOrAComma_isRejectedWithExitCodeTwo(String text) {
    assertThat(execute("--requests-per-second=" + text, "--load-p50=1s")).isEqualTo(2);
    assertThat(execute("--requests-per-second=5", "--load-p50=1s", "--beta=" + text)).isEqualTo(2);
    assertThat(out.toString()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"UTF-8,false", "UTF-8,true", "UTF-16LE,true", "UTF-16BE,true"})
  void scrape_withExemplarsAndAByteOrderMark_givesTheSameRate(Charset charset, boolean marked)
      throws IOException {
    String text =
        (marked ? "\uFEFF" : "") + SCRAPE.replace("5900.0", "5900.0 # {trace_id=\"a1\"} 1.0");
    Path file = Files.writeString(folder.resolve("scrape"), text, charset);

    assertThat(execute("--metrics=" + file, "--cache=posts", "--json")).isZero();
    assertThat(out.toString()).contains("\"requestsPerSecond\":400.0,");
  }
}
