/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Checks the manual against the code, using {@link Pages}, which {@code PagesTest} tests. */
final class DocExamplesTest {
  private static final Path ROOT = root();

  /** The directories to skip when searching for pages and sources. */
  private static final Set<String> SKIPPED = Set.of("target", ".git", "node_modules");

  /** Quoted text that Redis, another library or another tool defines. */
  private static final Set<String> FOREIGN_MESSAGES =
      Set.of("SLF4J: Failed to load class", "StaticLoggerBinder", "npm run build");

  private static Path root() {
    Path folder = Path.of("").toAbsolutePath();
    while (folder != null && !Files.isDirectory(folder.resolve(".mvn"))) {
      folder = folder.getParent();
    }
    if (folder == null) {
      throw new IllegalStateException("not inside the repository: no folder .mvn above");
    }
    return folder;
  }

  private static List<Path> files(Predicate<Path> wanted) throws IOException {
    List<Path> found = new ArrayList<>();
    Files.walkFileTree(
        ROOT,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            return SKIPPED.contains(String.valueOf(folder.getFileName()))
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (wanted.test(ROOT.relativize(file))) {
              found.add(file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    found.sort(null);
    return found;
  }

  /** Returns the Markdown files in the repository's root and under {@code docs}. */
  private static List<Path> pages() throws IOException {
    return files(path ->
        path.toString().endsWith(".md") && (path.getNameCount() == 1 || path.startsWith("docs")));
  }

  private static List<String> testSources(String language) throws IOException {
    List<String> sources = new ArrayList<>();
    String folder = "/src/test/" + language + "/";
    for (Path source :
        files(path ->
            path.toString().endsWith(language.equals("java") ? ".java" : ".kt")
                && (path.toString().contains(folder)
                    || path.startsWith("examples")
                    || path.startsWith("tests/frameworks")))) {
      sources.add(text(source));
    }
    return sources;
  }

  private static String text(Path file) throws IOException {
    return Files.readString(file, UTF_8);
  }

  @Test
  void javaBlocks_ofAllPages_areCompiledWithTheTests() throws IOException {
    assertThat(compiledBlocks("java")).as("java blocks found").isGreaterThanOrEqualTo(10);
  }

  @Test
  void kotlinBlocks_ofAllPages_areCompiledWithTheTests() throws IOException {
    assertThat(compiledBlocks("kotlin")).as("kotlin blocks found").isGreaterThanOrEqualTo(3);
  }

  private static int compiledBlocks(String language) throws IOException {
    List<String> sources = testSources(language);
    List<String> missing = new ArrayList<>();
    int blocks = 0;
    for (Path page : pages()) {
      for (String block : Pages.blocks(text(page), language)) {
        blocks++;
        if (!Pages.occursIn(block, sources)) {
          missing.add(ROOT.relativize(page) + ":\n" + block);
        }
      }
    }
    assertThat(missing).as(language + " blocks that occur in no test source").isEmpty();
    return blocks;
  }

  @Test
  void links_ofAllPages_leadToFilesAndHeadings() throws IOException {
    List<String> broken = new ArrayList<>();
    int links = 0;
    for (Path page : files(path -> path.toString().endsWith(".md"))) {
      for (String link : Pages.relativeLinks(text(page))) {
        links++;
        String why = Pages.whyBroken(page, link);
        if (why != null) {
          broken.add(ROOT.relativize(page) + ": " + link + ": " + why);
        }
      }
    }
    assertThat(broken).as("broken links").isEmpty();
    assertThat(links).as("links found").isGreaterThanOrEqualTo(50);
  }

  @Test
  void links_inMessagesAlertsAndComments_leadToFilesAndHeadings() throws IOException {
    List<String> broken = new ArrayList<>();
    int links = 0;
    for (Path source : files(DocExamplesTest::mayNamePages)) {
      for (String link : Pages.namedPages(text(source))) {
        links++;
        String why = Pages.whyBroken(ROOT.resolve("README.md"), link);
        if (why != null) {
          broken.add(ROOT.relativize(source) + ": " + link + ": " + why);
        }
      }
    }
    assertThat(broken).as("broken links").isEmpty();
    assertThat(links).as("links found").isGreaterThanOrEqualTo(30);
  }

  private static boolean mayNamePages(Path path) {
    return path.toString()
        .matches("paddock|\\.ci/.*|.*\\.(java|kt|lua|ya?ml|json|xml|sh|txt|m?js|html|properties)");
  }

  @Test
  void contents_ofTheManual_listEveryPage() throws IOException {
    Path docs = ROOT.resolve("docs");
    List<Path> manual =
        files(path -> path.toString().matches("docs/(?!decisions|internals|README).*\\.md"));
    assertThat(Pages.relativeLinks(text(docs.resolve("README.md"))))
        .map(link -> docs.resolve(link))
        .containsAll(manual);
  }

  @Test
  void messages_thatThePagesQuote_occurInTheCode() throws IOException {
    StringBuilder code = new StringBuilder();
    for (Path source : files(DocExamplesTest::isShippedSource)) {
      code.append(Pages.literals(text(source)));
    }
    List<String> missing = new ArrayList<>();
    int messages = 0;
    for (Path page : pages()) {
      for (String message : Pages.messages(text(page))) {
        messages++;
        if (code.indexOf(message) < 0 && !FOREIGN_MESSAGES.contains(message)) {
          missing.add(ROOT.relativize(page) + ": " + message);
        }
      }
    }
    assertThat(missing).as("messages that no code produces").isEmpty();
    assertThat(messages).as("messages found").isGreaterThanOrEqualTo(30);
  }

  private static boolean isShippedSource(Path path) {
    String name = path.toString();
    return name.startsWith("paddock-") && name.endsWith(".java") && !name.contains("/src/test/");
  }

  @Test
  void readme_inItsFirstParagraph_saysThatProtectionIsAcrossProcesses() throws IOException {
    String paragraph = Pages.firstParagraph(text(ROOT.resolve("README.md")));
    assertThat(paragraph)
        .containsIgnoringCase("across all processes")
        .contains("one Redis")
        .contains("not only inside one JVM");
  }

  @Test
  void redisCommandsUsedInLuaScripts_areInTheDocumentedAcl() throws IOException {
    Set<String> used = new TreeSet<>();
    List<Path> scripts = files(path -> path.toString().endsWith(".lua"));
    for (Path script : scripts) {
      used.addAll(Pages.redisCommands(text(script)));
    }
    String acl = text(ROOT.resolve("docs/operations/redis.md"));
    assertThat(scripts).as("scripts").hasSizeGreaterThanOrEqualTo(7);
    assertThat(used).contains("GET", "SET", "PUBLISH");
    for (String command : used) {
      assertThat(acl).containsPattern("(?i)\\+" + command + "\\b");
    }
  }

  @Test
  void testNames_thatThePagesMention_exist() throws IOException {
    List<String> missing = new ArrayList<>();
    Set<String> named = new TreeSet<>();
    for (Path page : pages()) {
      named.addAll(Pages.testNames(text(page)));
    }
    List<Path> sources =
        files(path -> path.toString().endsWith(".java") && path.toString().contains("/src/"));
    for (String name : named) {
      String simple = name.substring(0, name.contains("#") ? name.indexOf('#') : name.length());
      String method = name.contains("#") ? name.substring(name.indexOf('#') + 1) : "";
      boolean found = false;
      for (Path source : sources) {
        if (source.endsWith(simple + ".java")) {
          found |= method.isEmpty() || text(source).contains(" " + method + "(");
        }
      }
      if (!found) {
        missing.add(name);
      }
    }
    assertThat(missing).as("tests that do not exist").isEmpty();
    assertThat(named).as("tests named").hasSizeGreaterThanOrEqualTo(20);
  }
}
