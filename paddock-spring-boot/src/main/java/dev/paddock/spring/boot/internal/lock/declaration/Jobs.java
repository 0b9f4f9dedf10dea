/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.lock.declaration;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.context.event.SpringApplicationEvent;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Reads from a method's declaration whether it is a job, which every instance starts. */
public final class Jobs {
  private static final String MESSAGE_MAPPING =
      "org.springframework.messaging.handler.annotation.MessageMapping";
  private static final List<String> PARAMETERS_WITHOUT_WORK =
      List.of("org.quartz.JobExecutionContext", "kotlin.coroutines.Continuation");

  private Jobs() {}

  public static boolean isScheduled(Method method) {
    return annotationsOf(method).isPresent(Scheduled.class);
  }

  /** Returns whether a method is a runner, or listens only for the application's own lifecycle. */
  public static boolean runsAtStartup(Method method, Class<?> target) {
    List<Class<?>> inputs = inputs(method);
    boolean isCommandLineRunner =
        CommandLineRunner.class.isAssignableFrom(target)
            && method.getName().equals("run")
            && inputs.equals(List.of(String[].class));
    return isCommandLineRunner
        || (!inputs.isEmpty() && inputs.stream().allMatch(Jobs::isLifecycle));
  }

  /** Returns whether a method receives an argument, an event or a message to work on. */
  public static boolean hasInput(Method method) {
    return !inputs(method).isEmpty() || annotationsOf(method).isPresent(MESSAGE_MAPPING);
  }

  private static List<Class<?>> inputs(Method method) {
    List<Class<?>> inputs = new ArrayList<>(List.of(method.getParameterTypes()));
    annotationsOf(method).stream(EventListener.class)
        .forEach(listener -> inputs.addAll(List.of(listener.getClassArray("classes"))));
    inputs.removeIf(input -> PARAMETERS_WITHOUT_WORK.contains(input.getName()));
    return inputs;
  }

  private static boolean isLifecycle(Class<?> input) {
    return input == ApplicationArguments.class
        || SpringApplicationEvent.class.isAssignableFrom(input)
        || ApplicationContextEvent.class.isAssignableFrom(input);
  }

  private static MergedAnnotations annotationsOf(Method method) {
    return MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY);
  }

  /** Returns the classes that Quartz's {@code JobDetail} beans name, which need not be beans. */
  public static List<Class<?>> quartzJobClasses(ConfigurableListableBeanFactory beans) {
    ClassLoader loader = beans.getBeanClassLoader();
    if (!ClassUtils.isPresent("org.quartz.JobDetail", loader)) {
      return List.of();
    }
    Class<?> detail = ClassUtils.resolveClassName("org.quartz.JobDetail", loader);
    Method getter = ReflectionUtils.findMethod(detail, "getJobClass");
    List<Class<?>> classes = new ArrayList<>();
    for (Object job : beans.getBeansOfType(detail, false, false).values()) {
      if (getter != null && ReflectionUtils.invokeMethod(getter, job) instanceof Class<?> type) {
        classes.add(type);
      }
    }
    return List.copyOf(classes);
  }
}
