/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.settings;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.PropertiesPropertySourceLoader;
import org.springframework.core.io.ByteArrayResource;

final class PropertyNamesTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "posts",
        "userRoles",
        "user_roles",
        "user.roles",
        "user:roles",
        "a::b",
        "a b=c",
        "a\\b",
        "posts#60s",
        "-a",
        "größe",
        "用户"
      })
  void suggestedPropertyName_inAPropertiesFile_bindsToItsCache(String cache) throws IOException {
    byte[] file = (CacheOptions.propertyName(cache, "max-wait") + "=2s").getBytes(UTF_8);
    var source = new PropertiesPropertySourceLoader().load("file", new ByteArrayResource(file));

    PaddockProperties properties =
        new Binder(ConfigurationPropertySources.from(source))
            .bindOrCreate("paddock", PaddockProperties.class);

    assertThat(properties.getCaches()).containsOnlyKeys(cache);
  }
}
