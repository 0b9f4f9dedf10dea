/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.aot;

import dev.paddock.spring.boot.internal.settings.BuildTimeSettings;
import dev.paddock.spring.boot.internal.settings.InactiveAutoConfiguration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.aot.BeanFactoryInitializationAotContribution;
import org.springframework.beans.factory.aot.BeanFactoryInitializationAotProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.javapoet.MethodSpec;

/** Generates the code that registers the {@link BuildTimeSettings} of a processed application. */
final class BuildTimeSettingsProcessor implements BeanFactoryInitializationAotProcessor {
  @Override
  public @Nullable BeanFactoryInitializationAotContribution processAheadOfTime(
      ConfigurableListableBeanFactory beans) {
    if (!beans.containsBeanDefinition(InactiveAutoConfiguration.class.getName())) {
      // Nothing would read the settings, for example in a test slice.
      return null;
    }
    Map<String, String> values =
        BuildTimeSettings.read(
            beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, Environment.class));
    return (generation, code) ->
        code.addInitializer(
            code.getMethods()
                .add("registerPaddockSettings", method -> generate(method, values))
                .toMethodReference());
  }

  private static void generate(MethodSpec.Builder method, Map<String, String> values) {
    method.addParameter(DefaultListableBeanFactory.class, "beans");
    method.addStatement("var values = new $T<String, String>()", HashMap.class);
    values.forEach((name, value) -> method.addStatement("values.put($S, $S)", name, value));
    method.addStatement(
        "beans.registerSingleton($S, new $T(values))",
        BuildTimeSettings.BEAN_NAME,
        BuildTimeSettings.class);
  }
}
