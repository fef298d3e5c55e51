// SPDX-License-Identifier: Apache-2.0
package io.bowline.repair.engine;

import io.bowline.repair.engine.RecordedLetters.Fate;
import io.bowline.transport.engine.QueueInspection.QueueReport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives a message without an inbox row its verdict. The reasons are in {@code
 * docs/internals/decisions/verdicts.md}. Pure.
 */
final class MessageJudge {
  /** Whether the broker has a message. */
  enum Presence {
    PRESENT,
    ABSENT,
    UNKNOWN
  }

  /** What a group has recorded of one number. */
  enum NumberState {
    FILTERED,
    DISMISSED,
    /** Finished as a dead letter, or shed. */
    SET_ASIDE,
    FINISHED,
    /** In a reported gap. */
    LOST,
    UNFINISHED,
    /** Before the first number that the group has saved of its chain, or of an unknown chain. */
    UNSEEN,
    /** Of an unknown chain, in a lane whose old chains may have been deleted. */
    FORGOTTEN
  }

  /**
   * What a broker that shows no ids says about a lane.
   *
   * @param report null if the broker gives none
   */
  record LaneCount(long ready, boolean hasMembers, @Nullable QueueReport report) {}

  private MessageJudge() {}

  /**
   * Judges one send of a message that has no recorded letter.
   *
   * @param presence whether the broker has the unfinished numbers of its lane
   * @param ifUnexplained the verdict if an older member, which records no reasons, may have
   *     finished the message; otherwise null
   */
  static MessageVerdict judgeNumber(
      NumberState state, Supplier<Presence> presence, @Nullable MessageVerdict ifUnexplained) {
    return switch (state) {
      case FILTERED -> MessageVerdict.FILTERED;
      case DISMISSED -> MessageVerdict.DISMISSED;
      case SET_ASIDE -> MessageVerdict.NOT_CHECKED;
      case FINISHED -> ifUnexplained == null ? MessageVerdict.PASSED : ifUnexplained;
      case LOST -> MessageVerdict.MISSING;
      case UNFINISHED -> judgeUnfinished(presence.get());
      case UNSEEN, FORGOTTEN -> {
        MessageVerdict verdict = judgeUnfinished(presence.get());
        if (verdict == MessageVerdict.ON_ITS_WAY) {
          yield verdict;
        }
        if (ifUnexplained != null) {
          yield ifUnexplained;
        }
        yield state == NumberState.FORGOTTEN ? MessageVerdict.UNDECIDED : verdict;
      }
    };
  }

  private static MessageVerdict judgeUnfinished(Presence presence) {
    return switch (presence) {
      case PRESENT -> MessageVerdict.ON_ITS_WAY;
      case ABSENT -> MessageVerdict.MISSING;
      case UNKNOWN -> MessageVerdict.UNDECIDED;
    };
  }

  /**
   * Judges a message that has a recorded letter.
   *
   * @param letter whether the broker has the letter
   * @param replay whether the broker has a replayed or resent copy
   * @param mayBeHandled whether a listener may have handled the letter without a record
   */
  static MessageVerdict judgeLetter(
      Fate fate,
      Supplier<Presence> letter,
      Supplier<Presence> replay,
      Supplier<Boolean> mayBeHandled) {
    if (fate != Fate.OPEN) {
      return fate == Fate.DISCARDED ? MessageVerdict.DISCARDED : MessageVerdict.SET_ASIDE;
    }
    Presence inItsTopic = letter.get();
    if (inItsTopic == Presence.PRESENT) {
      return MessageVerdict.SET_ASIDE;
    }
    MessageVerdict ofCopy = judgeUnfinished(replay.get());
    if (ofCopy == MessageVerdict.ON_ITS_WAY) {
      return ofCopy;
    }
    if (mayBeHandled.get()) {
      return MessageVerdict.PASSED;
    }
    return inItsTopic == Presence.UNKNOWN ? MessageVerdict.UNDECIDED : ofCopy;
  }

  /**
   * Decides by counts whether a lane has an unfinished message.
   *
   * @param unfinished how many numbers all senders have sent to the lane that are not finished
   * @param isInReport whether the message is old enough for the lane's report to count it
   */
  static Presence judgeCount(LaneCount lane, LongSupplier unfinished, boolean isInReport) {
    QueueReport report = lane.report;
    if (lane.ready > 0) {
      // A member that works through the lane holds the first ones, and reports any that it skips.
      boolean isBeingRead = lane.hasMembers && (report == null || report.held() != 0);
      return isBeingRead || lane.ready >= unfinished.getAsLong()
          ? Presence.PRESENT
          : Presence.UNKNOWN;
    }
    if (report != null && !report.isInService()) {
      return Presence.UNKNOWN;
    }
    long reported = report == null ? -1 : report.messages();
    if (!lane.hasMembers) {
      return reported > 0 ? Presence.UNKNOWN : Presence.ABSENT;
    }
    if (reported > 0 && reported >= unfinished.getAsLong()) {
      return Presence.PRESENT;
    }
    return reported == 0 && isInReport ? Presence.ABSENT : Presence.UNKNOWN;
  }
}
