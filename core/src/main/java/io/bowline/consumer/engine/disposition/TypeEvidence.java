// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * What the calls of one message type show about those of its messages that fail. The failures of a
 * consumer are numbered, and a successful call has the number of the last failure before its start,
 * since it says nothing about later ones. Guarded by the lock of its {@link OutageDetector}.
 */
final class TypeEvidence {
  /** When all keys wait, the messages that began to fail last suffice to release some. */
  private static final int MAX_COMPARED_MESSAGES = 100;

  /** The messages that began to fail last, the oldest first. */
  private final Deque<Failures> compared = new ArrayDeque<>();

  private long lastFailureNumber;
  private long failureNumberBeforeSuccess;

  /** This field and the next two describe the calls since the last success. */
  private @Nullable Failures firstToFail;

  private boolean severalHaveFailed;
  private int newlyFailingMessages;

  /** The failures of one message. */
  final class Failures {
    private final long firstNumber;
    private long lastNumber;
    private Class<?> lastCause = Throwable.class;

    /**
     * The calls that began after its first failure and succeeded, less the messages that have begun
     * to fail since the last success before it. It stays as it is once it is positive.
     */
    private int balance;

    private Failures(long firstNumber) {
      this.firstNumber = firstNumber;
      this.lastNumber = firstNumber;
      this.balance = -newlyFailingMessages;
    }

    void recordFailure(long number, Class<?> cause) {
      lastNumber = number;
      lastCause = cause;
      lastFailureNumber = number;
      if (firstToFail == null) {
        firstToFail = this;
      }
      severalHaveFailed |= firstToFail != this;
    }

    /** Whether most messages have succeeded around its first failure. */
    boolean standsOut() {
      return balance > 0;
    }

    /**
     * Whether a success since its first failure still holds. The failure of a new message ends it.
     * If several old ones fail, it holds for one failure of each, since it may have been a short
     * break of their outage.
     */
    boolean doOthersSucceed() {
      boolean failsAlone = !severalHaveFailed && (firstToFail == null || firstToFail == this);
      return newlyFailingMessages == 0
          && (failsAlone ? hasSuccessAfterFirst() : hasSuccessAfterLast());
    }

    boolean hasSuccessAfterFirst() {
      return failureNumberBeforeSuccess >= firstNumber;
    }

    boolean hasSuccessAfterLast() {
      return failureNumberBeforeSuccess >= lastNumber;
    }

    /** Whether more than one message has failed since the last success. */
    boolean haveSeveralFailed() {
      return severalHaveFailed;
    }
  }

  /** Adds a message at its first failure, which the caller then records. */
  Failures addFailingMessage(long failureNumber) {
    newlyFailingMessages++;
    for (Failures earlier : compared) {
      earlier.balance -= earlier.standsOut() ? 0 : 1;
    }
    if (compared.size() == MAX_COMPARED_MESSAGES) {
      compared.remove().balance = 0;
    }
    compared.add(new Failures(failureNumber));
    return compared.getLast();
  }

  /**
   * A message of any type has succeeded after all, so those that failed before its last failure may
   * have met the same outage. One that stands out already, and has another cause, still does. A
   * single failure shows no outage.
   */
  void recordRecovery(Failures recovered) {
    if (recovered.firstNumber == recovered.lastNumber) {
      return;
    }
    for (Iterator<Failures> all = compared.iterator(); all.hasNext(); ) {
      Failures other = all.next();
      if (other.firstNumber < recovered.lastNumber
          && (!other.standsOut() || other.lastCause == recovered.lastCause)) {
        other.balance = 0;
        all.remove();
      }
    }
  }

  /** Returns whether a further success could still change anything. */
  boolean recordSuccess(long failureNumberAtStart) {
    failureNumberBeforeSuccess = Math.max(failureNumberBeforeSuccess, failureNumberAtStart);
    firstToFail = null;
    severalHaveFailed = false;
    newlyFailingMessages = 0;
    boolean isUndecided = failureNumberAtStart < lastFailureNumber;
    for (Failures failing : compared) {
      if (!failing.standsOut()) {
        failing.balance += failing.firstNumber <= failureNumberAtStart ? 1 : 0;
        isUndecided |= !failing.standsOut();
      }
    }
    return isUndecided;
  }
}
