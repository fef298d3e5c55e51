// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.Gap;

/** What a detector has to report. */
public sealed interface GapEvent {
  /** A new gap was found: its messages are lost. */
  record GapFound(Gap gap) implements GapEvent {}

  /** A gap that was found before has another state, or names a further key. */
  record GapChanged(Gap gap) implements GapEvent {}

  /**
   * Some numbers between the first messages of a chain have not arrived. They may lie before the
   * group's first message, so they are no gap.
   *
   * @param absentCount how many of the numbers from the first to the last
   */
  record NumbersUnchecked(Gap.Chain chain, long first, long last, long absentCount)
      implements GapEvent {}

  /**
   * A chain continues with this number, and its earlier state may have been removed for its age. A
   * loss directly before this number cannot be detected.
   */
  record ChainStateExpired(Gap.Chain chain, long number) implements GapEvent {}

  /**
   * An open or suspected gap is no longer in memory, because there are too many.
   *
   * @param isStillInStore whether the gap store still has it
   */
  record GapEvicted(Gap gap, boolean isStillInStore) implements GapEvent {}
}
