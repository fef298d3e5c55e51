// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import io.bowline.id.MessageIds;
import io.bowline.producer.Order;
import io.bowline.producer.engine.flow.SendWindowLimits;
import io.bowline.report.SentLog;
import io.bowline.retry.Retry;
import io.bowline.retry.SteadyClock;
import io.bowline.sequence.KeySequences;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a producer.
 *
 * @param windowBytesSetByUser false if the window may have fewer bytes, to fit the heap
 * @param deadlineSetByUser whether the user set the deadline
 * @param order how the messages of one key keep their order
 * @param watermarkInterval how often lanes get watermarks; zero for never
 * @param sentLogSettings where it is recorded how much was sent; null for nowhere
 * @param sequences assigns the numbers of keys; null if no store is asked for them
 * @param messagesComeNumbered whether each message comes with the number of its key, as from an
 *     outbox
 * @param belongsToRelay whether an outbox keeps its messages until they are confirmed
 * @param logsFailures false if the part of Bowline that sends reports failed sends itself
 */
public record ProducerSettings(
    String source,
    MessageIds ids,
    Retry retry,
    Duration deadline,
    boolean deadlineSetByUser,
    Duration confirmTimeout,
    Duration maxBlock,
    SendWindowLimits window,
    boolean windowBytesSetByUser,
    Order order,
    boolean orderPerLane,
    Duration watermarkInterval,
    @Nullable SentLogSettings sentLogSettings,
    @Nullable KeySequences sequences,
    boolean messagesComeNumbered,
    boolean belongsToRelay,
    boolean logsFailures) {

  /** A log of what was sent, and how often it is written. */
  public record SentLogSettings(SentLog log, Duration writeInterval) {}

  /**
   * An attempt that starts within this many nanoseconds after the message was accepted has the
   * whole confirm timeout before the deadline.
   */
  public long lastAttemptWithinNanos() {
    return SteadyClock.nanos(deadline.minus(confirmTimeout));
  }

  /** Whether the producer belongs to a relay, and writes no watermarks. */
  public boolean sendsOnlyOutboxRows() {
    return belongsToRelay && watermarkInterval.isZero();
  }
}
