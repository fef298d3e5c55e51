// SPDX-License-Identifier: Apache-2.0
package io.bowline.engine;

import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the actions of operators that change or destroy data, as INFO of one logger. */
public final class ChangeLog {
  private static final Logger log = LoggerFactory.getLogger("io.bowline.changes");
  private static final int MAX_USER_LENGTH = 200;
  private static final int MAX_ACTION_LENGTH = 10_000;

  private ChangeLog() {}

  /** The user of the operating system that runs this process. */
  public static String processUser() {
    return System.getProperty("user.name", "unknown");
  }

  /**
   * Logs an operator's action as one line, escaping any control characters.
   *
   * @param action the action, without a body or a secret
   */
  public static void logOperatorAction(String user, Instant when, String action) {
    log.info(
        "{} at {}: {}",
        LogSafeText.truncateAndEscape(user, MAX_USER_LENGTH),
        when,
        LogSafeText.truncateAndEscape(action, MAX_ACTION_LENGTH));
  }
}
