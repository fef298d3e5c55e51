// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/** The log of changes of one operator, since tests run in parallel. */
public final class LoggedChanges implements AutoCloseable {
  public final String who = "operator-" + UUID.randomUUID();
  private final Logger changes = (Logger) LoggerFactory.getLogger("io.bowline.changes");
  private final ListAppender<ILoggingEvent> appender = new ListAppender<>();

  public LoggedChanges() {
    appender.list = new CopyOnWriteArrayList<>();
    appender.start();
    changes.addAppender(appender);
  }

  /** The option that names this operator. */
  public String by() {
    return "--by=" + who;
  }

  /** Each change, without name and time. */
  public List<String> all() {
    return appender.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .filter(line -> line.startsWith(who + " at "))
        .map(line -> line.substring(line.indexOf(": ") + 2))
        .toList();
  }

  @Override
  public void close() {
    changes.detachAppender(appender);
  }
}
