// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/** Logs at a level that is chosen at run time, for which SLF4J 1.7 has no method. */
public final class LevelLog {
  private LevelLog() {}

  /** Logs a message; a last argument that is a {@link Throwable} is its cause. */
  public static void log(Logger log, Level level, String format, @Nullable Object... arguments) {
    switch (level) {
      case ERROR -> log.error(format, arguments);
      case WARN -> log.warn(format, arguments);
      case INFO -> log.info(format, arguments);
      case DEBUG -> log.debug(format, arguments);
      case TRACE -> log.trace(format, arguments);
    }
  }
}
