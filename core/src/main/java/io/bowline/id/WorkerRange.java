// SPDX-License-Identifier: Apache-2.0
package io.bowline.id;

import io.bowline.id.engine.SnowflakeBits;

/**
 * A range of worker ids. Immutable.
 *
 * @param first the first one, at least 0
 * @param last the last one, at most 1,023
 */
public record WorkerRange(int first, int last) {
  /** All worker ids. */
  public static final WorkerRange ALL = new WorkerRange(0, SnowflakeBits.WORKER_ID_COUNT - 1);

  /**
   * Checks the bounds.
   *
   * @throws IllegalArgumentException if they are not from 0 to 1,023, or the range is empty
   */
  public WorkerRange {
    if (first < 0 || last >= SnowflakeBits.WORKER_ID_COUNT || first > last) {
      throw new IllegalArgumentException(
          "Worker ids from "
              + first
              + " to "
              + last
              + ": they must be between 0 and "
              + (SnowflakeBits.WORKER_ID_COUNT - 1));
    }
  }
}
