/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import tools.jackson.databind.json.JsonMapper;

/** A past Paddock release: its commit, and the golden files that {@link Recorder} wrote with it. */
enum Release {
  FIRST("7cee91575ee6faa335f20e1bed28ae04537c9796"),

  /** Added adopted caches, values stored by fields, marker versions, permits and the outbox. */
  SECOND("1af52db5c5a24924f2fa7626143f3e9ef26ece48"),

  /**
   * Added cache-aside, coordinated caches, load notes in leases, early refresh and the change log.
   */
  THIRD("b84a321f9c9db27a97dde4a28adf76901965f24d"),

  /** Added exclusive lease records, and tallies of the loads that stored nothing. */
  FOURTH("f547101e86d67e2f3b56a30ab92cb448ac121119"),

  /** Added receipts and confirming loads. */
  FIFTH("baf55bba9bda0ce032c5d52dbd407da1b3eb8765"),

  /** Added claimed rows and keys. */
  SIXTH("8c521eba181433a19d737c4b85934147e9077946"),

  /** Added no stored format. */
  SEVENTH("da5fd19b536c6018cd519955106204b55fea3cdb"),

  /** Added no stored format. */
  EIGHTH("3304f5a5453273c6669f0aedc7c4ac3ce3c048a8"),

  /** Added no stored format. */
  NINTH("67b43567fa7b3204fa3c504619dd1fe79a528e75"),

  /** Added no stored format. */
  TENTH("63f1ffa3e7fc7d65c84acf6866c04fc24e35159d"),

  /** Added no stored format. */
  ELEVENTH("ae43c767e3328cb16f3d9383286b5894e8ee9b3c"),

  /** Added no stored format. */
  TWELFTH("a3ad5255a179961717b64f0b6c9cf090252fbfd7"),

  /** Added no stored format, but stored values by fields if their JSON omits a null number. */
  THIRTEENTH("cb0977565f696d1bd0174498e2f1aa4b2e33b46a");

  final String commit;

  Release(String commit) {
    this.commit = commit;
  }

  /** The given release and all later ones. */
  static Stream<Release> from(Release first) {
    return Stream.of(values()).filter(release -> release.compareTo(first) >= 0);
  }

  /**
   * Works like {@link #from}, but returns only the first and the latest release in the {@code ci}
   * tier. Use it only if each release between them wrote the same layout as one of the two.
   */
  static Stream<Release> sampledFrom(Release first) {
    List<Release> all = from(first).toList();
    return "ci".equals(System.getProperty("paddock.tier"))
        ? Stream.of(first, all.get(all.size() - 1)).distinct()
        : all.stream();
  }

  /** Like {@link #sampledFrom(Release)}, but keeps all releases up to the last layout change. */
  static Stream<Release> sampledFrom(Release first, Release lastLayoutChange) {
    return Stream.concat(
        from(first).takeWhile(release -> release != lastLayoutChange),
        sampledFrom(lastLayoutChange));
  }

  /** Returns the fronts that this release supports. The release must have adopted caches. */
  Stream<Front> fronts() {
    return this == SECOND ? Stream.of(Front.ADOPTED) : Stream.of(Front.values());
  }

  Path file(String name) {
    return Path.of("src/test/resources/released", toString(), name);
  }

  RedisSnapshot snapshot(String name) {
    return JsonMapper.shared().readValue(file(name), RedisSnapshot.class);
  }

  void assertNamesKept(String file, Set<String> current) throws IOException {
    assertNamesKept(file, current, name -> false);
  }

  void assertNamesKept(String file, Set<String> current, Predicate<String> exempt)
      throws IOException {
    List<String> released =
        Files.readAllLines(file(file)).stream().filter(exempt.negate()).toList();
    assertThat(released).isNotEmpty();
    assertThat(released.stream().filter(name -> !current.contains(name)))
        .as("names in %s that no longer exist", file(file))
        .isEmpty();
  }

  @Override
  public String toString() {
    return commit.substring(0, 7);
  }
}
