// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.handling;

import io.bowline.consumer.engine.InFlightMessage;
import io.bowline.consumer.engine.LaneMessages;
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
  final Deque<InFlightMessage> works = new ArrayDeque<>(1);

  /** Whether the front waits for its next attempt; no thread works on the queue then. */
  boolean paused;

  /** Whether messages were deferred: these stand behind the front, in the order of arrival. */
  boolean disordered;

  /** Whether every message was deferred, so that a new arrival is processed at once. */
  boolean waitsForOthers;

  /** Counts pauses, so that the timer of an earlier one has no effect. */
  private int pauses;

  /** The first pause since all were deferred, whose timer retries them; 0 if there was none. */
  private int retryPause;

  /** Whether that timer expired while new arrivals were processed. */
  private boolean retryDue;

  /** How many messages it had when its owner last took one; for that thread. */
  int length;

  /** Whether the last call for this key failed; written by its owner, as is the next field. */
  boolean failing;

  /** Whether its present turn counts among those of failing keys. */
  boolean takenAsFailing;

  /** The lane of its newest message, in whose turn it runs. Any thread may read it. */
  LaneMessages lane;

  KeyQueue(@Nullable String key, LaneMessages lane) {
    this.key = key;
    this.lane = lane;
  }

  /** Drops messages of revoked assignments, except the front, which may be running. */
  void dropStale() {
    InFlightMessage front = works.peek();
    works.removeIf(inFlight -> inFlight != front && !inFlight.lane.isOpen());
  }

  /**
   * Moves the first message that was not deferred to the front, ahead of all deferred ones.
   *
   * @return false if there is none: then the first deferred message is the front
   */
  boolean letPass() {
    InFlightMessage front = works.remove();
    front.outOfTurn = true;
    disordered = true;
    Deque<InFlightMessage> passed = new ArrayDeque<>();
    while (!works.isEmpty() && works.element().outOfTurn) {
      passed.add(works.remove());
    }
    InFlightMessage fresh = works.poll();
    works.addFirst(front);
    while (!passed.isEmpty()) {
      works.addFirst(passed.removeLast());
    }
    if (fresh != null) {
      works.addFirst(fresh);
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
    works.addFirst(works.removeLast());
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
    for (Iterator<InFlightMessage> all = works.iterator(); all.hasNext(); ) {
      InFlightMessage inFlight = all.next();
      if (!inFlight.outOfTurn) {
        all.remove();
        works.addFirst(inFlight);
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
      works.forEach(inFlight -> inFlight.outOfTurn = false);
    }
  }

  /** Whether the front waits for an attempt that will never start, since its lane was revoked. */
  boolean waitsForRevoked() {
    InFlightMessage front = works.peek();
    return paused && front != null && !front.lane.isOpen();
  }
}
