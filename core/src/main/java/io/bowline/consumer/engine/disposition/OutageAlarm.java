// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import io.bowline.consumer.engine.disposition.OutageDetector.WaitingMessage;
import java.util.List;
import java.util.Locale;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;

/**
 * Decides how the messages that wait under the default retries are reported. Several of them page.
 * A single one is more often bad than a sign of an outage, so it needs a further reason.
 */
public final class OutageAlarm {
  /** What ends the wait sooner, for the log and for health. */
  static final String ADVICE =
      "If a dependency is down, repair it, and the messages continue in their order. To give up"
          + " sooner, throw Unprocessable, or set retry.attempts (retry in plain Java)";

  /** A service with one key has only one waiting message in an outage, and the rest behind it. */
  private static final int MAX_MESSAGES_BEHIND = 10;

  private OutageAlarm() {}

  /**
   * How many of the messages count for the paging alert.
   *
   * @param storedBehind how many messages wait behind others in the group's retry store
   * @param isBlockingItsLane whether the message with an id does that
   * @param backlog the messages that the group has not processed; NaN if unknown
   */
  public static int countPagingMessages(
      List<WaitingMessage> waiting,
      long storedBehind,
      Predicate<String> isBlockingItsLane,
      DoubleSupplier backlog) {
    if (waiting.size() != 1) {
      return waiting.size();
    }
    WaitingMessage single = waiting.getFirst();
    boolean pages =
        (!single.isPassedByOthers() && (single.isUnavailable() || single.followsOtherFailure()))
            || single.messagesBehind() + storedBehind > MAX_MESSAGES_BEHIND
            // A group's last message holds up nothing.
            || (isBlockingItsLane.test(single.id()) && backlog.getAsDouble() != 1);
    return pages ? 1 : 0;
  }

  /** A sentence for health, unless only one message waits beside which others keep succeeding. */
  public static List<String> describeForHealth(List<WaitingMessage> waiting) {
    if (waiting.isEmpty() || (waiting.size() == 1 && waiting.getFirst().isPassedByOthers())) {
      return List.of();
    }
    return List.of(
        String.format(
            Locale.ROOT,
            "%,d failed %s for the end of an outage. %s",
            waiting.size(),
            waiting.size() == 1 ? "message waits" : "messages wait",
            ADVICE));
  }
}
