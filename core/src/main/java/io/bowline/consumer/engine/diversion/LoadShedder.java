// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.diversion;

import io.bowline.backlog.BacklogView;
import io.bowline.backlog.engine.BacklogLevel;
import io.bowline.consumer.MessageShed;
import io.bowline.consumer.engine.disposition.DeadLetterSender;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.engine.ThrottledLog;
import io.bowline.message.Received;
import io.bowline.transport.Receipt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which messages are diverted to a parking topic while the backlog is high. Each message is
 * decided once, before its first attempt. Switched on and off by {@code BacklogMonitor}, asked by
 * handler threads.
 */
public final class LoadShedder {
  private static final Logger log = LoggerFactory.getLogger(LoadShedder.class);

  private final String consumerName;
  private final Predicate<Received> shedPredicate;
  private final DeadLetterSender parkingSender;
  private final BacklogLevel level;
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /** The reason for diverting; null while nothing is diverted. */
  private volatile @Nullable String shedReason;

  /**
   * Creates a shedder that diverts nothing yet.
   *
   * @param consumerName names the consumer in the log
   * @param shedPredicate whether a message can wait; user code
   * @param level confined to the thread of {@code BacklogMonitor}
   */
  public LoadShedder(
      String consumerName,
      Predicate<Received> shedPredicate,
      DeadLetterSender parkingSender,
      BacklogLevel level) {
    this.consumerName = consumerName;
    this.shedPredicate = shedPredicate;
    this.parkingSender = parkingSender;
    this.level = level;
  }

  /** The sender of the copies for the parking topic. */
  public DeadLetterSender parkingSender() {
    return parkingSender;
  }

  /** Switches shedding on or off by a new measurement of the backlog. */
  public void onMeasurement(BacklogView view) {
    level.next(view);
    boolean was = shedReason != null;
    boolean is = level.isSurelyHigh();
    if (is && view.isKnown()) {
      shedReason = view.messages().orElse(0) + " messages (" + view.quality() + ") were left";
    } else if (!is) {
      shedReason = null;
    }
    if (was != is) {
      logSheddingChange(is, view);
    }
  }

  private void logSheddingChange(boolean isShedding, BacklogView view) {
    if (!isShedding) {
      log.info("{} stopped diverting messages", consumerName);
    } else {
      throttledLog.warn(
          "{} diverts messages that can wait to {}, since the backlog is {} messages ({}). Replay"
              + " them when it is low again",
          consumerName,
          parkingSender.topic(),
          view.messages().orElse(0),
          view.quality());
    }
  }

  /** Whether the message is diverted. */
  boolean shouldShed(InFlightMessage inFlight) {
    if (inFlight.shedDecision == InFlightMessage.ShedDecision.NOT_YET
        && shedReason != null
        && inFlight.attempts.failedCalls() == 0) {
      inFlight.shedDecision =
          matchesShedPredicate(inFlight)
              ? InFlightMessage.ShedDecision.SHED
              : InFlightMessage.ShedDecision.KEPT;
    }
    return inFlight.shedDecision == InFlightMessage.ShedDecision.SHED;
  }

  private boolean matchesShedPredicate(InFlightMessage inFlight) {
    try {
      return shedPredicate.test(inFlight.messageForNextAttempt());
    } catch (RuntimeException | Error broken) { // the predicate is user code
      throttledLog.warn(
          "The function that chooses messages to divert failed on {}, which is handled",
          inFlight.describeForLog(),
          broken);
      return false;
    }
  }

  /** Sends a copy of a shed message to the parking topic. */
  CompletableFuture<Receipt> sendToParkingTopic(InFlightMessage inFlight) {
    String now = shedReason;
    return parkingSender.send(
        inFlight, new MessageShed(now == null ? "the backlog was high" : now));
  }

  /** Logs a copy that was not confirmed. */
  void logUnconfirmedCopy(InFlightMessage inFlight, Throwable failure) {
    throttledLog.warn(
        "{} was not diverted but is handled, since its copy was not confirmed by {}, or not"
            + " recorded by its inbox",
        inFlight.describeForLog(),
        parkingSender.topic(),
        failure);
  }
}
