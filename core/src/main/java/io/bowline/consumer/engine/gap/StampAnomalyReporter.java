// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.engine.ThrottledLog;
import io.bowline.gap.engine.BodyCheck;
import io.bowline.gap.engine.SequenceCheckResult;
import io.bowline.message.Received;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns of messages whose header, digest or lane is not as expected. Confined to the polling
 * thread.
 */
final class StampAnomalyReporter {
  private static final Logger log = LoggerFactory.getLogger(StampAnomalyReporter.class);

  private final BodyCheck bodyCheck;
  private final GapMeters meters;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /** Creates the checks for the messages that arrive from this topic. */
  StampAnomalyReporter(String topic, GapMeters meters) {
    this.bodyCheck = new BodyCheck(topic);
    this.meters = meters;
  }

  void checkStamp(Received message) {
    if (message.stampGarbled()) {
      reportGarbledStamp(message);
    } else if (message.stampMismatched()) {
      reportMismatchedStamp(message);
    }
  }

  private void reportMismatchedStamp(Received message) {
    meters.countMismatchedStamp();
    boolean copied = bodyCheck.look(message) == BodyCheck.Finding.OTHER_TOPIC;
    throttledLog.warnFor(
        copied ? "topic" : "changed",
        "{} {}. It is delivered under an id of its own, so duplicates that such a program writes"
            + " may be processed twice. Let it give its messages ids of their own, without the"
            + " header bowline-stamp",
        message,
        copied
            ? "was sent to another topic, like an earlier one: a program copies messages here"
            : "does not match its digest: a program changed its body or topic, or gave it the"
                + " headers of another message");
  }

  private void reportGarbledStamp(Received message) {
    meters.countGarbledStamp();
    throttledLog.warn(
        "{} has a bowline header that cannot be read, of another program or a newer version: it"
            + " is delivered without id and number",
        message);
  }

  /**
   * Counts how a message's sequence number was classified, and warns if the message comes from a
   * replaced producer or is in the wrong lane.
   */
  void reportSequenceCheck(SequenceCheckResult kind, Received message) {
    meters.countSequenceAnomaly(kind);
    if (kind == SequenceCheckResult.ZOMBIE && throttledLog.allows("zombie")) {
      log.warn(
          "{} is new, but comes from a producer that another one has replaced: the old producer"
              + " should have been closed"
              + ThrottledLog.NOTICE,
          message);
    } else if (kind == SequenceCheckResult.OTHER_LANE) {
      throttledLog.warn(
          "{} is in another lane than its producer chose, so that its number cannot be checked: a"
              + " program moved it",
          message);
    }
  }
}
