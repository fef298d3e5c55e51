// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.held;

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
  boolean disordered;

  /** Whether every message was deferred, so that a new arrival is processed at once. */
  boolean waitsForOthers;

  /** Counts pauses, so that the timer of an earlier one has no effect. */
  private int pauses;

  /**
   * The number of the first pause since all messages were deferred, whose timer retries them; 0 if
   * there was none.
   */
  private int retryPause;

  /** Whether the timer for the deferred messages expired while new arrivals were processed. */
  private boolean retryDue;

  /** How many messages the queue had when its owning thread last took one; only for that thread. */
  public int length;

  /** Whether the last call for this key failed; written by its owner, as is the next field. */
  private boolean failing;

  /** Whether the queue's present run counts against the share of handlers for failing keys. */
  public boolean takenAsFailing;

  /**
   * The queue's place in the wait queue of the gate, which it keeps until it is admitted; 0 if it
   * has none.
   */
  public long place;

  /**
   * Whether many later messages of the lane were acknowledged before this queue's first one, when
   * its owning thread last took one; only for that thread.
   */
  boolean overtaken;

  /**
   * The lane in which this queue runs before the others to catch up; null if it does not. Only for
   * its owning thread.
   */
  private @Nullable LaneMessages catchesUpIn;

  /**
   * The lane of the queue's newest message, with which the queue is scheduled. Any thread may read
   * it.
   */
  LaneMessages lane;

  KeyQueue(@Nullable String key, LaneMessages lane) {
    this.key = key;
    this.lane = lane;
  }

  /** A call for this key has ended, here or before its messages were stored. */
  public void callEnded(boolean succeeded) {
    failing = !succeeded;
  }

  /** The message that failed has left this queue. */
  public void clearFailure() {
    failing = false;
  }

  boolean isFailing() {
    return failing;
  }

  /** Counts this queue among the keys that go first in this lane, until {@link #endCatchingUp}. */
  void catchUp(LaneMessages in) {
    catchesUpIn = in;
    in.catchingUp.incrementAndGet();
  }

  boolean catchesUp() {
    return catchesUpIn != null;
  }

  void endCatchingUp() {
    if (catchesUpIn != null) {
      catchesUpIn.catchingUp.decrementAndGet();
      catchesUpIn = null;
    }
  }

  /** Drops messages of revoked assignments, except the front, which may be running. */
  void dropStale() {
    InFlightMessage front = messages.peek();
    messages.removeIf(inFlight -> inFlight != front && !inFlight.lane.isOpen());
  }

  /**
   * Moves the first message that was not deferred to the front, ahead of all deferred ones.
   *
   * @return false if there is none: then the first deferred message is the front
   */
  boolean letPass() {
    InFlightMessage front = messages.remove();
    front.outOfTurn = true;
    disordered = true;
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
    waitsForOthers = fresh == null;
    return fresh != null;
  }

  /**
   * Whether the message that was just added must be processed at once, since all others were
   * deferred.
   */
  boolean isWokenByNewest() {
    if (!waitsForOthers || !paused) {
      return false;
    }
    waitsForOthers = false;
    messages.addFirst(messages.removeLast());
    return true;
  }

  /**
   * Whether the queue continues instead of pausing, although all its messages were deferred: with
   * one that arrived since, or with all of them because their back-off is over.
   */
  boolean continuesAtOnce() {
    if (!waitsForOthers) {
      return false;
    }
    if (retryDue) {
      anew();
      return true;
    }
    for (Iterator<InFlightMessage> all = messages.iterator(); all.hasNext(); ) {
      InFlightMessage inFlight = all.next();
      if (!inFlight.outOfTurn) {
        all.remove();
        messages.addFirst(inFlight);
        waitsForOthers = false;
        return true;
      }
    }
    return false;
  }

  /** Returns the number of the pause that begins. */
  int pause() {
    pauses++;
    if (waitsForOthers && retryPause == 0) {
      retryPause = pauses;
    }
    return pauses;
  }

  /**
   * Handles the timer of a pause. New arrivals do not put off the retry of deferred messages.
   *
   * @return whether the queue must run now
   */
  boolean resume(int pause) {
    boolean retries = pause == retryPause;
    if (paused && (pause == pauses || (retries && waitsForOthers))) {
      paused = false;
      anew();
      return true;
    }
    retryDue |= retries;
    return false;
  }

  /** Ends all deferrals, since the front is done or is retried. */
  void anew() {
    if (disordered) {
      disordered = false;
      waitsForOthers = false;
      retryPause = 0;
      retryDue = false;
      messages.forEach(inFlight -> inFlight.outOfTurn = false);
    }
  }

  /** Whether the front waits for an attempt that will never start, since its lane was revoked. */
  boolean waitsForRevoked() {
    InFlightMessage front = messages.peek();
    return paused && front != null && !front.lane.isOpen();
  }
}
