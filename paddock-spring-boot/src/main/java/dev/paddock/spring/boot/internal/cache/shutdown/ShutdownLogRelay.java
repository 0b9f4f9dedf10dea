/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.spring.boot.internal.cache.shutdown;

import dev.paddock.spring.boot.internal.Logs;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Passes the engine's warnings, such as those about lost evictions, to the application's log during
 * shutdown. The engine logs through {@code java.util.logging}. Both Spring Boot and the JVM's
 * shutdown remove that library's handlers before any bean is destroyed, so the warnings would be
 * lost.
 *
 * <p>This bean is a post-processor only so that it is created before the engines and destroyed
 * after them.
 */
public final class ShutdownLogRelay
    implements SmartLifecycle, BeanFactoryPostProcessor, DisposableBean {
  private final Logger engineLogger = Logger.getLogger("dev.paddock");
  private final Handler relay = new Relay();
  private volatile boolean running;

  private static final class Relay extends Handler {
    @Override
    public void publish(LogRecord line) {
      // Skip this module's own lines. If the application logs through java.util.logging, each
      // relayed line comes back to this handler and would be relayed forever.
      if (line.getLevel().intValue() >= Level.WARNING.intValue()
          && !line.getLoggerName().startsWith(Logs.LOGGER_NAME_PREFIX)
          && Logger.getLogger("").getHandlers().length == 0) {
        Logs.named("Shutdown").warn(new SimpleFormatter().formatMessage(line), line.getThrown());
      }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {}

  /** Makes Spring stop this bean just before {@link GracefulShutdown}. That starts the relay. */
  @Override
  public int getPhase() {
    return 2;
  }

  @Override
  public void start() {
    running = true;
    engineLogger.removeHandler(relay);
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  @Override
  public void stop() {
    running = false;
    if (engineLogger.getHandlers().length == 0) {
      engineLogger.addHandler(relay);
    }
  }

  @Override
  public void destroy() {
    engineLogger.removeHandler(relay);
  }
}
