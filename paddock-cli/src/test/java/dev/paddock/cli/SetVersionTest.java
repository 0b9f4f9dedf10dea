/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code build/set-version.sh} on a copy of the checkout's POMs and manual. */
final class SetVersionTest {
  private static final Path CHECKOUT = Path.of("..");
  private static final Path SCRIPT = Path.of("build", "set-version.sh");
  private static final Set<String> SKIPPED = Set.of("target", "node_modules", ".git", "src");

  @TempDir private Path home = Path.of("");
  private final List<Path> copies = new ArrayList<>();

  @BeforeEach
  void copyCheckout() throws IOException {
    copy(CHECKOUT);
    Files.createDirectories(home.resolve("build"));
    Files.copy(CHECKOUT.resolve(SCRIPT), home.resolve(SCRIPT));
  }

  private void copy(Path path) throws IOException {
    String name = path.getFileName().toString();
    if (Files.isDirectory(path) && !SKIPPED.contains(name)) {
      try (Stream<Path> children = Files.list(path)) {
        for (Path child : children.toList()) {
          copy(child);
        }
      }
    } else if (name.equals("pom.xml") || name.endsWith(".md")) {
      Path copy = home.resolve(CHECKOUT.relativize(path));
      Files.createDirectories(copy.getParent());
      copies.add(Files.copy(path, copy));
    }
  }

  private String run(int exitCode, String version) throws Exception {
    Process process =
        new ProcessBuilder("bash", home.resolve(SCRIPT).toString(), version)
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }

  @Test
  void settingAReleaseVersion_replacesEverySnapshotVersionInPomsAndDocs() throws Exception {
    assertThat(run(0, "98.7.6")).contains("paddock-bom/pom.xml\n", "README.md\n");

    assertThat(copies)
        .filteredOn(file -> !file.endsWith("releasing.md") && !file.endsWith("CHANGELOG.md"))
        .allSatisfy(file -> assertThat(file).content(UTF_8).doesNotContainPattern("\\d-SNAPSHOT"));
    assertThat(home.resolve("pom.xml")).content(UTF_8).containsOnlyOnce("98.7.6");
  }

  @Test
  void settingASnapshotVersion_editsOnlyPomsAndKeepsOtherArtifactsVersions() throws Exception {
    String other = "<artifactId>other</artifactId>\n<version>98.7.6</version>\n";
    Path pom = home.resolve("paddock-core/pom.xml");
    Files.writeString(pom, Files.readString(pom) + other);
    run(0, "98.7.6");

    assertThat(run(0, "98.8.0-SNAPSHOT").lines()).allMatch(file -> file.endsWith("pom.xml"));
    assertThat(pom).content(UTF_8).containsOnlyOnce("98.8.0-SNAPSHOT").endsWith(other);
  }

  @Test
  void version_malformed_isRefused() throws Exception {
    assertThat(run(2, "v1.0")).startsWith("Usage:");
    assertThat(home.resolve("pom.xml")).hasSameBinaryContentAs(CHECKOUT.resolve("pom.xml"));
  }
}
