// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

import io.bowline.gap.Gap;

/** What a detector has to report. */
public sealed interface GapNews {
  /** Messages are lost. */
  record Found(Gap gap) implements GapNews {}

  /** A gap that was found before has another state, or names a further key. */
  record Changed(Gap gap) implements GapNews {}

  /**
   * Some numbers between the first messages of a chain have not arrived. They may lie before the
   * group's first message, so they are no gap.
   *
   * @param absent how many of the numbers from the first to the last
   */
  record Unchecked(Gap.Chain chain, long first, long last, long absent) implements GapNews {}
}
