// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import java.sql.SQLException;
import java.util.Optional;

/** The key numbers in the rows of a parked key, which decide whether it is renumbered. */
interface ParkedKeyNumbers {
  /** The place of a row among those of its key, and its number. */
  record NumberedRow(long id, long keyNumber) {}

  /** The key's first row behind this id whose number lies between these two, inclusively. */
  Optional<NumberedRow> findFirst(long afterId, long minNumber, long maxNumber) throws SQLException;

  default Optional<NumberedRow> findFirstNumbered() throws SQLException {
    return findFirst(Long.MIN_VALUE, 1, Long.MAX_VALUE);
  }

  /**
   * Whether a later row has no higher number than the first, as after the loss of a counter, or a
   * row lacks its number. Resent rows have negative numbers, and keep them.
   *
   * @param hasKeySequences whether each row should have a number
   */
  default boolean needsNewNumbers(boolean hasKeySequences) throws SQLException {
    NumberedRow first = findFirstNumbered().orElse(null);
    return (first != null && findFirst(first.id, 1, first.keyNumber).isPresent())
        || (hasKeySequences && findFirst(Long.MIN_VALUE, 0, 0).isPresent());
  }
}
