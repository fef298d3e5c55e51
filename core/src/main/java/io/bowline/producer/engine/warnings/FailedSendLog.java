// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.warnings;

import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs direct sends that were not confirmed, since many callers ignore the future. Thread-safe. */
public final class FailedSendLog {
  private static final Logger log = LoggerFactory.getLogger("io.bowline.warnings.failed-send");

  private final ThrottledLog throttledLog = new ThrottledLog(log);

  public void logFailure(String topic, Throwable failure) {
    long count = throttledLog.countTotalToLog(topic);
    if (count > 0) {
      log.warn(
          "A message to topic {} was not confirmed ({} so far), and is not sent again. Unless the"
              + " caller checks the result of the send, it may be lost: do that, or use an outbox",
          LogSafeText.formatName(topic),
          count,
          LogSafeText.escapeFailure(failure));
    }
  }
}
