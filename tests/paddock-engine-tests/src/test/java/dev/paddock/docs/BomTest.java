/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the BOM that the README tells users to import, and the Gradle files of its modules. */
final class BomTest {
  private static final String BOM = "paddock-bom/pom.xml";

  private static String ask(String pom, String expression) throws Exception {
    return XPathFactory.newInstance()
        .newXPath()
        .evaluate(
            expression,
            DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(Path.of("../..", pom).toFile()));
  }

  private static List<String> askAll(String pom, String expression) throws Exception {
    List<String> answers = new ArrayList<>();
    for (int i = Integer.parseInt(ask(pom, "count(" + expression + ")")); i > 0; i--) {
      answers.add(ask(pom, "(" + expression + ")[" + i + "]"));
    }
    return answers;
  }

  /** Leaves out the test kit, and the Spring modules, whose dependencies differ in Gradle. */
  static List<String> plainModules() throws Exception {
    return askAll(BOM, "//dependency/artifactId").stream()
        .filter(module -> !module.matches("paddock-(spring-boot.*|testkit)"))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("plainModules")
  void moduleWithALibrary_hasAGradleFileThatMatchesItsPom_andOnlyPrefersThatLibrarysVersion(
      String module) throws Exception {
    String pom = module + "/pom.xml";
    // Only Maven needs the list of Netty's jars, because Gradle picks the highest version of each.
    List<String> wanted =
        askAll(
                pom,
                "/project/dependencies/dependency[not(scope or optional or groupId = 'io.netty')]/artifactId")
            .stream()
            .map(name -> name + (name.startsWith("paddock-") ? " requires" : " prefers"))
            .toList();
    Path file = Path.of("../..", module, "src/gradle/module.json");

    if (wanted.stream().noneMatch(dependency -> dependency.endsWith("prefers"))) {
      assertThat(file).doesNotExist();
      return;
    }
    assertThat(
            Pattern.compile("\"module\": \"([^\"]+)\", \"version\": \\{\"(\\w+)\"")
                .matcher(Files.readString(file))
                .results()
                .map(match -> match.group(1) + " " + match.group(2)))
        .containsExactlyInAnyOrderElementsOf(wanted);
    assertThat(ask(pom, "/project/comment()")).contains("published-with-gradle-metadata");
  }

  @Test
  void bom_imported_setsNoVersionOfAnotherLibrary() throws Exception {
    assertThat(ask(BOM, "count(/project/parent)")).isEqualTo("0");
    assertThat(ask(BOM, "/project/groupId")).isEqualTo("dev.paddock");
    assertThat(ask(BOM, "count(//dependency[groupId != '${project.groupId}'])")).isEqualTo("0");
  }

  @Test
  void bom_hasTheVersionOfTheModules() throws Exception {
    assertThat(ask(BOM, "/project/version"))
        .isNotEmpty()
        .isEqualTo(ask("pom.xml", "/project/version"));
  }
}
