// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.admission;

import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.engine.failure.ClaimBusy;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Separates failures that may show an outage from those of messages that are known to be bad. A
 * message is known to be bad if it fails again although a call that began after its first failure
 * has succeeded. Messages are remembered by id, since they may leave the memory between attempts.
 * Pure; not thread-safe, except for {@link #failureCount}.
 */
final class OutageFailureClassifier {
  /** The most ids that are remembered. Beyond that, every failure may show an outage. */
  private static final int MAX_REMEMBERED_MESSAGES = 10_000;

  /** The messages since whose first failure no call has succeeded, the oldest first. */
  private final Map<String, FailedMessage> failedMessagesById = new LinkedHashMap<>();

  private final AtomicLong failureCount = new AtomicLong();
  private boolean hasAnySucceeded;

  private static final class FailedMessage {
    final long firstFailureNumber;
    boolean wasFirstInFailedCall;
    boolean failedAlone;

    FailedMessage(long firstFailureNumber) {
      this.firstFailureNumber = firstFailureNumber;
    }
  }

  /** How many failures there have been. */
  long failureCount() {
    return failureCount.get();
  }

  /**
   * Whether a handler call has succeeded since every remembered failure, so that another success
   * would change nothing.
   */
  boolean hasSucceededSinceAllFailures() {
    return hasAnySucceeded && failedMessagesById.isEmpty();
  }

  /** Whether a message has not failed yet, neither in this delivery nor in an earlier one. */
  boolean hasNeverFailed(InFlightMessage message) {
    FailedMessage earlier =
        failedMessagesById.isEmpty() ? null : failedMessagesById.get(message.message.id());
    return message.attempts.hasNoFailureOrDeferral() && (earlier == null || !earlier.failedAlone);
  }

  void onCallSucceeded(HandlerInvocation call) {
    hasAnySucceeded = true;
    Iterator<FailedMessage> oldest = failedMessagesById.values().iterator();
    while (oldest.hasNext()
        && oldest.next().firstFailureNumber <= call.breakerFailureCountAtAdmission) {
      oldest.remove();
    }
  }

  /** The breaker has given up, so every message that has failed so far is taken to be bad. */
  void treatAllAsBadMessages() {
    hasAnySucceeded = true;
    failedMessagesById.clear();
  }

  /** Notes a failed call, and returns whether it may show an outage. */
  boolean onCallFailed(HandlerInvocation call) {
    long failure = failureCount.incrementAndGet();
    if (isFirstFailure(call.firstMessage) && !call.isSplitOfFailedBatch()) {
      for (InFlightMessage inFlight : call.messages()) {
        if (failedMessagesById.size() < MAX_REMEMBERED_MESSAGES) {
          failedMessagesById.putIfAbsent(inFlight.message.id(), new FailedMessage(failure));
        }
      }
    }
    FailedMessage first = failedMessagesById.get(call.firstMessage.message.id());
    if (first == null) {
      return !hasAnySucceeded || failedMessagesById.size() == MAX_REMEMBERED_MESSAGES;
    }
    // When a failed batch is split and retried, the smaller batches that begin with the same
    // bad message count as one failure.
    boolean repeated = first.wasFirstInFailedCall && call.isSplitOfFailedBatch();
    first.wasFirstInFailedCall = true;
    first.failedAlone |= call.size() == 1;
    return !repeated;
  }

  /**
   * Whether the message has not failed before. Waiting for another message or another member does
   * not count as a failure.
   */
  private static boolean isFirstFailure(InFlightMessage message) {
    return message.attempts.hasNoFailureOrDeferral()
        || message.attempts.lastFailureClass() == OutOfTurn.class
        || message.attempts.lastFailureClass() == ClaimBusy.class;
  }
}
