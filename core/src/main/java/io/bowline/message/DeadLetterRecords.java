// SPDX-License-Identifier: Apache-2.0
package io.bowline.message;

/**
 * The records that a group with a SQL inbox keeps of its dead letters. A letter that disappears
 * without a recorded discard counts as lost, and is resent from its recorded copy. So a discard or
 * a correction changes the record before it changes the letter. {@code JdbcDeadLetterRecords} is
 * the implementation for SQL databases. Thread-safe.
 *
 * <p>The methods are called only for letters with the header {@link DeadLetterHeaders#RECORDED}.
 * They throw if the record cannot be changed here, and the letter then stays.
 */
public interface DeadLetterRecords {
  /** Throws if the other methods would refuse this letter, and changes nothing. */
  void check(Received letter);

  /** Records that the letter is discarded, and deletes the copy of its message. */
  void recordDiscard(Received letter);

  /** Replaces the copy of the letter's message by this one. */
  void recordCorrection(Received letter, Message corrected);
}
