/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.spi.Environment;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Spring parses the interfaces of each component, and before Spring Boot 3.4 only older ones. */
final class ClassFileVersionTest {
  @ParameterizedTest
  @ValueSource(
      classes = {PaddockListener.class, LeaseListener.class, Codec.class, Environment.class})
  void publicType_hasTheVersionOfJava17(Class<?> type) throws IOException {
    try (InputStream in = type.getResourceAsStream(type.getSimpleName() + ".class")) {
      assertThat(ClassFile.of().parse(in.readAllBytes()).majorVersion())
          .isEqualTo(ClassFile.JAVA_17_VERSION);
    }
  }
}
