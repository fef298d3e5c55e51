// SPDX-License-Identifier: Apache-2.0
package io.bowline;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/** What a logger logs until this is closed, also for tests that run at the same time. */
public final class LoggedLines implements AutoCloseable {
  private final Logger log;
  private final ListAppender<ILoggingEvent> logged = new ListAppender<>();

  public LoggedLines(String loggerName) {
    log = (Logger) LoggerFactory.getLogger(loggerName);
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    log.addAppender(logged);
  }

  /** The lines that have this text, each with its exception. */
  public List<String> with(String text) {
    return logged.list.stream()
        .map(
            one -> one.getFormattedMessage() + ThrowableProxyUtil.asString(one.getThrowableProxy()))
        .filter(line -> line.contains(text))
        .toList();
  }

  @Override
  public void close() {
    log.detachAppender(logged);
  }
}
