// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.gap;

import io.bowline.gap.Gap;
import io.bowline.gap.engine.GapDetector;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * Delays the report of a loss at the broker while the numbers of later messages may show it too:
 * they name producers and keys, and one loss should cause one alarm. At most one loss of a lane
 * waits. Times are milliseconds since 1970. Confined to the polling thread.
 */
final class DelayedLossReporter {
  /** How long the next message of the lane is waited for: 10 s. */
  private static final long NEXT_MESSAGE_TIMEOUT_MILLIS = 10_000;

  /** How long further messages of the lane may take to confirm the missing numbers: 1 s. */
  private static final long GAP_CONFIRMATION_WAIT_MILLIS = 1_000;

  private final BrokerLossTracker losses;
  private final long graceMillis;
  private final List<PendingLoss> waitingLosses = new ArrayList<>();

  private static final class PendingLoss {
    final Gap loss;
    long deadlineMillis;
    boolean laterMessageArrived;

    PendingLoss(Gap loss) {
      this.loss = loss;
      this.deadlineMillis = loss.since().toEpochMilli() + NEXT_MESSAGE_TIMEOUT_MILLIS;
    }
  }

  /**
   * Starts with no loss waiting.
   *
   * @param graceMillis the time after which the detector reports missing numbers
   */
  DelayedLossReporter(BrokerLossTracker losses, long graceMillis) {
    this.losses = losses;
    this.graceMillis = graceMillis;
  }

  void add(Gap loss) {
    publishLossesOf(lane -> lane == loss.lane());
    waitingLosses.add(new PendingLoss(loss));
  }

  /** A message or watermark of this lane arrived. */
  void onArrival(int lane, long nowMillis) {
    for (int i = 0; i < waitingLosses.size(); i++) {
      PendingLoss one = waitingLosses.get(i);
      if (one.loss.lane() == lane && !one.laterMessageArrived) {
        one.laterMessageArrived = true;
        one.deadlineMillis = nowMillis + graceMillis + GAP_CONFIRMATION_WAIT_MILLIS;
      }
    }
  }

  /**
   * Withdraws each broker loss that gaps in the sequence numbers already cover, and reports the
   * losses that have waited long enough.
   */
  void withdrawOrPublish(GapDetector detector, long nowMillis) {
    if (waitingLosses.isEmpty()) {
      return;
    }
    List<Gap> found = detector.openGaps();
    for (PendingLoss one : List.copyOf(waitingLosses)) {
      if (countMissingSinceLoss(found, one.loss) >= one.loss.to()) {
        waitingLosses.remove(one);
        losses.withdrawLoss(one.loss);
      } else if (nowMillis >= one.deadlineMillis) {
        publishLossesOf(lane -> lane == one.loss.lane());
      }
    }
  }

  private static long countMissingSinceLoss(List<Gap> openGaps, Gap loss) {
    long since = loss.since().toEpochMilli();
    return openGaps.stream()
        .filter(gap -> gap.state() == Gap.State.GAP && gap.lane() == loss.lane())
        .filter(gap -> gap.since().toEpochMilli() >= since)
        .mapToLong(OpenGapView::countMissingNumbers)
        .sum();
  }

  /** Publishes the waiting losses of these lanes at once. */
  void publishLossesOf(IntPredicate lanes) {
    for (PendingLoss one : List.copyOf(waitingLosses)) {
      if (lanes.test(one.loss.lane())) {
        waitingLosses.remove(one);
        losses.reportLoss(one.loss);
      }
    }
  }
}
