// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import org.jspecify.annotations.Nullable;

/**
 * A message with its verdict.
 *
 * @param key truncated to 255 characters; empty if it has none, or only the inbox knows it
 * @param at when it was sent, by its sender's clock. For an effect that the sender does not know,
 *     when it was applied, by that clock too; for a letter that no sender keeps, when it was
 *     recorded
 * @param original where it is kept; null if no sender keeps it
 * @param letter the reference of its recorded letter, if that has a copy
 * @param isBehindBacklog whether it is undecided since its lane has ready messages
 * @param wasPassedAgain whether the group has passed a resent copy too
 * @param neverArrived whether it is older than the group, which has no record of receiving it
 */
public record JudgedMessage(
    MessageVerdict verdict,
    String id,
    String key,
    long at,
    @Nullable Original original,
    @Nullable String letter,
    boolean isBehindBacklog,
    boolean wasPassedAgain,
    boolean neverArrived) {

  /** Whether it is missing, or undecided while its lane has no backlog. */
  public boolean isLacking() {
    return !isBehindBacklog
        && (verdict == MessageVerdict.MISSING || verdict == MessageVerdict.UNDECIDED);
  }

  /**
   * The row of a kept message.
   *
   * @param source of the producer that sent it; empty if that is not known
   */
  public record Original(Sender sender, long rowId, String source) {}
}
