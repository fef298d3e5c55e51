// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine;

import io.bowline.producer.engine.metrics.SendMeters;
import io.bowline.retry.SteadyClock;
import io.bowline.transport.BrokerState;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Blocks callers while the broker accepts no messages or the window is full. Sends wait for the
 * broker nowhere else. Thread-safe.
 */
final class SendAdmission {
  /**
   * How often a caller that waits for a blocked broker checks whether the producer was closed: 100
   * ms.
   */
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

  private final BrokerState broker;
  private final SendWindow window;
  private final ProducerSettings settings;
  private final SteadyClock clock;
  private final SendMeters meters;

  SendAdmission(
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
  @Nullable String enter(int size, long start) throws InterruptedException {
    if (!broker.blocked()) {
      SendWindow.Entry entry = window.tryEnter(size);
      if (entry != SendWindow.Entry.FULL) {
        return refusal(entry);
      }
    }
    long began = clock.nanos();
    try {
      return awaitBroker(start) ? refusal(window.enter(size, left(start))) : brokerBlocked();
    } finally {
      meters.waited(clock.nanos() - began);
    }
  }

  /** Takes a place in the window if that needs no wait; whether it did. */
  boolean enterNow(int size) {
    return !broker.blocked() && window.tryEnter(size) == SendWindow.Entry.ENTERED;
  }

  /** What is left of {@code maxBlock} since the start. */
  Duration left(long start) {
    return settings.maxBlock().minusNanos(clock.nanos() - start);
  }

  /**
   * Whether the broker accepts messages in time; also true if the producer was closed meanwhile.
   */
  private boolean awaitBroker(long start) throws InterruptedException {
    while (!window.closed()) {
      Duration left = left(start);
      boolean last = left.compareTo(CHECK_INTERVAL) <= 0;
      if (broker.awaitUnblocked(last ? left : CHECK_INTERVAL)) {
        return true;
      }
      if (last) {
        return false;
      }
    }
    return true;
  }

  private @Nullable String refusal(SendWindow.Entry entry) {
    return switch (entry) {
      case ENTERED -> null;
      case CLOSED -> "the producer is closed";
      case FULL ->
          "the window of "
              + settings.window().messages()
              + " messages and "
              + settings.window().bytes()
              + " bytes stayed full for "
              + settings.maxBlock();
    };
  }

  private String brokerBlocked() {
    return "the broker took no messages for "
        + settings.maxBlock()
        + " ("
        + broker.why().orElse("it takes them again now")
        + ")";
  }
}
