// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.handling;

import org.jspecify.annotations.Nullable;

/**
 * Decides whether a call of the handler may start: not during a pause or while the circuit is open,
 * and not faster than the rate limit. Pure; not thread-safe.
 */
final class Admission {
  private final @Nullable TokenBucket limit;
  private final @Nullable Circuit circuit;
  private boolean paused;

  /** The answer to a request to start. */
  enum Answer {
    BEGIN,
    /** Start as a probe: its result decides whether others may start. */
    PROBE,
    WAIT
  }

  Admission(@Nullable TokenBucket limit, @Nullable Circuit circuit) {
    this.limit = limit;
    this.circuit = circuit;
  }

  /** Whether all calls may start without asking. */
  boolean isFree() {
    return !paused && limit == null && (circuit == null || circuit.isClosed());
  }

  void pause() {
    paused = true;
  }

  void resume() {
    paused = false;
  }

  /** The time until a call may start, in nanoseconds; 0 if now. */
  long untilNext(long now) {
    if (paused) {
      return Circuit.UNKNOWN_WAIT;
    }
    long byLimit = limit == null ? 0 : limit.untilNext(now);
    long byCircuit = circuit == null ? 0 : circuit.untilNext(now);
    return Math.max(byLimit, byCircuit);
  }

  /** Requests to start a call, which is counted if it may. */
  Answer ask(long now) {
    if (untilNext(now) > 0) {
      return Answer.WAIT;
    }
    if (limit != null) {
      limit.take(now);
    }
    return circuit != null && circuit.begin() ? Answer.PROBE : Answer.BEGIN;
  }
}
