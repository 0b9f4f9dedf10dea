/*
 * Copyright The Paddock Authors
 * SPDX-License-Identifier: Apache-2.0
 */
package dev.paddock.incidents;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.SimpleFormatter;
import org.slf4j.LoggerFactory;

/** Collects the warnings of the Spring module, and those of core, which uses the JDK's logger. */
final class PaddockWarnings extends AppenderBase<ILoggingEvent> implements AutoCloseable {
  private final List<String> messages = new CopyOnWriteArrayList<>();
  private final Logger spring = (Logger) LoggerFactory.getLogger("dev.paddock");
  private final java.util.logging.Logger core = java.util.logging.Logger.getLogger("dev.paddock");

  PaddockWarnings() {
    start();
    spring.setLevel(Level.WARN);
    spring.addAppender(this);
    core.setFilter(record -> {
      if (record.getLevel().intValue() >= java.util.logging.Level.WARNING.intValue()) {
        messages.add(new SimpleFormatter().formatMessage(record));
      }
      return false;
    });
  }

  @Override
  protected void append(ILoggingEvent event) {
    messages.add(event.getFormattedMessage());
  }

  List<String> naming(String text) {
    return messages.stream().filter(message -> message.contains(text)).toList();
  }

  @Override
  public void close() {
    core.setFilter(null);
    spring.detachAppender(this);
    spring.setLevel(null);
  }
}
