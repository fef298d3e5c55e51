// SPDX-License-Identifier: Apache-2.0
package io.bowline.replay;

/**
 * How far a step of reading or changing dead letters has come. Immutable.
 *
 * @param step what is being done
 * @param done how many records of the dead-letter topic it has passed, also those of other groups
 * @param total how many the broker counted at its start, which {@code done} may miss or exceed; 0
 *     if that is not known
 */
public record ReplayProgress(Step step, long done, long total) {
  /** A pass over the dead letters. */
  public enum Step {
    /** A first pass, which finds out which dead letters are left. */
    SEARCHING,
    /** A pass that reads the dead letters and changes nothing. */
    READING,
    /** A pass that replays or discards. */
    CHANGING
  }
}
