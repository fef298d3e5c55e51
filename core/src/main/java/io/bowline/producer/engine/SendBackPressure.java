// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.engine.machine.SteadyClock;
import io.bowline.producer.engine.flow.LaneWindowUsage;
import io.bowline.producer.engine.flow.SendWindow;
import io.bowline.producer.engine.lane.LaneSend;
import io.bowline.producer.engine.metrics.SendMeters;
import io.bowline.producer.engine.send.ProducerSettings;
import io.bowline.transport.engine.BrokerState;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Blocks callers while the broker accepts no messages or the window is full. Sends wait for the
 * broker nowhere else. Thread-safe.
 */
final class SendBackPressure {
  /** How often a caller that waits for a blocked broker checks whether the producer is closed. */
  private static final Duration CLOSE_CHECK_INTERVAL = Duration.ofMillis(100);

  private static final Refusal CLOSED_REFUSAL = new Refusal("the producer is closed", false);

  private final BrokerState broker;
  private final SendWindow window;
  private final ProducerSettings settings;
  private final SteadyClock clock;
  private final SendMeters meters;

  /**
   * Why a message was not admitted.
   *
   * @param affectsOnlyLane whether messages of other lanes may still find room
   */
  record Refusal(String reason, boolean affectsOnlyLane) {}

  SendBackPressure(
      BrokerState broker,
      SendWindow window,
      SteadyClock clock,
      ProducerSettings settings,
      SendMeters meters) {
    this.broker = broker;
    this.window = window;
    this.clock = clock;
    this.settings = settings;
    this.meters = meters;
  }

  /**
   * Takes a place in the window, and waits for it within {@code maxBlock} since the start; null if
   * it succeeded, otherwise the reason.
   */
  @Nullable Refusal awaitWindowEntry(LaneSend send, long startNanos) throws InterruptedException {
    if (tryEnterWindow(send)) {
      return null;
    }
    if (window.isClosed()) {
      return CLOSED_REFUSAL;
    }
    long began = clock.nanos();
    try {
      if (!awaitBrokerUnblocked(startNanos)) {
        return brokerBlockedRefusal();
      }
      LaneWindowUsage share = send.laneWindowUsage();
      SendWindow.EntryResult entry =
          window.enter(share, send.bodyBytes, remainingBlockTime(startNanos));
      return applyWindowEntry(send, entry) ? null : windowRefusal(entry, share);
    } finally {
      meters.recordWindowWait(clock.nanos() - began);
    }
  }

  /** Takes a place in the window if that needs no wait, and returns whether it did. */
  private boolean tryEnterWindow(LaneSend send) {
    return !broker.blocked()
        && applyWindowEntry(send, window.tryEnter(send.laneWindowUsage(), send.bodyBytes));
  }

  /** Takes places for the first messages, as far as that needs no wait; returns how many. */
  int tryEnterWindow(List<LaneSend> sends) {
    int entered = broker.blocked() ? 0 : window.enterAsManyAsFit(sends);
    // May use the window's reserve.
    while (entered < sends.size() && tryEnterWindow(sends.get(entered))) {
      entered++;
    }
    return entered;
  }

  private static boolean applyWindowEntry(LaneSend send, SendWindow.EntryResult entry) {
    send.usesWindowReserve = entry == SendWindow.EntryResult.RESERVED;
    return entry.hasEntered();
  }

  /** Waits until a topic can be looked up; null if it can, otherwise the reason. */
  @Nullable Refusal awaitLookupPossible(long startNanos) throws InterruptedException {
    if (broker.blocked()) {
      long began = clock.nanos();
      boolean open = awaitBrokerUnblocked(startNanos);
      meters.recordWindowWait(clock.nanos() - began);
      if (!open) {
        return brokerBlockedRefusal();
      }
    }
    return window.isClosed() ? CLOSED_REFUSAL : null;
  }

  /** What is left of {@code maxBlock} since the start. */
  Duration remainingBlockTime(long startNanos) {
    Duration left = settings.maxBlock().minusNanos(clock.nanos() - startNanos);
    return left.isNegative() ? Duration.ZERO : left;
  }

  /**
   * Whether the broker accepts messages in time; also true if the producer was closed meanwhile.
   */
  private boolean awaitBrokerUnblocked(long startNanos) throws InterruptedException {
    while (!window.isClosed()) {
      Duration left = remainingBlockTime(startNanos);
      boolean last = left.compareTo(CLOSE_CHECK_INTERVAL) <= 0;
      if (broker.awaitUnblocked(last ? left : CLOSE_CHECK_INTERVAL)) {
        return true;
      }
      if (last) {
        return false;
      }
    }
    return true;
  }

  private Refusal windowRefusal(SendWindow.EntryResult entry, LaneWindowUsage share) {
    if (entry == SendWindow.EntryResult.CLOSED) {
      return CLOSED_REFUSAL;
    }
    boolean ofLane = entry == SendWindow.EntryResult.SHARE_FULL;
    return new Refusal(
        "the window of "
            + settings.window().messages()
            + " messages and "
            + window.maxBytes()
            + " bytes stayed full for "
            + settings.maxBlock()
            + (ofLane ? ", except for the part that is reserved for other topics and lanes" : "")
            + "; "
            + share.describe(),
        ofLane);
  }

  private Refusal brokerBlockedRefusal() {
    return new Refusal(
        "the broker took no messages for "
            + settings.maxBlock()
            + " ("
            + broker.why().orElse("it takes them again now")
            + ")",
        false);
  }
}
