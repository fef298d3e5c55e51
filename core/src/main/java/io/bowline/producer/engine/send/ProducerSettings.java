// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.send;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.id.MessageIds;
import io.bowline.producer.Order;
import io.bowline.producer.engine.flow.SendWindowLimits;
import io.bowline.report.SentLog;
import io.bowline.retry.Retry;
import io.bowline.sequence.KeySequences;
import java.time.Duration;
import java.util.Objects;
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

  /** Whether the application sends with this producer, and not a part of Bowline. */
  public boolean belongsToApplication() {
    return logsFailures;
  }

  /** Whether the producer belongs to a relay, and writes no watermarks. */
  public boolean sendsOnlyOutboxRows() {
    return belongsToRelay && watermarkInterval.isZero();
  }

  /** Takes the settings by name. Retry, deadline, confirm timeout and window have no default. */
  public static final class Builder {
    private final String source;
    private final MessageIds ids;
    private @Nullable Retry retry;
    private @Nullable Duration deadline;
    private boolean deadlineSetByUser;
    private @Nullable Duration confirmTimeout;
    private Duration maxBlock = Duration.ZERO;
    private @Nullable SendWindowLimits window;
    private boolean windowBytesSetByUser;
    private Order order = Order.STRICT;
    private boolean orderPerLane;
    private Duration watermarkInterval = Duration.ZERO;
    private @Nullable SentLogSettings sentLogSettings;
    private @Nullable KeySequences sequences;
    private boolean messagesComeNumbered;
    private boolean belongsToRelay;
    private boolean logsFailures;

    public Builder(String source, MessageIds ids) {
      this.source = source;
      this.ids = ids;
    }

    public Builder retry(Retry retry) {
      this.retry = retry;
      return this;
    }

    public Builder deadline(Duration deadline) {
      this.deadline = deadline;
      return this;
    }

    public Builder deadlineSetByUser(boolean deadlineSetByUser) {
      this.deadlineSetByUser = deadlineSetByUser;
      return this;
    }

    public Builder confirmTimeout(Duration confirmTimeout) {
      this.confirmTimeout = confirmTimeout;
      return this;
    }

    public Builder maxBlock(Duration maxBlock) {
      this.maxBlock = maxBlock;
      return this;
    }

    public Builder window(SendWindowLimits window) {
      this.window = window;
      return this;
    }

    public Builder windowBytesSetByUser(boolean windowBytesSetByUser) {
      this.windowBytesSetByUser = windowBytesSetByUser;
      return this;
    }

    public Builder order(Order order) {
      this.order = order;
      return this;
    }

    public Builder orderPerLane(boolean orderPerLane) {
      this.orderPerLane = orderPerLane;
      return this;
    }

    public Builder watermarkInterval(Duration watermarkInterval) {
      this.watermarkInterval = watermarkInterval;
      return this;
    }

    public Builder sentLogSettings(@Nullable SentLogSettings sentLogSettings) {
      this.sentLogSettings = sentLogSettings;
      return this;
    }

    public Builder sequences(@Nullable KeySequences sequences) {
      this.sequences = sequences;
      return this;
    }

    public Builder messagesComeNumbered(boolean messagesComeNumbered) {
      this.messagesComeNumbered = messagesComeNumbered;
      return this;
    }

    public Builder belongsToRelay(boolean belongsToRelay) {
      this.belongsToRelay = belongsToRelay;
      return this;
    }

    public Builder logsFailures(boolean logsFailures) {
      this.logsFailures = logsFailures;
      return this;
    }

    public ProducerSettings build() {
      return new ProducerSettings(
          source,
          ids,
          Objects.requireNonNull(retry),
          Objects.requireNonNull(deadline),
          deadlineSetByUser,
          Objects.requireNonNull(confirmTimeout),
          maxBlock,
          Objects.requireNonNull(window),
          windowBytesSetByUser,
          order,
          orderPerLane,
          watermarkInterval,
          sentLogSettings,
          sequences,
          messagesComeNumbered,
          belongsToRelay,
          logsFailures);
    }
  }
}
