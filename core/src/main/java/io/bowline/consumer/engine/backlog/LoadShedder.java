// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import io.bowline.backlog.BacklogLevel;
import io.bowline.backlog.BacklogView;
import io.bowline.consumer.MessageShed;
import io.bowline.consumer.engine.failure.DeadLetterSender;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.engine.OncePerMinute;
import io.bowline.message.Received;
import io.bowline.transport.Receipt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which messages are diverted to a parking topic while the backlog is high. Each message is
 * decided once, before its first attempt. Switched on and off by {@link BacklogMonitor}, asked by
 * handler threads.
 */
public final class LoadShedder {
  private static final Logger log = LoggerFactory.getLogger(LoadShedder.class);

  private final String who;
  private final Predicate<Received> choice;
  private final DeadLetterSender parking;
  private final BacklogLevel level;
  private final OncePerMinute warnings = new OncePerMinute();

  /** The reason for diverting; null while nothing is diverted. */
  private volatile @Nullable String why;

  /**
   * Creates a shedder that diverts nothing yet.
   *
   * @param who names the consumer in the log
   * @param choice whether a message can wait; user code
   * @param level confined to the thread of {@link BacklogMonitor}
   */
  public LoadShedder(
      String who, Predicate<Received> choice, DeadLetterSender parking, BacklogLevel level) {
    this.who = who;
    this.choice = choice;
    this.parking = parking;
    this.level = level;
  }

  /** The sender of the copies for the parking topic. */
  public DeadLetterSender parking() {
    return parking;
  }

  /** Switches shedding on or off by a new measurement of the backlog. */
  void next(BacklogView view) {
    level.next(view);
    boolean was = why != null;
    boolean is = level.isSurelyHigh();
    if (is && view.isKnown()) {
      why = view.messages().orElse(0) + " messages (" + view.quality() + ") were left";
    } else if (!is) {
      why = null;
    }
    if (was != is) {
      logSwitch(is, view);
    }
  }

  private void logSwitch(boolean on, BacklogView view) {
    if (!on) {
      log.info("{} stopped diverting messages", who);
    } else if (warnings.allows("on")) {
      log.warn(
          "{} diverts messages that can wait to {}, since the backlog is {} messages ({}). Replay"
              + " them when it is low again. Logged at most once a minute",
          who,
          parking.topic(),
          view.messages().orElse(0),
          view.quality());
    }
  }

  /** Whether the message is diverted. */
  boolean wants(InFlightMessage inFlight) {
    if (inFlight.shedding == InFlightMessage.Shedding.NOT_YET
        && why != null
        && inFlight.attempts.failedCalls() == 0) {
      inFlight.shedding =
          isChosen(inFlight) ? InFlightMessage.Shedding.SHED : InFlightMessage.Shedding.KEPT;
    }
    return inFlight.shedding == InFlightMessage.Shedding.SHED;
  }

  private boolean isChosen(InFlightMessage inFlight) {
    try {
      return choice.test(inFlight.attempt());
    } catch (RuntimeException | Error broken) { // the predicate is user code
      if (warnings.allows("choice")) {
        log.warn(
            "The function that chooses messages to divert failed on {}, which is handled. Logged at"
                + " most once a minute",
            inFlight.about(),
            broken);
      }
      return false;
    }
  }

  /** Sends the copy of a message. */
  CompletableFuture<Receipt> send(InFlightMessage inFlight) {
    String now = why;
    return parking.send(inFlight, new MessageShed(now == null ? "the backlog was high" : now));
  }

  /** Logs a copy that was not confirmed. */
  void refused(InFlightMessage inFlight, Throwable failure) {
    if (warnings.allows("unconfirmed")) {
      log.warn(
          "{} was not diverted but is handled, since its copy was not confirmed by {}. Logged at"
              + " most once a minute",
          inFlight.about(),
          parking.topic(),
          failure);
    }
  }
}
