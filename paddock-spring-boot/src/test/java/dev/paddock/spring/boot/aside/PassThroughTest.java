/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.aside;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.CacheAside;
import dev.paddock.spring.boot.CacheAsideFactory;
import dev.paddock.spring.boot.internal.cache.aside.PlainAsideAutoConfiguration;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.io.ClassPathResource;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.ValueOperations;

/** Cache-aside in an application's tests, without Redis. */
final class PassThroughTest {
  private final List<String> calls = new ArrayList<>();

  /** Returns a mock template that records each command and returns null. */
  private StringRedisTemplate mock() {
    MethodInterceptor record =
        call -> {
          calls.add(call.getMethod().getName() + Arrays.toString(call.getArguments()));
          return null;
        };
    Object values = ProxyFactory.getProxy(ValueOperations.class, record);
    ProxyFactory template = new ProxyFactory(new StringRedisTemplate());
    template.setProxyTargetClass(true);
    template.addAdvice(
        (MethodInterceptor)
            call ->
                call.getMethod().getName().equals("opsForValue") ? values : record.invoke(call));
    return (StringRedisTemplate) template.getProxy();
  }

  @Test
  void mockedTemplate_getsTheSameCallsAsFromHandWrittenCode() {
    CacheAside<String, String> aside = CacheAsideFactory.passThrough().create("names", mock());

    assertThat(aside.get("a", Duration.ofHours(1), () -> "loaded")).isEqualTo("loaded");
    aside.put("b", "put");
    aside.delete("c");
    aside.deleteAll(List.of("d", "e"));

    assertThat(calls)
        .containsExactly(
            "get[a]", "set[a, loaded, PT1H]", "set[b, put]", "delete[c]", "delete[[d, e]]");
  }

  @Test
  void deleteMatching_onAMockedTemplate_callsExecute() {
    CacheAsideFactory.passThrough().create("names", mock()).deleteMatching("name:*");

    assertThat(calls).singleElement().asString().startsWith("execute[");
  }

  @ParameterizedTest
  @ValueSource(strings = {"test.autoconfigure.data.redis", "data.redis.test.autoconfigure"})
  void dataRedisTestSlice_providesACacheAsideFactory_evenWithAnInvalidProperty(String slice)
      throws IOException {
    String file =
        "META-INF/spring/org.springframework.boot." + slice + ".AutoConfigureDataRedis.imports";

    assertThat(new ClassPathResource(file).getContentAsString(StandardCharsets.UTF_8).strip())
        .isEqualTo(PlainAsideAutoConfiguration.class.getName());
    new ApplicationContextRunner()
        .withUserConfiguration(PlainAsideAutoConfiguration.class)
        .withPropertyValues("paddock.caches.names.max-wait=soon")
        .run(context -> assertThat(context).hasSingleBean(CacheAsideFactory.class));
  }
}
