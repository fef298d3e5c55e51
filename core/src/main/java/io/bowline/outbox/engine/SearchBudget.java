// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

/**
 * Spaces the searches behind busy keys, each of which may scan a whole lane. Those of all lanes of
 * a relay take at most a fifth of the time of one connection. Times are nanoseconds of one steady
 * clock. Thread-safe.
 */
final class SearchBudget {
  private static final int PART_OF_TIME = 5;

  private long usedUntil;

  SearchBudget(long now) {
    usedUntil = now;
  }

  /** Counts the search of a lane, and returns when that lane may search again. */
  synchronized long spend(long begun, long ended) {
    usedUntil = (usedUntil - begun > 0 ? usedUntil : begun) + PART_OF_TIME * (ended - begun);
    return usedUntil;
  }
}
