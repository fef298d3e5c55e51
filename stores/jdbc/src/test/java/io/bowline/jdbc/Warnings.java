// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/** The warnings and errors that a class logs until this is closed, also for other tests. */
public final class Warnings implements AutoCloseable {
  private final Logger log;
  private final ListAppender<ILoggingEvent> logged = new ListAppender<>();

  public Warnings(Class<?> of) {
    this(of.getName());
  }

  public Warnings(String loggerName) {
    log = (Logger) LoggerFactory.getLogger(loggerName);
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    log.addAppender(logged);
  }

  public boolean contain(String text) {
    return count(text) > 0;
  }

  public long count(String text) {
    return logged.list.stream()
        .filter(event -> event.getLevel().isGreaterOrEqual(Level.WARN))
        .filter(event -> event.getFormattedMessage().contains(text))
        .count();
  }

  @Override
  public void close() {
    log.detachAppender(logged);
  }
}
