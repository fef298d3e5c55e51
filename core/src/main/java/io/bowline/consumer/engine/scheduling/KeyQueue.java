// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * The messages of one key in the order of arrival, of which one is processed at a time, also after
 * its lane was lost and assigned again. Guarded by the scheduler's lock, except where noted.
 */
public final class KeyQueue {
  final @Nullable String key;
  final Deque<InFlightMessage> messages = new ArrayDeque<>(1);

  /** Whether the front waits for its next attempt; no thread works on the queue then. */
  boolean paused;

  /** Whether messages were deferred: these stand behind the front, in the order of arrival. */
  boolean hasDeferredMessages;

  /** Whether every message was deferred, so that a new arrival is processed at once. */
  boolean allMessagesDeferred;

  /** Counts pauses, so that the timer of an earlier one has no effect. */
  private int pauseCount;

  /**
   * Identifies the pause whose timer retries the messages that the handler refused as too early. It
   * is the first pause since all messages of this queue were refused; 0 if there was none.
   */
  private int deferredRetryPauseNumber;

  /** Whether the timer for the deferred messages expired while new arrivals were processed. */
  private boolean isDeferredRetryDue;

  /** How many messages the queue had when its owning thread last took one; only for that thread. */
  public int lengthAtLastTake;

  /** Whether the last call for this key failed; written by its owner, as is the next field. */
  private boolean lastCallFailed;

  /**
   * Whether the handler that now works on this queue counts against the limited share of handlers
   * that failing keys may use.
   */
  public boolean usesFailingKeySlot;

  /**
   * This queue's place among those that wait for permission to call the handler, as during a pause
   * or under a rate limit. It is kept until the call may start; 0 if the queue does not wait.
   */
  public long admissionWaitPosition;

  /**
   * Whether many later messages of the lane were acknowledged before this queue's first one, when
   * its owning thread last took one; only for that thread.
   */
  boolean hasFallenBehindLane;

  /**
   * The lane in which this queue runs before the others to catch up; null if it does not. Only for
   * its owning thread.
   */
  private @Nullable AssignedLaneState prioritizedInLane;

  /**
   * The lane of the queue's newest message, with which the queue is scheduled. Any thread may read
   * it.
   */
  AssignedLaneState lane;

  KeyQueue(@Nullable String key, AssignedLaneState lane) {
    this.key = key;
    this.lane = lane;
  }

  /**
   * Records whether the last handler call for this key succeeded. For a key from the retry store,
   * that call may have preceded its storing.
   */
  public void onCallEnded(boolean succeeded) {
    lastCallFailed = !succeeded;
  }

  /** Stops treating this key as failing, because the message that failed has left its queue. */
  public void clearFailure() {
    lastCallFailed = false;
  }

  boolean isFailing() {
    return lastCallFailed;
  }

  /** Counts this queue among the keys that go first in this lane, until {@link #endPriority}. */
  void beginPriority(AssignedLaneState priorityLane) {
    prioritizedInLane = priorityLane;
    priorityLane.prioritizedKeyCount.incrementAndGet();
  }

  boolean isPrioritized() {
    return prioritizedInLane != null;
  }

  void endPriority() {
    if (prioritizedInLane != null) {
      prioritizedInLane.prioritizedKeyCount.decrementAndGet();
      prioritizedInLane = null;
    }
  }

  /** Drops messages of revoked assignments, except the front, which may be running. */
  void dropRevokedMessages() {
    InFlightMessage front = messages.peek();
    messages.removeIf(inFlight -> inFlight != front && !inFlight.lane.isOpen());
  }

  /**
   * Moves the first message that was not deferred to the front, ahead of all deferred ones.
   *
   * @return false if there is none: then the first deferred message is the front
   */
  boolean tryDeferFront() {
    InFlightMessage front = messages.remove();
    front.outOfTurn = true;
    hasDeferredMessages = true;
    Deque<InFlightMessage> passed = new ArrayDeque<>();
    while (!messages.isEmpty() && messages.element().outOfTurn) {
      passed.add(messages.remove());
    }
    InFlightMessage fresh = messages.poll();
    messages.addFirst(front);
    while (!passed.isEmpty()) {
      messages.addFirst(passed.removeLast());
    }
    if (fresh != null) {
      messages.addFirst(fresh);
    }
    allMessagesDeferred = fresh == null;
    return fresh != null;
  }

  /**
   * Whether the message that was just added must be processed at once, since all others were
   * deferred.
   */
  boolean tryMoveNewestBeforeDeferred() {
    if (!allMessagesDeferred || !paused) {
      return false;
    }
    allMessagesDeferred = false;
    messages.addFirst(messages.removeLast());
    return true;
  }

  /**
   * Whether the queue continues instead of pausing, although all its messages were deferred: with
   * one that arrived since, or with all of them because their back-off is over.
   */
  boolean tryContinueWithoutPause() {
    if (!allMessagesDeferred) {
      return false;
    }
    if (isDeferredRetryDue) {
      clearDeferrals();
      return true;
    }
    for (Iterator<InFlightMessage> all = messages.iterator(); all.hasNext(); ) {
      InFlightMessage inFlight = all.next();
      if (!inFlight.outOfTurn) {
        all.remove();
        messages.addFirst(inFlight);
        allMessagesDeferred = false;
        return true;
      }
    }
    return false;
  }

  /** Returns the number of the pause that begins. */
  int beginNumberedPause() {
    pauseCount++;
    if (allMessagesDeferred && deferredRetryPauseNumber == 0) {
      deferredRetryPauseNumber = pauseCount;
    }
    return pauseCount;
  }

  /**
   * Handles the timer of a pause. New arrivals do not put off the retry of deferred messages.
   *
   * @return whether the queue must run now
   */
  boolean resume(int pauseNumber) {
    boolean retries = pauseNumber == deferredRetryPauseNumber;
    if (paused && (pauseNumber == pauseCount || (retries && allMessagesDeferred))) {
      paused = false;
      clearDeferrals();
      return true;
    }
    isDeferredRetryDue |= retries;
    return false;
  }

  /** Ends all deferrals, since the front is done or is retried. */
  void clearDeferrals() {
    if (hasDeferredMessages) {
      hasDeferredMessages = false;
      allMessagesDeferred = false;
      deferredRetryPauseNumber = 0;
      isDeferredRetryDue = false;
      messages.forEach(inFlight -> inFlight.outOfTurn = false);
    }
  }

  /** Whether the front waits for an attempt that will never start, since its lane was revoked. */
  boolean isPausedOnRevokedMessage() {
    InFlightMessage front = messages.peek();
    return paused && front != null && !front.lane.isOpen();
  }
}
