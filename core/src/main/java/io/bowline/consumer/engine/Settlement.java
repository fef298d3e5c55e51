// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine;

import io.bowline.consumer.engine.gap.GapTracker;
import io.bowline.consumer.engine.health.ConsumerMeters;
import io.bowline.consumer.engine.held.EarlierDeliveries;
import io.bowline.consumer.engine.held.Ending;
import io.bowline.consumer.engine.held.FinishedMessages;
import io.bowline.consumer.engine.held.HeldMessages;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.engine.MemoryBudget;
import io.bowline.machine.Machine;
import io.bowline.transport.SubscriptionSpec;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last stage of a message: acknowledges it once it is finished. With a gap store, its number is
 * saved first, because a number that is acknowledged but not saved looks like a loss to the lane's
 * next owner. Confined to the polling thread, except {@link #finished}.
 *
 * <p>To acknowledge means to pass one message to the subscription's {@code accept}. The transport
 * decides when that reaches the broker, and together with which others.
 */
final class Settlement {
  private static final Logger log = LoggerFactory.getLogger(Settlement.class);

  /** With so many messages in memory, polls do not wait for the gap store. */
  private static final int BACKLOG = 1_000;

  private final SubscriptionSpec spec;
  private final Machine machine;
  private final MemoryBudget.Share memory;
  private final ConsumerMeters meters;
  private final EarlierDeliveries earlier;
  private final Subscribed subscribed;
  private final HeldMessages held;
  private final GapTracker gaps;
  private final FinishedMessages finished = new FinishedMessages();

  private long settled;

  /**
   * Whether a message that was not filtered out has been acknowledged since {@link #takeProgress}.
   */
  private boolean progressed;

  private boolean abandoned;

  /** When finished messages are saved in the gap store, and so acknowledged. */
  private enum Saving {
    /** The polling thread saves, and waits for the store. */
    NOW,
    /** Another thread saves while polls go on, and a later call acknowledges the messages. */
    IN_BACKGROUND,
    /** No save begins, because the last one was recent and more messages can share the next. */
    LATER
  }

  Settlement(
      SubscriptionSpec spec,
      Machine machine,
      MemoryBudget.Share memory,
      ConsumerMeters meters,
      EarlierDeliveries earlier,
      Subscribed subscribed) {
    this.spec = spec;
    this.machine = machine;
    this.memory = memory;
    this.meters = meters;
    this.earlier = earlier;
    this.subscribed = subscribed;
    this.held = subscribed.held();
    this.gaps = subscribed.gaps();
  }

  /** Takes a message that has its {@link Ending}, on any thread. */
  void finished(InFlightMessage message) {
    finished.add(message);
  }

  /** Settles the finished messages, unless they can wait for a common save. */
  void settleBeforePoll() {
    settle(finished.takeAll(), saving());
  }

  /** Settles all finished messages. */
  void settleAll() {
    settle(finished.takeAll(), Saving.NOW);
  }

  /** Waits a moment for so many messages to finish, and settles all that have. */
  void awaitAndSettleAll(int messages) {
    settle(finished.await(machine, messages, PollWait.BUSY), Saving.NOW);
  }

  /** Waits for so many messages to finish, and settles; false if the time ran out before that. */
  boolean awaitRoom(int enough, Duration longest) {
    int before = held.unfinished();
    Saving saving = saving();
    if (saving == Saving.IN_BACKGROUND && before == 0) {
      int unsaved = held.messages();
      settle(null, Saving.NOW); // only a save can make room
      if (held.messages() < unsaved) {
        return true;
      }
    }
    settle(finished.await(machine, enough, longest), saving);
    return before - held.unfinished() >= enough;
  }

  private Saving saving() {
    if (savesLater()) {
      return Saving.LATER;
    }
    return !subscribed.prefetches() && held.messages() >= BACKLOG
        ? Saving.IN_BACKGROUND
        : Saving.NOW;
  }

  /** Finished messages wait for a common save only while they keep no other from arriving. */
  private boolean savesLater() {
    return gaps.collects()
        && !subscribed.prefetches()
        && held.messages() < Math.min(spec.maxUnsettled(), spec.maxSpan()) / 4
        && held.bytes() < memory.bytes() / 4;
  }

  private void settle(@Nullable InFlightMessage first, Saving saving) {
    gaps.attend();
    for (InFlightMessage inFlight = first;
        inFlight != null;
        inFlight = inFlight.takeNextFinished()) {
      if (gaps.saves()) {
        gaps.completed(inFlight);
        held.awaitsSave(inFlight);
      } else {
        accept(inFlight);
      }
    }
    if (gaps.saves()) {
      List<InFlightMessage> saved = gaps.savedInBackground(saving == Saving.NOW);
      saved.forEach(this::accept);
      if (saving == Saving.NOW
          || (saving == Saving.IN_BACKGROUND && saved.isEmpty() && !gaps.saveInBackground())) {
        gaps.saved().forEach(this::accept);
      }
    }
  }

  private void accept(InFlightMessage inFlight) {
    if (inFlight.isControlRecord()) {
      // If the lane has moved to another member, that member skips the control record.
      acknowledge(inFlight);
    } else if (acknowledge(inFlight)) {
      inFlight.acknowledged = true;
      settled++;
      progressed |= inFlight.ending() != Ending.FILTERED;
      meters.acknowledged(inFlight);
    } else {
      meters.lost();
      if (inFlight.ending() == Ending.HANDLED) {
        earlier.handled(inFlight.delivery);
      }
      log.debug(
          "{} was processed, but its lane is no longer ours: it will be redelivered",
          inFlight.message);
    }
    held.settled(inFlight);
  }

  /**
   * An abandoned subscription still takes acknowledgements while it closes. But its claims in the
   * gap store are gone by then, and a number that is acknowledged unsaved becomes a false gap.
   */
  private boolean acknowledge(InFlightMessage inFlight) {
    return !(abandoned && gaps.saves()) && subscribed.subscription().accept(inFlight.delivery);
  }

  /** The subscription is given up, together with its claims in the gap store. */
  void abandon() {
    abandoned = true;
  }

  /** Whether a message that was not filtered out has been acknowledged since the last call. */
  boolean takeProgress() {
    boolean any = progressed;
    progressed = false;
    return any;
  }

  /** How many messages this subscription has acknowledged. */
  long settled() {
    return settled;
  }
}
