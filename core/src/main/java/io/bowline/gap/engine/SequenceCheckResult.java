// SPDX-License-Identifier: Apache-2.0
package io.bowline.gap.engine;

/** What the number of an arriving message shows. */
public enum SequenceCheckResult {
  /** The message has no lane number: it was sent by another client or an older producer. */
  UNNUMBERED,
  /** The message has the next expected number. */
  IN_ORDER,
  /** The message's sequence number is higher than expected: earlier numbers have not arrived. */
  AHEAD,
  /** The message arrives for the first time, after later ones; it is no duplicate. */
  LATE,
  /** The message's number arrived before. */
  DUPLICATE,
  /** The first message of its producer here: earlier ones are not expected. */
  BASELINE,
  /** The message precedes the first one that arrived here, so nothing is known about it. */
  BEFORE_BASELINE,
  /** The first message of a producer instance that replaces a known one. */
  RESTARTED,
  /**
   * A new message of a producer instance that another one has replaced: it should no longer run.
   */
  ZOMBIE,
  /** The message is in another lane than its producer chose, so its number shows nothing. */
  OTHER_LANE
}
