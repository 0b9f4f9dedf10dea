/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.aot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.paddock.Cache;
import dev.paddock.CacheBuilder;
import dev.paddock.CacheConfiguration;
import dev.paddock.internal.cache.adopt.Protector;
import dev.paddock.spring.boot.internal.SpringInternals;
import dev.paddock.spring.boot.internal.cache.intercept.ProtectingCacheInterceptor;
import dev.paddock.spring.boot.internal.settings.CacheSettings;
import dev.paddock.spring.boot.internal.settings.NamedCacheSettings;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.io.IOException;
import java.lang.reflect.Member;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.commons.pool2.impl.GenericObjectPool;
import org.junit.jupiter.api.Test;
import org.springframework.aot.hint.FieldHint;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.TypeReference;
import org.springframework.aot.hint.predicate.RuntimeHintsPredicates;
import org.springframework.boot.context.properties.bind.BindableRuntimeHintsRegistrar;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnection;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.support.CronTrigger;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Pipeline;

final class RuntimeHintsTest {
  private final RuntimeHints hints = new RuntimeHints();

  RuntimeHintsTest() {
    new PaddockRuntimeHints().registerHints(hints, getClass().getClassLoader());
  }

  @Test
  void luaScripts_haveNativeImageResourceHints() throws IOException {
    Resource[] scripts =
        new PathMatchingResourcePatternResolver()
            .getResources("classpath*:dev/paddock/redis/**/*.lua");
    assertThat(scripts).hasSizeGreaterThan(20);
    for (Resource script : scripts) {
      assertThat(
              RuntimeHintsPredicates.resource()
                  .forResource("dev/paddock/redis/" + script.getFilename()))
          .as(script.getFilename())
          .accepts(hints);
    }
  }

  @Test
  void redisCacheConfigurationGetTtlFunction_hasANativeImageReflectionHint() {
    assertThat(hints).matches(invocationOf(RedisCacheConfiguration.class, "getTtlFunction"));
  }

  @Test
  void nativeImage_canProxyACacheWithAComputedPrefix() {
    assertThat(hints)
        .matches(
            RuntimeHintsPredicates.proxies().forInterfaces(Cache.class, Protector.Provider.class))
        .matches(invocationOf(Cache.class, "name"))
        .matches(invocationOf(Protector.Provider.class, "protector"));
  }

  @Test
  void nativeImage_canPassCachePropertiesToTheEngine() {
    // Spring Boot does this for each properties bean.
    BindableRuntimeHintsRegistrar.forTypes(PaddockProperties.class).registerHints(hints);

    assertThat(hints)
        .matches(invocationOf(CacheSettings.class, "getMaxWait"))
        .matches(invocationOf(NamedCacheSettings.class, "getTypes"))
        .matches(invocationOf(CacheBuilder.class, "maxWait"))
        .matches(invocationOf(CacheConfiguration.class, "maxWait"));
  }

  @Test
  void nativeImage_canGiveTheInterceptorSpringsLogger() {
    assertThat(hints.reflection().getTypeHint(CacheAspectSupport.class).fields())
        .extracting(FieldHint::getName)
        .contains("logger");
    assertThat(SpringInternals.accessibleFields(ProtectingCacheInterceptor.class))
        .filteredOn(field -> field.getName().equals("logger"))
        .singleElement()
        .returns(CacheAspectSupport.class, Member::getDeclaringClass);
  }

  @Test
  void nativeImage_canReadTheTasksOfCronJobs() {
    assertThat(
            Stream.of(
                    ScheduledAnnotationBeanPostProcessor.class,
                    ScheduledTask.class,
                    CronTrigger.class)
                .flatMap(type -> hints.reflection().getTypeHint(type).fields()))
        .extracting(FieldHint::getName)
        .containsExactlyInAnyOrder("registrar", "scheduledTasks", "future", "zoneId");
  }

  @Test
  void nativeImage_canDeleteInAJedisPipeline() {
    assertThat(hints)
        .matches(invocationOf(JedisConnection.class, "getPipeline"))
        .matches(
            RuntimeHintsPredicates.reflection()
                .onType(Pipeline.class)
                .withMemberCategory(MemberCategory.INVOKE_PUBLIC_METHODS));
  }

  @Test
  void nativeImage_canWatchAJedisPool() {
    assertThat(hints.reflection().getTypeHint(GenericObjectPool.class).fields())
        .extracting(FieldHint::getName)
        .contains("factory");
    assertThat(hints.reflection().getTypeHint(Connection.class).fields())
        .extracting(FieldHint::getName)
        .contains("outputStream");
  }

  @SuppressWarnings({"deprecation", "removal"}) // Spring 7 deprecates onMethod; Spring 6 needs it.
  private static Predicate<RuntimeHints> invocationOf(Class<?> type, String method) {
    return RuntimeHintsPredicates.reflection().onMethod(type, method).invoke();
  }

  @Test
  void classesLoadedByName_haveNativeImageReflectionHints() {
    for (String name :
        new String[] {
          "dev.paddock.redis.lettuce.LettuceStoreProvider",
          "dev.paddock.redis.lettuce.LettuceLeaseStoreProvider",
          "dev.paddock.jackson2.Jackson2Codec",
          "com.fasterxml.jackson.databind.ObjectMapper"
        }) {
      assertThat(RuntimeHintsPredicates.reflection().onType(TypeReference.of(name)))
          .as(name)
          .accepts(hints);
    }
  }
}
