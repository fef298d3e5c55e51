// SPDX-License-Identifier: Apache-2.0
package io.bowline.message.engine;

import io.bowline.engine.ThrottledLog;
import io.bowline.message.Received;
import org.slf4j.LoggerFactory;

/** Warns of messages that no inbox or dedupe store can recognise again. Thread-safe. */
public final class MissingIdWarning {
  private static final ThrottledLog THROTTLED_LOG =
      new ThrottledLog(LoggerFactory.getLogger("io.bowline.warnings.message-without-id"));

  private MissingIdWarning() {}

  /** Checks the id under which a message is about to be recorded. */
  public static void checkId(Received message, String recordedId) {
    if (message.hasNewIdAtEachDelivery() && recordedId.equals(message.id())) {
      THROTTLED_LOG.warnFor(
          message.topic(),
          "A message of topic {} has no id, so an inbox or dedupe store takes each of its"
              + " deliveries for a new message, and its effect can happen twice. Let the sender set"
              + " the property message-id, or name a unique header with idHeader (id-header in"
              + " Spring). Logged at most once a minute",
          message.topic());
    }
  }
}
