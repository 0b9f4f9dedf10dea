/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.manager;

import dev.paddock.spring.boot.ValueCodecs;
import dev.paddock.spring.boot.internal.settings.InvalidPropertyException;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringBootVersion;
import org.springframework.util.ClassUtils;

public final class JsonCodecs {
  /** The classes by which Jackson 3 is detected. A native image needs hints for them. */
  public static final List<String> JACKSON_3_CLASSES =
      List.of("dev.paddock.jackson.JacksonCodec", "tools.jackson.databind.json.JsonMapper");

  public static final List<String> JACKSON_2_CLASSES =
      List.of("dev.paddock.jackson2.Jackson2Codec", "com.fasterxml.jackson.databind.ObjectMapper");

  private static final boolean HAS_JACKSON_3 = areOnClassPath(JACKSON_3_CLASSES);
  private static final boolean HAS_JACKSON_2 = areOnClassPath(JACKSON_2_CLASSES);

  private JsonCodecs() {}

  private static boolean areOnClassPath(List<String> names) {
    for (String name : names) {
      if (!ClassUtils.isPresent(name, JsonCodecs.class.getClassLoader())) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether the codecs are Paddock's, and not the application's own. */
  static boolean areBuiltIn(@Nullable ValueCodecs codecs) {
    return codecs instanceof Jackson3Codecs || codecs instanceof Jackson2Codecs;
  }

  public static ValueCodecs choose(PaddockProperties.Json library) {
    boolean boot3 = String.valueOf(SpringBootVersion.getVersion()).startsWith("3.");
    boolean use2 =
        library == PaddockProperties.Json.JACKSON2
            || (library == PaddockProperties.Json.AUTO
                && HAS_JACKSON_2
                && (boot3 || !HAS_JACKSON_3));
    if (use2 ? !HAS_JACKSON_2 : !HAS_JACKSON_3) {
      throw new InvalidPropertyException(
          "paddock.json",
          library,
          new IllegalStateException(
              "add paddock-jackson (Jackson 3) or paddock-jackson2 (Jackson 2), or define a bean"
                  + " of type ValueCodecs"));
    }
    try {
      ValueCodecs codecs = use2 ? new Jackson2Codecs() : new Jackson3Codecs();
      var _ = codecs.codecOf(String.class);
      return codecs;
    } catch (LinkageError e) {
      throw new InvalidPropertyException(
          "paddock.json",
          library,
          new IllegalStateException(
              "the Jackson modules on the class path are incompatible; Jackson 3 needs a newer"
                  + " jackson-annotations than Spring Boot 3.5 provides",
              e));
    }
  }
}
