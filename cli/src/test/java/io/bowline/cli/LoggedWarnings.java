// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/** The warnings and errors of Bowline and of the brokers' clients while it is open. */
final class LoggedWarnings implements AutoCloseable {
  private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final Level levelBefore = root.getLevel();
  private final ListAppender<ILoggingEvent> events = new ListAppender<>();

  LoggedWarnings() {
    events.list = new CopyOnWriteArrayList<>();
    events.start();
    root.addAppender(events);
    root.setLevel(Level.WARN);
  }

  List<String> containing(String text) {
    return events.list.stream()
        .filter(event -> event.getLevel().isGreaterOrEqual(Level.WARN))
        .map(ILoggingEvent::getFormattedMessage)
        .filter(message -> message.contains(text))
        .toList();
  }

  @Override
  public void close() {
    root.setLevel(levelBefore);
    root.detachAppender(events);
  }
}
