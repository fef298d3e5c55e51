// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.engine.handling.ClaimBusy;
import io.bowline.consumer.engine.held.Call;
import io.bowline.consumer.engine.held.InFlightMessage;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Separates failures that may show an outage from those of messages that are known to be bad. A
 * message is known to be bad if it fails again although a call that began after its first failure
 * has succeeded. Messages are remembered by id, since they may leave the memory between attempts.
 * Pure; not thread-safe, except for {@link #count}.
 */
final class RecentFailures {
  /** The most ids that are remembered. Beyond that, every failure may show an outage. */
  private static final int MOST = 10_000;

  /** The messages since whose first failure no call has succeeded, the oldest first. */
  private final Map<String, Suspect> suspects = new LinkedHashMap<>();

  private final AtomicLong count = new AtomicLong();
  private boolean anySuccess;

  private static final class Suspect {
    final long failure;
    boolean ledCall;
    boolean failedAlone;

    Suspect(long failure) {
      this.failure = failure;
    }
  }

  /** How many failures there have been. */
  long count() {
    return count.get();
  }

  /**
   * Whether a call has succeeded and no message is suspect, so that another success would change
   * nothing.
   */
  boolean isEmpty() {
    return anySuccess && suspects.isEmpty();
  }

  /** Whether a message has not failed yet, neither in this delivery nor in an earlier one. */
  boolean isFresh(InFlightMessage message) {
    Suspect earlier = suspects.isEmpty() ? null : suspects.get(message.message.id());
    return message.attempts.isFresh() && (earlier == null || !earlier.failedAlone);
  }

  void succeeded(Call call) {
    anySuccess = true;
    Iterator<Suspect> oldest = suspects.values().iterator();
    while (oldest.hasNext() && oldest.next().failure <= call.failuresBefore) {
      oldest.remove();
    }
  }

  /** The breaker has given up, so every message that has failed so far is taken to be bad. */
  void blameAll() {
    anySuccess = true;
    suspects.clear();
  }

  /** Notes a failed call, and returns whether it may show an outage. */
  boolean failed(Call call) {
    long failure = count.incrementAndGet();
    if (isFirstFailure(call.first) && !call.narrowsDownFailure()) {
      for (InFlightMessage inFlight : call.messages()) {
        if (suspects.size() < MOST) {
          suspects.putIfAbsent(inFlight.message.id(), new Suspect(failure));
        }
      }
    }
    Suspect first = suspects.get(call.first.message.id());
    if (first == null) {
      return !anySuccess || suspects.size() == MOST;
    }
    // Ever smaller calls that begin with the same bad message count once.
    boolean repeated = first.ledCall && call.narrowsDownFailure();
    first.ledCall = true;
    first.failedAlone |= call.size() == 1;
    return !repeated;
  }

  /**
   * Whether the message has not failed before. Waiting for another message or another member does
   * not count as a failure.
   */
  private static boolean isFirstFailure(InFlightMessage message) {
    return message.attempts.isFresh()
        || message.attempts.lastFailure() == OutOfTurn.class
        || message.attempts.lastFailure() == ClaimBusy.class;
  }
}
