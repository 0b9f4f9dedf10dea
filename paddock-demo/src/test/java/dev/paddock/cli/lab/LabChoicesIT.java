/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the form keeps the user's choices while it passes through other settings. */
@Tag("ci")
final class LabChoicesIT extends LabInBrowser {

  @ParameterizedTest
  @CsvSource({
    "paddock-wait, standalone, 100",
    "paddock-wait, replicas, 60",
    "free, standalone, 700",
    "free, sentinel, 60"
  })
  void redisAndLease_afterArrowingThroughAllExperimentsAndBack_areAsChosen(
      String experiment, String topology, String lease) throws Exception {
    open("a=" + experiment);
    choose("topology", topology);
    choose("leaseMillis", lease);

    arrowThroughAndBack("experiment");

    assertThat(List.of(valueOf("experiment"), valueOf("topology"), valueOf("leaseMillis")))
        .containsExactly(experiment, topology, lease);
  }

  @Test
  void redis_afterArrowingThroughAllFaultsAndBack_isTheOneInTheLink() throws Exception {
    open("a=free&ta=replicas");

    arrowThroughAndBack("fault");

    assertThat(valueOf("topology")).isEqualTo("replicas");
  }

  @Test
  void redisAndLease_afterANewLinkIsFollowed_areThoseOfTheLink() throws Exception {
    open("a=free");
    choose("topology", "cluster");
    choose("leaseMillis", "700");
    browser.evaluate("location.hash = '#a=free&ta=replicas&ea=900&pa=3'");
    browser.awaitTrue(element("#processes-a") + ".value === '3'", LIMIT);

    arrowThroughAndBack("experiment");

    assertThat(List.of(valueOf("topology"), valueOf("leaseMillis")))
        .containsExactly("replicas", "900");
  }

  /** Goes to the last option of a list, then to the first, and back to where it began. */
  private static void arrowThroughAndBack(String field) throws Exception {
    String list = element("#" + field + "-a");
    int start = Objects.requireNonNull((Integer) browser.evaluate(list + ".selectedIndex"));
    int last = Objects.requireNonNull((Integer) browser.evaluate(list + ".length - 1"));
    browser.evaluate(list + ".focus()");
    arrow("ArrowDown", 40, last - start);
    assertThat(browser.evaluate(list + ".selectedIndex")).isEqualTo(last);
    arrow("ArrowUp", 38, last);
    assertThat(browser.evaluate(list + ".selectedIndex")).isEqualTo(0);
    arrow("ArrowDown", 40, start);
  }

  private static void arrow(String key, int keyCode, int times) throws Exception {
    for (int i = 0; i < times; i++) {
      browser.command(
          "Input.dispatchKeyEvent",
          Map.of("type", "rawKeyDown", "key", key, "windowsVirtualKeyCode", keyCode));
    }
  }

  private static String valueOf(String field) throws Exception {
    return String.valueOf(browser.evaluate(element("#" + field + "-a") + ".value"));
  }
}
