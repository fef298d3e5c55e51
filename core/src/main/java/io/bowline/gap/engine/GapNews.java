// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.Gap;

/** What a detector has to report. */
public sealed interface GapNews {
  /** A new gap was found: its messages are lost. */
  record Found(Gap gap) implements GapNews {}

  /** A gap that was found before has another state, or names a further key. */
  record Changed(Gap gap) implements GapNews {}

  /**
   * Some numbers between the first messages of a chain have not arrived. They may lie before the
   * group's first message, so they are no gap.
   *
   * @param absentCount how many of the numbers from the first to the last
   */
  record Unchecked(Gap.Chain chain, long first, long last, long absentCount) implements GapNews {}

  /**
   * A chain continues with this number, and its earlier state may have been removed for its age. A
   * loss directly before this number cannot be detected.
   */
  record Forgotten(Gap.Chain chain, long number) implements GapNews {}

  /**
   * An open or suspected gap is no longer in memory, because there are too many.
   *
   * @param isStillInStore whether the gap store still has it
   */
  record Dropped(Gap gap, boolean isStillInStore) implements GapNews {}
}
