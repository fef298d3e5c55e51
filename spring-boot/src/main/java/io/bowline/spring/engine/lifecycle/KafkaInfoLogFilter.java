// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Leaves out what Kafka's clients log at INFO while Bowline's transport calls them, unless the
 * application has set their level. The application's own clients share those loggers, so a level
 * cannot do this. Loaded only with Logback. Thread-safe.
 */
public final class KafkaInfoLogFilter extends TurboFilter {
  private KafkaInfoLogFilter() {}

  /** Installs the filter in Logback, and returns an action that removes it. */
  public static Runnable install() {
    if (!(LoggerFactory.getILoggerFactory() instanceof LoggerContext logback)) {
      return () -> {};
    }
    KafkaInfoLogFilter filter = new KafkaInfoLogFilter();
    filter.start();
    logback.addTurboFilter(filter);
    return () -> logback.getTurboFilterList().remove(filter);
  }

  @Override
  public FilterReply decide(
      Marker marker,
      Logger logger,
      Level level,
      String format,
      Object[] values,
      Throwable failure) {
    return Level.INFO.equals(level)
            && logger.getName().startsWith("org.apache.kafka.")
            && Level.INFO.equals(logger.getEffectiveLevel())
            && inheritsLevelFromRoot(logger)
            && isCalledByTransport()
        ? FilterReply.DENY
        : FilterReply.NEUTRAL;
  }

  private static boolean inheritsLevelFromRoot(Logger logger) {
    String name = logger.getName();
    for (int end = name.length(); end > 0; end = name.lastIndexOf('.', end - 1)) {
      if (logger.getLoggerContext().getLogger(name.substring(0, end)).getLevel() != null) {
        return false;
      }
    }
    return true;
  }

  private static boolean isCalledByTransport() {
    return StackWalker.getInstance()
        .walk(frames ->
            frames.anyMatch(frame -> frame.getClassName().startsWith("io.bowline.kafka.")));
  }
}
