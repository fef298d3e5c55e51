// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.engine.OncePerMinute;
import org.slf4j.Logger;

/** Logs warnings, each cause at most once a minute. Thread-safe. */
final class ThrottledWarnings {
  private final Logger log;
  private final OncePerMinute limit = new OncePerMinute();

  ThrottledWarnings(Logger log) {
    this.log = log;
  }

  /** Logs a warning, unless this cause was logged within the last minute. */
  void about(String cause, String format, Object... arguments) {
    if (limit.allows(cause)) {
      log.warn(format, arguments);
    }
  }
}
