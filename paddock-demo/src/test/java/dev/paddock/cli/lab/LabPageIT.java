/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import dev.paddock.cli.demo.LiveDemo;
import dev.paddock.cli.demo.LivePlan;
import dev.paddock.cli.demo.setup.Topology;
import dev.paddock.cli.process.ChildProcesses;
import dev.paddock.cli.process.Json;
import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.imageio.ImageIO;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Runs experiments in a real browser and checks that the page matches the engine's events. */
@Tag("ci")
final class LabPageIT extends LabInBrowser {
  /** A run that takes over a minute. */
  private static final String LONG_RUN = "a=free&sa=lock&pa=2&ca=5&la=5000&ea=10000";

  private static boolean showsPreview() throws IOException, InterruptedException {
    return Boolean.TRUE.equals(
        browser.evaluate("document.querySelector('#side-a .preview').offsetHeight > 0"));
  }

  private static long count(Map<?, ?> counts, String name) {
    return counts.get(name) instanceof Number number ? number.longValue() : 0;
  }

  private static List<Map<String, Object>> marks(Run run) {
    List<Map<String, Object>> lines = lines(run);
    int begun = 0;
    for (int i = 0; i < lines.size(); i++) {
      if ("begun".equals(lines.get(i).get("t"))) {
        begun = i;
      }
    }
    return lines.subList(begun, lines.size()).stream()
        .filter(line -> "mark".equals(line.get("t")))
        .toList();
  }

  @SuppressWarnings("unchecked") // JSON objects have string keys.
  private static List<Map<String, Object>> lines(Run run) {
    return run.lines().stream()
        .map(line -> (Map<String, Object>) Json.read(line, Map.class))
        .toList();
  }

  private static Map<?, ?> row(Run run) {
    return Objects.requireNonNull(
        (Map<?, ?>)
            lines(run).stream()
                .filter(line -> "row".equals(line.get("t")))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no verdict: " + run.lines()))
                .get("row"));
  }

  private static long told(List<Map<String, Object>> marks, String kind, String... details) {
    return marks.stream()
        .filter(mark -> kind.equals(mark.get("k")))
        .filter(mark -> details.length == 0 || List.of(details).contains(mark.get("d")))
        .count();
  }

  /** Asserts that the page's verdict, numbers and markers match the engine's events. */
  private static void assertPageShows(Run run) throws Exception {
    Map<?, ?> row = row(run);
    assertThat(showsPreview()).isFalse();
    assertThat(text("#side-a .observed")).isEqualTo(row.get("observed"));
    boolean custom = run.plan().experiment().equals("free");
    assertThat(text("#side-a .expected"))
        .isEqualTo((custom ? "To pass: " : "Expected: ") + row.get("expected"));
    boolean slow =
        row.get("coldStart") instanceof Map<?, ?> cold && cold.get("missedTarget") != null;
    boolean met = Boolean.TRUE.equals(row.get("met"));
    String headline = text("#side-a .met b");
    assertThat(headline.equals(custom ? "✗ The run did not pass" : "✗ Not as expected"))
        .as(headline)
        .isEqualTo(!met);
    assertThat(headline.endsWith("; timing target missed")).as(headline).isEqualTo(met && slow);
    if (met && headline.matches("\\d.*")) {
      assertThat(headline).startsWith(row.get("loads") + " load");
    }
    assertThat(text("#history tr:last-child td:last-child")).isEqualTo(headline);
    List<Map<String, Object>> marks = marks(run);
    Map<?, ?> counts =
        Objects.requireNonNull((Map<?, ?>) browser.evaluate("paddockLab.counts('a')"));
    assertThat(count(counts, "loads")).isEqualTo(told(marks, "LoadBegan"));
    assertThat(count(counts, "questions")).isEqualTo(told(marks, "Asked"));
    assertThat(count(counts, "answers")).isEqualTo(told(marks, "Answered"));
    assertThat(count(counts, "leases")).isEqualTo(told(marks, "LeaseGranted"));
    assertThat(count(counts, "stale"))
        .isEqualTo(told(marks, "StaleServed") + told(marks, "OutageServed"));
    assertThat(count(counts, "accepted"))
        .isEqualTo(
            told(marks, "FillEnded", "STORED", "STORED_LATE")
                + told(marks, "Stored")
                + told(marks, "WriteAccepted"));
    assertThat(count(counts, "refused"))
        .isEqualTo(
            told(marks, "FillEnded", "SUPERSEDED", "INVALIDATED", "REFUSED", "DISCARDED")
                + told(marks, "WriteRefused")
                + told(marks, "AcquireRefused"));
    assertThat((List<?>) browser.evaluate("paddockLab.signs('a')"))
        .filteredOn(sign -> String.valueOf(sign).startsWith("FillEnded "))
        .isEqualTo(
            marks.stream()
                .filter(mark -> "FillEnded".equals(mark.get("k")))
                .map(mark -> "FillEnded " + mark.get("d") + " " + sign(mark.get("d")))
                .toList());
    assertThat(count(counts, "killed")).isEqualTo(told(marks, "Killed"));
    assertThat(count(counts, "paused")).isEqualTo(told(marks, "Paused"));
    assertThat(count(counts, "invalidated")).isEqualTo(told(marks, "Invalidated"));
    assertThat(browser.evaluate("document.querySelectorAll('#side-a .lanes canvas').length"))
        .isEqualTo(1);
    assertThat(browser.pageErrors()).isEmpty();
  }

  private static String sign(@Nullable Object outcome) {
    return switch (String.valueOf(outcome)) {
      case "STORED", "STORED_LATE" -> "accepted";
      case "UNKNOWN" -> "unknown";
      default -> "refused";
    };
  }

  private static void assertFigures(Run run) throws Exception {
    Map<?, ?> row = row(run);
    Map<?, ?> waits = Objects.requireNonNull((Map<?, ?>) row.get("waitMillis"));
    for (String name : List.of("loads", "mostLoadsAtOnce", "staleAnswers", "redisCommands")) {
      assertThat(text("[data-figure=" + name + "]"))
          .isEqualTo(Objects.requireNonNullElse(row.get(name), "not counted").toString());
    }
    for (String name : List.of("p50", "p99", "max")) {
      assertThat(text("[data-figure=" + name + "]")).isEqualTo(waits.get(name) + " ms");
    }
    assertThat(
            browser.evaluate(
                "[...document.querySelectorAll('[data-figure=loads]')]"
                    + ".reduce((sum, e) => sum + Number(e.textContent), 0)"))
        .as("the figures count every load that the charts draw")
        .isEqualTo((int) told(marks(run), "LoadBegan"));
    if (run.plan().experiment().equals("free")) {
      assertThat(text("#history tr:last-child td.name"))
          .startsWith(text("#strategy-a option:checked"))
          .endsWith(text("#fault-a option:checked"));
    } else {
      assertThat(text("#history tr:last-child td.name")).isEqualTo(text("#side-a .title"));
    }
    assertThat(text("#side-a .name")).isEqualTo(row.get("name"));
  }

  /** Lists every experiment that the page offers, on a single server where possible. */
  @SuppressWarnings("unchecked") // JSON objects have string keys.
  static Stream<Arguments> experiments() {
    return ((List<Map<String, Object>>) Json.read(LiveDemo.experimentsJson(), List.class))
        .stream()
            .map(each ->
                Arguments.of(
                    each.get("name"),
                    String.valueOf(each.get("topologies")).contains("standalone")
                        ? "standalone"
                        : "cluster"));
  }

  @Test
  void page_killedLoaderExperiment_showsItsEvents() throws Exception {
    page_eachExperiment_showsTheEventsOfItsRun("paddock-killed", "standalone");
  }

  @Tag("full")
  @ParameterizedTest
  @MethodSource("experiments")
  void page_eachExperiment_showsTheEventsOfItsRun(String experiment, String topology)
      throws Exception {
    Run run = runA("a=" + experiment + "&ta=" + topology + SMALL);

    assertThat(run.plan().experiment()).isEqualTo(experiment);
    assertPageShows(run);
    if (List.of("failover", "redlock").contains(experiment)) {
      assertThat(browser.evaluate("document.getElementById('topology-a').offsetParent")).isNull();
      String title =
          experiment.equals("failover") ? "Failover with a held lock" : "Redlock loses servers";
      assertThat(text("#history tr:last-child")).contains(title + "–––––––");
    } else if (List.of("cold-start-control", "cold-start").contains(experiment)) {
      assertFigures(run);
      // With thousands of keys, expect only loads to be drawn, and no miss or fill markers.
      assertThat(told(marks(run), "LoadBegan")).isEqualTo(4000);
      assertThat(browser.evaluate("paddockLab.firstSign('a')")).isNull();
    } else {
      assertFigures(run);
      assertThat(told(marks(run), "Asked")).isPositive();
      // Expect no marker before the first request, which is time zero.
      assertThat((Number) browser.evaluate("paddockLab.firstSign('a')"))
          .satisfies(millis -> assertThat(millis.doubleValue()).isNotNegative());
    }
    switch (experiment) {
      case "paddock-killed" -> assertThat(told(marks(run), "Killed")).isPositive();
      case "paddock-paused" -> {
        assertThat(told(marks(run), "Paused")).isEqualTo(2);
        assertThat(told(marks(run), "Resumed")).isEqualTo(2);
      }
      case "paddock-invalidated" -> assertThat(told(marks(run), "Invalidated")).isPositive();
      case "paddock-stale" -> assertThat(told(marks(run), "StaleServed")).isPositive();
      case "token-release" -> {
        assertThat(told(marks(run), "LockTaken")).isPositive();
        assertThat(text("#experiment-a optgroup[label^=Lock]"))
            .isEqualTo("Release by plain DELRelease by owner only");
        assertThat(text("#side-a .summary")).contains("No cache", "only with each other");
      }
      case "recipe" -> assertThat(told(marks(run), "LoadBegan")).isEqualTo(1);
      case "failover" -> {
        assertThat(told(marks(run), "LeaseGranted")).isEqualTo(2);
        assertThat(told(marks(run), "WriteRefused")).isEqualTo(1);
      }
      default -> assertThat(marks(run)).isNotEmpty();
    }
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(
      strings = {
        "sa=unprotected&fa=invalidate",
        "sa=lock&ra=del",
        "sa=paddock&wa=wait&fa=kill",
        "sa=paddock&wa=stale&fa=pause",
        "sa=paddock&wa=give-up"
      })
  void page_customExperiment_showsTheEventsOfItsRun(String choice) throws Exception {
    Run run = runA("a=free&" + choice + SMALL);

    assertThat(run.plan().experiment()).isEqualTo("free");
    assertThat(choice).contains("sa=" + run.plan().strategy());
    assertPageShows(run);
    assertFigures(run);
  }

  @Tag("full")
  @ParameterizedTest
  @MethodSource("experiments")
  void page_beforeARun_showsAPreviewOfTheExperiment(String experiment, String topology)
      throws Exception {
    browser.open(server.uri() + "#a=" + experiment + "&ta=" + topology);
    awaitState("ready");

    assertThat(text("#side-a .name")).isEqualTo(experiment);
    assertThat(text("#side-a .title"))
        .matches("[A-Z].* .*")
        .isEqualTo(text("#experiment-a option:checked"));
    assertThat(showsPreview()).isTrue();
    assertThat(text("#side-a .summary")).matches("[A-Z0-9].*[.]");
    assertThat(text("#side-a .outcome")).matches("[A-Z].*[.]");
  }

  @Tag("full")
  @Test
  void sameScalesCheckbox_givesBothRunsDatabaseQueryChartsEqualAxesUntilUnchecked()
      throws Exception {
    browser.setViewport(1280, 900, 1, false);
    browser.open(server.uri() + "#a=unprotected&b=paddock-wait&pb=2&cb=10" + SMALL + "&run=1");
    awaitState("done");
    String alike =
        "['y', 'n'].every(s => paddockLab.sides.a.source.plot.scales[s].max"
            + " === paddockLab.sides.b.source.plot.scales[s].max)";
    browser.awaitTrue(alike, LIMIT);

    browser.evaluate("document.getElementById('same').click()");

    browser.awaitTrue("!" + alike, LIMIT);
  }

  @Tag("full")
  @Test
  void stopButton_duringTheFirstOfTwoRuns_labelsTheFirstStoppedAndTheSecondNotRun()
      throws Exception {
    open("a=redlock&b=paddock-wait" + SMALL);
    browser.evaluate("document.getElementById('both').click()");
    browser.awaitTrue("(paddockLab.counts('a')?.leases ?? 0) > 0", LIMIT);
    assertThat((List<?>) browser.evaluate("paddockLab.lanes('a')"))
        .isNotEmpty()
        .noneMatch(name -> String.valueOf(name).startsWith("process"));
    assertThat(text("#side-b .status")).isEqualTo("Queued.");

    browser.evaluate("document.getElementById('stop').click()");
    awaitState("done");

    assertThat(text("#side-a .status")).isEqualTo("Stopped.");
    assertThat(text("#side-b .status")).isEqualTo("Not run.");
    assertThat(browser.evaluate("document.querySelectorAll('#history tr').length")).isEqualTo(0);
  }

  @Tag("full")
  @Test
  void page_serverStopsDuringARun_showsThatTheRunEnded() throws Exception {
    try (LabServer ending = new LabServer(0)) {
      browser.open(ending.uri() + "#a=redlock&run=1");
      browser.awaitTrue("(paddockLab.counts('a')?.leases ?? 0) > 0", LIMIT);
    }
    awaitState("done");
    assertThat(text("#side-a .status")).isEqualTo("The lab has ended, and this run with it.");
    assertThat(text("#side-b .status")).isEqualTo("Not run.");
  }

  @Test
  void killTheMaster_withoutPaddock_isRefusedInTheWordsOfTheForm() throws Exception {
    open("a=free&sa=lock" + SMALL);
    choose("fault", "failover");

    click(RUN_A);

    assertThat(text("#side-a .status"))
        .startsWith("The fault “kill the master” needs the strategy “Paddock”, because")
        .isEqualTo(browser.evaluate(element("#fault-a") + ".validationMessage"));
    assertFocusOn("#fault-a");
    choose("strategy", "paddock");
    assertThat(text("#side-a .status")).isEqualTo("Not run yet.");
    assertThat(browser.evaluate(element("#fault-a") + ".validity.valid")).isEqualTo(true);
  }

  @Tag("full")
  @Test
  void page_narrowViewport_doesNotScrollSidewaysAndSupportsKeyboardNavigation() throws Exception {
    Run run = runA("a=paddock-wait" + SMALL);
    browser.setViewport(390, 844, 2, true);
    browser.awaitTrue("document.querySelector('#side-a .lanes canvas').clientWidth <= 390", LIMIT);

    assertThat(browser.evaluate("document.documentElement.scrollWidth <= 390")).isEqualTo(true);
    assertThat(
            browser.evaluate(
                "[...document.querySelectorAll('button,select,input')].filter(e =>"
                    + " e.offsetParent && e.getBoundingClientRect().right > 390).length"))
        .isEqualTo(0);
    browser.evaluate(
        "document.querySelector('#side-a .lanes').dispatchEvent("
            + "new KeyboardEvent('keydown', {key: 'ArrowRight'}))");
    assertThat(text("#side-a .readout")).startsWith("1 of ");
    assertPageShows(run);
    // Check that the verdict is visible, and that each symbol stays next to its label.
    assertThat(
            browser.evaluate(
                "[...document.querySelectorAll('#history td.yes, #history td.no, .keyed')].filter("
                    + "e => e.offsetParent && (e.getBoundingClientRect().right > 390"
                    + " || e.getBoundingClientRect().height > 24)).map(e => e.textContent)"))
        .isEqualTo(List.of());
  }

  @Tag("full")
  @Test
  void exportedHtml_opensStandaloneAndShowsTheSameRun(@TempDir Path folder) throws Exception {
    Run run = runA("a=paddock-invalidated" + SMALL);
    Object counts = browser.evaluate("paddockLab.counts('a')");
    String html = (String) browser.evaluate("paddockLab.exportHtml()");
    recordCanvasText();
    String png = (String) browser.evaluate("paddockLab.exportPngData()");
    assertThat((List<?>) browser.evaluate("written"))
        .asInstanceOf(InstanceOfAssertFactories.list(String.class))
        .contains("Queries to the source", "started per second", "concurrent");
    BufferedImage picture =
        ImageIO.read(
            new ByteArrayInputStream(
                Base64.getDecoder().decode(String.valueOf(png).replaceFirst("^.*,", ""))));
    assertThat(picture.getWidth()).isGreaterThan(600);
    assertThat(picture.getHeight()).isGreaterThan(400);
    assertThat(html)
        .doesNotContain(server.uri())
        // Match the port as a whole word, because its digits can occur in a timestamp or an ID.
        .doesNotContainPattern("(?<![\\w.])" + server.port() + "(?!\\w)")
        .doesNotContainPattern("(src|href)=\"?https?:");
    Path file = Files.writeString(folder.resolve("run.html"), html, UTF_8);

    browser.open(file.toUri().toString());
    awaitState("done");

    assertThat(browser.evaluate("paddockLab.counts('a')")).isEqualTo(counts);
    assertPageShows(run);
    assertFigures(run);
    assertThat(text(".saved code")).contains("a=paddock-invalidated&pa=2&ca=5");
  }

  @Tag("full")
  @Test
  void link_withSettings_fillsTheFormAndKeepsTheUrl() throws Exception {
    String settings =
        "a=free&pa=3&ca=20&la=400&ea=700&sa=lock&ra=del&fa=kill&b=paddock-stale&cb=10";
    browser.open(server.uri() + "#" + settings);
    awaitState("ready");

    assertThat(browser.evaluate("document.getElementById('strategy-a').value")).isEqualTo("lock");
    assertThat(browser.evaluate("document.getElementById('leaseMillis-a').value")).isEqualTo("700");
    assertThat(browser.evaluate("document.getElementById('experiment-b').value"))
        .isEqualTo("paddock-stale");
    assertThat(String.valueOf(browser.evaluate("location.hash")).substring(1).split("&"))
        .containsExactlyInAnyOrder(settings.split("&"));
    assertThat(text("#note")).isEmpty();
  }

  @Tag("full")
  @Test
  void link_withInvalidSettings_showsANoteAndUsesDefaults() throws Exception {
    browser.open(server.uri() + "#a=nosuch&b=%%");
    awaitState("ready");
    assertThat(text("#note"))
        .startsWith("The link has invalid settings: experiment “nosuch” (A), experiment “%%”");
    assertThat(text("#side-a .name")).isEqualTo("unprotected");

    // Change only the URL fragment, which does not reload the page.
    browser.evaluate("location.hash = '#a=paddock-killed&pa=3'");
    browser.awaitTrue(
        "document.querySelector('#side-a .name').textContent === 'paddock-killed'", LIMIT);
    assertThat(text("#note")).isEmpty();
    assertThat(browser.evaluate("document.getElementById('processes-a').value")).isEqualTo("3");
  }

  @Tag("full")
  @Test
  void reload_duringARun_cancelsItAndLetsTheNextOneRun() throws Exception {
    open(LONG_RUN);
    Run abandoned = startA();
    browser.awaitTrue("paddockLab.counts('a').loads > 0", LIMIT);

    browser.command("Page.reload", Map.of());

    await().atMost(LIMIT).until(abandoned::isOver);
    assertThat(abandoned.isCancelled()).isTrue();
    assertPageShows(runA("a=unprotected" + SMALL));
  }

  @Tag("full")
  @Test
  void stopButton_behindAnotherPagesRun_freesThePlaceInTheQueue() throws Exception {
    open(LONG_RUN);
    String plan =
        Json.write(
            new LivePlan("free", "standalone", 2, 5, 5000, 10_000, "lock", "del", null, "none", 0));
    Object id =
        browser.evaluate(
            "fetch('api/runs', {method: 'POST', body: '"
                + plan
                + "'}).then(r => r.json()).then(run => run.id)");
    Run other = Objects.requireNonNull(server.findRun(String.valueOf(id)));
    try {
      for (int i = 0; i < 6; i++) {
        startA();
        click("#stop");
        awaitState("done");
        assertThat(text("#side-a .status")).isEqualTo("Stopped.");
      }
      assertThat(other.isCancelled()).isFalse();
    } finally {
      other.cancel();
    }
  }

  @Tag("full")
  @ParameterizedTest
  @CsvSource({"strategy, in-process", "callers, 7"})
  void setting_changedAfterARun_clearsTheResultFromThePageAndFromASavedPage(
      String field, String value, @TempDir Path folder) throws Exception {
    runA("a=free&sa=unprotected" + SMALL);

    choose(field, value);

    assertThat(browser.evaluate(element("#side-a .verdict") + ".offsetHeight")).isEqualTo(0);
    assertThat(browser.evaluate(element("#side-a .charts") + ".hidden")).isEqualTo(true);
    assertThat(text("#side-a .status")).isEqualTo("Not run yet.");
    assertThat(showsPreview()).isTrue();
    String html = (String) browser.evaluate("paddockLab.exportHtml()");
    browser.open(Files.writeString(folder.resolve("run.html"), html, UTF_8).toUri().toString());
    awaitState("done");
    assertThat(browser.evaluate(element("#side-a") + ".hidden")).isEqualTo(true);
    assertThat(text("#history td.name")).startsWith("no protection");
  }

  @Tag("full")
  @ParameterizedTest
  @CsvSource({"sourceConnections, 500, plain-del", "callers, 1000, failover"})
  void runButton_invalidFieldThatIsNowHidden_runs(String field, String value, String experiment)
      throws Exception {
    open("a=unprotected" + SMALL);
    choose(field, value);
    click(RUN_A);
    assertFocusOn("#" + field + "-a");
    assertThat(text("#side-a .status")).isEqualTo("Not run yet.");

    choose("experiment", experiment);

    assertPageShows(runA());
  }

  @Tag("full")
  @Test
  void runButton_linkWhoseHiddenLeaseDoesNotFitItsLoad_runs() throws Exception {
    assertPageShows(runA("a=recipe&pa=2&ca=5&la=700"));
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(
      strings = {
        "a=free&wa=stale&fa=invalidate",
        "a=free&wa=stale&fa=kill",
        "a=paddock-failing",
      })
  void staleFigure_withAFault_countsEveryStaleMark(String settings) throws Exception {
    long marks = told(marks(runA(settings + SMALL)), "StaleServed");

    assertThat(marks).isPositive();
    assertThat(text("[data-figure=staleAnswers]")).isEqualTo(Long.toString(marks));
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(strings = {"wa=give-up&fa=pause", "wa=wait&fa=kill"})
  void answerChart_someCallersGetNoValue_endsAtTheShareThatTheVerdictStates(String choice)
      throws Exception {
    runA("a=free&" + choice + SMALL);

    Matcher verdict = Pattern.compile("(\\d+) of (\\d+) reads answered").matcher(text(".observed"));
    assertThat(verdict.find()).as(text(".observed")).isTrue();
    assertThat((Number) browser.evaluate("paddockLab.sides.a.answers.plot.data[1].at(-1)"))
        .extracting(Number::doubleValue, InstanceOfAssertFactories.DOUBLE)
        .isCloseTo(
            100.0 * Integer.parseInt(verdict.group(1)) / Integer.parseInt(verdict.group(2)),
            within(0.01));
  }

  @Tag("full")
  @Test
  void verdictTable_customRuns_namesTheStrategyAndFaultOfEachWithinANarrowWindow()
      throws Exception {
    runA("a=free&sa=recipe&ra=token" + SMALL);
    choose("strategy", "paddock");
    choose("waiting", "stale");
    choose("fault", "invalidate");
    runA();

    assertThat(
            browser.evaluate(
                "[...document.querySelectorAll('#history .name')].map(e => e.textContent)"))
        .isEqualTo(
            List.of(
                "lock: SET NX PX · release by compare token, DEL · fault: none",
                "Paddock · callers take a stale value · fault: invalidate in mid-load"));
    browser.setViewport(360, 640, 1, false);
    assertThat(
            browser.evaluate(
                "(e => e.scrollWidth - e.clientWidth)("
                    + element("#history-section .scroll")
                    + ")"))
        .isEqualTo(0);
  }

  /** Runs the lab in a JVM of its own, which can have another {@code PATH}. */
  static final class Lab {
    private Lab() {}

    public static void main(String[] args) {
      System.exit(new CommandLine(new LabCommand()).execute(args));
    }
  }

  @Tag("full")
  @Test
  void clockJump_withoutRedisServer_saysWhatToInstall(@TempDir Path folder) throws Exception {
    Path out = folder.resolve("out");
    ProcessBuilder builder =
        ChildProcesses.builder(Lab.class)
            .redirectOutput(out.toFile())
            .redirectError(ProcessBuilder.Redirect.DISCARD);
    builder.environment().put("PATH", folder.toString());
    Process lab = builder.start();
    try {
      await().atMost(LIMIT).until(() -> Files.readString(out, UTF_8).contains("/\n"));
      String uri = Files.readString(out, UTF_8).strip().replace("The lab is at ", "");
      browser.open(uri + "#a=free&fa=clock-jump" + SMALL);
      awaitState("ready");
      click(RUN_A);
      awaitState("done");

      assertThat(text("#side-a .status"))
          .contains("no redis-server on the PATH", "install gcc redis-server")
          .doesNotContain("--redis");
    } finally {
      lab.destroyForcibly().waitFor();
    }
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(strings = {"start", "end"})
  void refusal_inANarrowWindow_isInViewWithTheRunButton(String edge) throws Exception {
    open("a=free&sa=lock" + SMALL);
    new MockedLab(browser).refuseRuns("too many runs are waiting: at most 4");
    browser.setViewport(360, 480, 1, false);
    browser.evaluate(element(RUN_A) + ".scrollIntoView({block: '" + edge + "'})");

    click(RUN_A);
    awaitState("done");

    assertThat(text("#side-a .status")).startsWith("Not run. too many runs");
    assertInView("#side-a .status");
    assertInView(RUN_A);
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(strings = {RUN_A, "#both", "#callers-a"})
  void keyboard_startingAndStoppingARun_keepsTheFocus(String control) throws Exception {
    open(LONG_RUN);

    pressEnterOn(control);
    awaitState("busy");
    assertFocusOn(control);

    pressEnterOn("#stop");
    awaitState("done");
    assertFocusOn("#stop");
  }

  @Test
  void waitFigures_ofARun_sayThatTheyLeaveOutTheLoad() throws Exception {
    startMockedA("a=paddock-failover").sendRun(MockedLab.row("paddock-failover", 2335));

    for (String name : List.of("p50", "p99", "max")) {
      assertThat(text("div:has(> [data-figure=" + name + "]) dt"))
          .isEqualTo("wait " + name + " beyond the load");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {360, 900, 1280})
  void figures_withWaitsOfFiveDigits_keepApart(int width) throws Exception {
    startMockedA("a=paddock-wait").sendRun(MockedLab.row("paddock-wait", 88_888));
    browser.setViewport(width, 640, 1, false);

    assertThat(
            browser.evaluate(
                """
                (() => {
                  const texts = [...document.querySelectorAll('.figures :is(dt, dd)')].map(e => {
                    const range = document.createRange();
                    range.selectNodeContents(e);
                    return { e, box: range.getBoundingClientRect() };
                  });
                  const touch = (a, b) =>
                    a.left < b.right + 10 && b.left < a.right + 10 && a.top < b.bottom && b.top < a.bottom;
                  const edge = document.querySelector('.figures').getBoundingClientRect().right;
                  return texts
                    .filter(a => a.box.right > edge + 1
                      || texts.some(b => a.e.parentNode !== b.e.parentNode && touch(a.box, b.box)))
                    .map(a => a.e.textContent);
                })()
                """))
        .isEqualTo(List.of());
  }

  @Test
  void figures_ofAnAbortedRun_areLeftOut() throws Exception {
    Map<String, Object> aborted = MockedLab.row("paddock-wait", 0);
    aborted.putAll(Map.of("loads", 0, "mostLoadsAtOnce", 0, "met", false));

    startMockedA("a=paddock-wait").sendRun(aborted);
    awaitState("done");

    assertThat(browser.evaluate("document.querySelectorAll('.figures').length")).isEqualTo(0);
    assertThat(text("#history tr")).contains("–––––––");
  }

  @Test
  void verdict_withAHandWrittenHalf_labelsTheFiguresOfEachHalf() throws Exception {
    Map<String, Object> handWritten = MockedLab.row("", 20);
    handWritten.put("loads", 2);
    Map<String, Object> row = MockedLab.row("paddock-invalidated", 20);
    row.put("handWritten", handWritten);

    startMockedA("a=paddock-invalidated").sendRun(row);

    assertThat(
            browser.evaluate(
                "[...document.querySelectorAll('.verdict h3, [data-figure=loads]')]"
                    + ".map(e => e.textContent)"))
        .isEqualTo(List.of("Paddock", "1", "Hand-written", "2"));
  }

  @Tag("full")
  @Test
  void invalidatedExperiment_handWrittenHalf_hasItsOwnLabelAndFigures() throws Exception {
    open("a=paddock-invalidated" + SMALL);
    recordCanvasText();

    assertFigures(runA());

    assertThat(text(".verdict h3:first-of-type")).isEqualTo("Paddock");
    assertThat(text(".verdict h3:last-of-type")).isEqualTo("Hand-written");
    assertThat(text(".figures:last-child [data-figure=loads]")).isEqualTo("2");
    assertThat(text(".observed"))
        .contains(
            "hand-written cache, "
                + text(".figures:last-child [data-figure=staleAnswers]")
                + " of 20 reads got the old value");
    assertThat(text(".answers-chart .keys")).isEqualTo("PaddockHand-written");
    assertThat(browser.evaluate("paddockLab.sides.a.answers.plot.data.slice(1).map(y => y.at(-1))"))
        .isEqualTo(List.of(100, 100));
    assertThat(browser.evaluate("['Paddock', 'Hand-written'].every(t => written.includes(t))"))
        .isEqualTo(true);
  }

  @Test
  void verdict_ofACustomRunWithoutProtection_agreesWithItsPreview() throws Exception {
    Map<String, Object> row = MockedLab.row("free", 20);
    row.put("met", false);

    startMockedA("a=free&sa=unprotected").sendRun(row);

    assertThat(text("#side-a .met.no b")).isEqualTo("✗ The run did not pass");
    assertThat(text("#side-a .outcome")).contains("it should not pass");
  }

  @Tag("full")
  @ParameterizedTest
  @CsvSource({
    "sa=unprotected&la=300, it should not pass, 10 of 10 reads answered",
    "wa=give-up&la=1000&ea=150, the run does not pass, given a retry time"
  })
  void customRun_thatBreaksTheRule_doesNotPassAsItsPreviewSaid(
      String choice, String warning, String observed) throws Exception {
    Run run = runA("a=free&pa=2&ca=5&" + choice);

    assertThat(text("#side-a .met.no b")).isEqualTo("✗ The run did not pass");
    assertThat(text("#side-a .observed")).contains(observed);
    assertThat(text("#side-a .outcome")).contains(warning);
    assertPageShows(run);
  }

  @Test
  void status_beforeAndBetweenAttempts_namesTheCurrentStep() throws Exception {
    MockedLab lab = startMockedA("a=paddock-killed");

    lab.send(List.of());
    assertThat(text("#side-a .status")).isEqualTo("Preparing the run.");
    lab.send(List.of(MockedLab.BEGUN, MockedLab.progress("Starting the processes.")));
    assertThat(text("#side-a .status")).isEqualTo("Starting the processes.");
    lab.send(List.of(MockedLab.BEGUN));
    assertThat(text("#side-a .status")).startsWith("Running, attempt 2");
  }

  @Tag("full")
  @Test
  void status_ofARunAfterOneThatWasRetried_namesOnlyItsOwnSteps() throws Exception {
    List<ProcessHandle> older = ProcessHandle.current().children().toList();
    try (LabServer fresh = new LabServer(0)) {
      browser.open(fresh.uri() + "#a=paddock-wait&pa=2&ca=5&la=4000&ea=1000");
      awaitState("ready");
      click(RUN_A);
      browser.awaitTrue("paddockLab.counts('a').loads > 0", LIMIT);
      Object lane = browser.evaluate("paddockLab.sides.a.model.loadList[0].lane");
      ProcessHandle loader =
          ProcessHandle.current()
              .children()
              .filter(child -> !older.contains(child))
              .filter(child -> child.info().command().orElse("").endsWith("java"))
              .sorted(Comparator.comparingLong(ProcessHandle::pid))
              .toList()
              .get("p0".equals(lane) ? 0 : 1);
      signal("STOP", loader);
      try {
        browser.awaitTrue("paddockLab.counts('a').loads > 1", LIMIT);
      } finally {
        signal("CONT", loader);
      }
      awaitState("done");
      assertThat(text("#side-a .observed")).contains("the machine was too busy");

      choose("topology", "replicas");
      // Record every step, although the page shows only the last of those that arrive together.
      browser.evaluate(
          """
          window.shown = new Set();
          const take = paddockLab.sides.a.take.bind(paddockLab.sides.a);
          paddockLab.sides.a.take = lines => lines.forEach(line => {
            take([line]);
            shown.add(document.querySelector('#side-a .status').textContent);
          });
          true
          """);
      click(RUN_A);
      browser.awaitTrue("shown.has('Running…')", LIMIT);

      assertThat(browser.evaluate("[...shown].slice(0, 5)"))
          .isEqualTo(
              List.of(
                  "Stopping the servers of the previous run.",
                  "Starting Redis: " + Topology.REPLICAS.description() + ".",
                  "Starting the processes.",
                  "Warming up the processes.",
                  "Running…"));
    }
    awaitState("done");
  }

  private static void signal(String name, ProcessHandle process) throws Exception {
    String command = "kill -" + name + " " + process.pid();
    assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"#side-a button.run, a", "#side-b button.run, b", "#both, a b"})
  void run_inASmallWindow_keepsProgressStopAndVerdictInView(String button, String sides)
      throws Exception {
    open("a=free&b=free");
    browser.setViewport(360, 640, 1, false);
    MockedLab lab = new MockedLab(browser);
    browser.evaluate(element(button) + ".scrollIntoView({block: 'end'})");

    click(button);

    String side = "";
    for (String name : sides.split(" ", -1)) {
      side = "#side-" + name;
      lab.send(List.of(MockedLab.progress("Starting Redis.")));
      assertInView(side + " .status");
      assertInView("#stop");
      lab.sendRun(MockedLab.row("free", 20));
    }
    awaitState("done");
    assertInView(side + " .status");
    assertInView(side + " .verdict");
  }

  @ParameterizedTest
  @ValueSource(strings = {"#html", "#png"})
  void saveButton_beforeAnyRun_savesNothingAndSaysWhy(String button) throws Exception {
    open("a=paddock-wait");
    MockedLab lab = new MockedLab(browser);
    recordDownloads();

    click(button);

    assertThat(text("#note")).isEqualTo("There is nothing to save. Run an experiment first.");
    assertThat(browser.evaluate(element(button) + ".ariaDisabled")).isEqualTo("true");
    click(RUN_A);
    lab.sendRun(MockedLab.row("paddock-wait", 20));
    awaitState("done");
    assertThat(text("#note")).isEmpty();
    assertThat(browser.evaluate("saved")).isEqualTo(List.of());
    assertThat(browser.evaluate(element(button) + ".ariaDisabled")).isEqualTo("false");
    click(button);
    browser.awaitTrue("saved.length === 1", LIMIT);
  }

  @ParameterizedTest
  @ValueSource(strings = {"2000", "20", ""})
  void lease_afterATypoInTheLoadIsCorrected_isTheOneThatTheUserChose(String typo) throws Exception {
    open("a=paddock-wait");
    choose("leaseMillis", "100");

    choose("loadMillis", typo);
    choose("loadMillis", "200");

    assertThat(browser.evaluate(element("#leaseMillis-a") + ".value")).isEqualTo("100");
  }

  @Test
  void lease_afterASwitchToACustomRun_staysAsShown() throws Exception {
    open("a=paddock-wait");
    choose("leaseMillis", "100");
    choose("loadMillis", "2000");
    Object shown = browser.evaluate(element("#leaseMillis-a") + ".value");

    choose("experiment", "free");

    assertThat(browser.evaluate(element("#leaseMillis-a") + ".value"))
        .isEqualTo(shown)
        .isNotEqualTo("100");
  }

  @ParameterizedTest
  @CsvSource({"lock, If the lock expires", "recipe, After an invalidation"})
  void preview_ofACustomRunWithAPlainLock_saysWhatBreaksTheRule(String strategy, String warning)
      throws Exception {
    open("a=free&sa=" + strategy);

    assertThat(text("#side-a .outcome")).contains(warning);
  }

  /** Without a pause, the first holder learns late that an invalidation revoked its lease. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void lanes_leaseTakenOverBeforeItsHolderKnows_drawOneHolderAtATime(boolean paused)
      throws Exception {
    MockedLab lab = startMockedA("a=free&fa=pause" + SMALL);
    lab.send(
        List.of(
            MockedLab.BEGUN,
            MockedLab.mark(0, "Asked", 100),
            MockedLab.mark(0, "LeaseGranted", 110),
            MockedLab.mark(0, paused ? "Paused" : "Invalidated", 150),
            MockedLab.mark(1, "LeaseGranted", 320),
            MockedLab.mark(0, paused ? "Resumed" : "Miss", 850),
            MockedLab.mark(0, "LeaseLost", 860),
            MockedLab.mark(0, "LeaseEnded", 1100),
            MockedLab.mark(1, "LeaseEnded", 1150),
            MockedLab.END));
    awaitState("done");

    Object gapInPixels =
        browser.evaluate(
            """
            (async () => {
              const color = getComputedStyle(document.documentElement).getPropertyValue('--lease');
              const held = [];
              const fill = CanvasRenderingContext2D.prototype.fillRect;
              CanvasRenderingContext2D.prototype.fillRect = function (x, y, width, height) {
                if (this.fillStyle === color.trim() && this.canvas.closest('.lanes')) held.push([x, x + width]);
                fill.call(this, x, y, width, height);
              };
              paddockLab.redraw();
              await new Promise(requestAnimationFrame);
              return Math.round(held[1][0] - held[0][1]);
            })()
            """);

    assertThat(gapInPixels).asInstanceOf(InstanceOfAssertFactories.INTEGER).isNotNegative();
    assertThat(text("#side-a .lanes-chart .keys")).contains("after its lease was lost");
  }

  @Test
  void lanes_afterANarrowWindowIsWidened_haveRoomForTheirNames() throws Exception {
    MockedLab lab = startMockedA("a=paddock-wait");
    browser.setViewport(360, 640, 1, false);
    lab.sendRun(MockedLab.row("paddock-wait", 20));

    browser.setViewport(1280, 900, 1, false);
    browser.awaitTrue(element("#side-a .lanes canvas") + ".width > 480", LIMIT);

    assertThat(browser.evaluate("paddockLab.sides.a.lanes.plot.bbox.left")).isEqualTo(88);
  }
}
