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
final class LossesAwaitingNumbers {
  /** How long the next message of the lane is waited for: 10 s. */
  private static final long NEXT_MESSAGE_MILLIS = 10_000;

  /** How long further messages of the lane may take to confirm the missing numbers: 1 s. */
  private static final long CONFIRMATION_MILLIS = 1_000;

  private final BrokerLosses losses;
  private final long grace;
  private final List<Waiting> waiting = new ArrayList<>();

  private static final class Waiting {
    final Gap loss;
    long until;
    boolean followed;

    Waiting(Gap loss) {
      this.loss = loss;
      this.until = loss.since().toEpochMilli() + NEXT_MESSAGE_MILLIS;
    }
  }

  /**
   * Starts with no loss waiting.
   *
   * @param grace the time after which the detector reports missing numbers
   */
  LossesAwaitingNumbers(BrokerLosses losses, long grace) {
    this.losses = losses;
    this.grace = grace;
  }

  void add(Gap loss) {
    publish(lane -> lane == loss.lane());
    waiting.add(new Waiting(loss));
  }

  /** A message or watermark of this lane arrived. */
  void arrived(int lane, long now) {
    for (int i = 0; i < waiting.size(); i++) {
      Waiting one = waiting.get(i);
      if (one.loss.lane() == lane && !one.followed) {
        one.followed = true;
        one.until = now + grace + CONFIRMATION_MILLIS;
      }
    }
  }

  /** Withdraws the losses that the detector has found whole, and publishes overdue ones. */
  void decide(GapDetector detector, long now) {
    if (waiting.isEmpty()) {
      return;
    }
    List<Gap> found = detector.open();
    for (Waiting one : List.copyOf(waiting)) {
      if (numbers(found, one.loss) >= one.loss.to()) {
        waiting.remove(one);
        losses.withdraw(one.loss);
      } else if (now >= one.until) {
        publish(lane -> lane == one.loss.lane());
      }
    }
  }

  private static long numbers(List<Gap> found, Gap loss) {
    long since = loss.since().toEpochMilli();
    return found.stream()
        .filter(gap -> gap.state() == Gap.State.GAP && gap.lane() == loss.lane())
        .filter(gap -> gap.since().toEpochMilli() >= since)
        .mapToLong(GapView::numbers)
        .sum();
  }

  /** Publishes the waiting losses of these lanes at once. */
  void publish(IntPredicate lanes) {
    for (Waiting one : List.copyOf(waiting)) {
      if (lanes.test(one.loss.lane())) {
        waiting.remove(one);
        losses.publish(one.loss);
      }
    }
  }
}
