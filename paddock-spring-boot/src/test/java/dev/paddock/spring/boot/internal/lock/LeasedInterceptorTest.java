/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.MAP;

import dev.paddock.spring.boot.Leased;
import dev.paddock.spring.boot.internal.settings.PaddockProperties;
import java.lang.reflect.Method;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.core.MethodClassKey;
import org.springframework.core.task.TaskDecorator;

final class LeasedInterceptorTest {
  static class Invoices {
    @Leased("invoices")
    public void send() {}

    public void list() {}
  }

  @Test
  void finishStartup_keepsOnlyTheLeasedMethods() throws NoSuchMethodException {
    LeasedInterceptor interceptor =
        new LeasedInterceptor(
            () -> null,
            () -> null,
            PaddockProperties::new,
            new StaticListableBeanFactory().getBeanProvider(TaskDecorator.class),
            new DefaultListableBeanFactory(),
            method -> {});
    Method send = Invoices.class.getMethod("send");
    assertThat(interceptor.matches(send, Invoices.class)).isTrue();
    assertThat(interceptor.matches(Invoices.class.getMethod("list"), Invoices.class)).isFalse();

    interceptor.finishStartup();

    assertThat(interceptor)
        .extracting("parsedMethods", MAP)
        .containsOnlyKeys(new MethodClassKey(send, Invoices.class));
  }
}
