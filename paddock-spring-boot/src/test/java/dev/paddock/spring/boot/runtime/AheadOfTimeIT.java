/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.testkit.RedisServerProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the shop application on the JVM after Spring's ahead-of-time processing, as for a native
 * image. Its bean definitions are generated and compiled first, with no class path scanning at run
 * time.
 */
@Tag("ci")
final class AheadOfTimeIT {
  private static final String CLASS_PATH = System.getProperty("java.class.path");

  @Test
  @Timeout(900)
  void aotProcessedApplication_disabledAtRunTime_warnsAndStillProtectsAndLocks(@TempDir Path folder)
      throws Exception {
    Path sources = folder.resolve("sources");
    Path resources = folder.resolve("resources");
    Path classes = folder.resolve("classes");
    Shop processor =
        Shop.java(
            CLASS_PATH,
            List.of(
                "org.springframework.boot.SpringApplicationAotProcessor",
                "dev.paddock.spring.boot.shop.ShopApplication",
                sources.toString(),
                resources.toString(),
                classes.toString(),
                "dev.paddock",
                "shop",
                "--spring.config.location=classpath:/shop/",
                "--spring.main.web-application-type=none"));
    String output = processor.rest();
    assertThat(processor.process().exitValue()).as(output).isZero();
    compile(sources, classes);
    assertThat(hints(resources))
        .contains("dev/paddock/redis/")
        // Post needs its own reflection hint, because being a method parameter does not register
        // its constructor.
        .containsPattern("\"(type|name)\": *\"dev\\.paddock\\.spring\\.boot\\.shop\\.Post\"")
        .contains("dev.paddock.redis.lettuce.LettuceStoreProvider");

    try (RedisServerProcess redis = RedisServerProcess.start()) {
      Shop shop =
          Shop.start(
              redis.port(),
              String.join(File.pathSeparator, classes.toString(), resources.toString(), CLASS_PATH),
              "-Dspring.aot.enabled=true",
              "-Dpaddock.enabled=false");
      try {
        assertThat(shop.await("  paddock.enabled")).contains("was true at build time");
        assertThat(shop.await("ready")).isEqualTo("ready");
        shop.go();
        assertThat(shop.await("answers")).isEqualTo("answers 40");
        assertThat(shop.await("report")).isEqualTo("report leased");
      } finally {
        shop.end();
      }
      assertThat(redis.console().text("GET", "queries")).isEqualTo("1");
      assertThat(redis.console().text("GET", "posts:42")).contains("\"post 42\"");
    }
  }

  private static void compile(Path sources, Path classes) throws IOException {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "-proc:none",
                "-nowarn",
                "-cp",
                classes + File.pathSeparator + CLASS_PATH,
                "-d",
                classes.toString()));
    try (Stream<Path> files = Files.walk(sources)) {
      files.map(Path::toString).filter(name -> name.endsWith(".java")).forEach(arguments::add);
    }
    assertThat(arguments)
        .as("generated sources")
        .anyMatch(name -> name.contains("PaddockAutoConfiguration"));
    int result =
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, null, arguments.toArray(String[]::new));
    assertThat(result).as("errors of the compiler").isZero();
  }

  /** Returns the text of all native-image hint files, whose layout depends on Spring's version. */
  private static String hints(Path resources) throws IOException {
    StringBuilder text = new StringBuilder();
    try (Stream<Path> files = Files.walk(resources.resolve("META-INF/native-image"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        text.append(Files.readString(file));
      }
    }
    return text.toString().replace("\\/", "/");
  }
}
