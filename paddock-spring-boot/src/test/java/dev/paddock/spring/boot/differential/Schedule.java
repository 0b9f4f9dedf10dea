/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.differential;

import dev.paddock.spring.boot.differential.Setup.Feature;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The steps of a run: several scenes, each on its own cache. */
record Schedule(List<Step> steps) {
  /**
   * Returns the number of scenes. A scene is far cheaper than starting the application, so setups
   * with many kinds of transaction get more.
   */
  private static int scenes(Application application) {
    if (!application.healthy()) {
      return application.faults().size() + 2;
    }
    Setup setup = application.setup();
    return setup.rollsBack()
        ? 24
        : setup.has(Feature.POLICIES) || setup.has(Feature.SWITCH) ? 12 : 6;
  }

  static Schedule draw(SplittableRandom random, Application application) {
    List<Step> steps = new ArrayList<>();
    int scenes = scenes(application);
    for (int number = 0; number < scenes; number++) {
      Scene scene = new Scene(random, application, "cache" + number, steps);
      if (number < application.faults().size()) {
        scene.drawAround(application.faults().get(number));
      } else if (number == scenes - 1) {
        scene.drawCrowd();
      } else {
        scene.draw();
      }
    }
    int each = application.healthy() ? 5 : 1;
    for (int number = 0; number < 2 * each; number++) {
      Scene scene = new Scene(random, application, "cache" + (scenes + number), steps);
      if (number < each) {
        scene.drawDeletes();
      } else {
        scene.drawReadBacks();
      }
    }
    return new Schedule(List.copyOf(steps));
  }

  Stream<String> caches() {
    return steps.stream()
        .flatMap(step -> step instanceof Step.Audit audit ? Stream.of(audit.cache()) : Stream.of());
  }

  @Override
  public String toString() {
    return steps.stream().map(step -> "  " + step).collect(Collectors.joining("\n"));
  }
}
