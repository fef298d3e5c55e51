// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.LaneNumber;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.NumberRangeSet;
import io.bowline.producer.Outcome;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The sequence numbers of one lane. A number is assigned with the first attempt, kept through all
 * retries, and voided if its message is given up. Each message says up to where all earlier ones
 * have their outcome, so that consumers do not report one that is only being retried. Guarded by
 * the lock of its lane, except {@link #tryConfirmInOrder}. Pure.
 */
final class LaneSequenceAssigner {
  /**
   * The most ranges of voided numbers that wait to be announced; beyond that the sequence starts
   * anew.
   */
  static final int MAX_VOIDED_RANGES = 1_024;

  private final int lane;
  private final long previousEpoch;

  private final UnconfirmedSequenceTracker unconfirmedNumbers = new UnconfirmedSequenceTracker();

  /** The numbers of messages that were given up, until a confirmed message has announced them. */
  private final NumberRangeSet voidedNumbers = new NumberRangeSet();

  private long unannouncedStartNumber = 1;

  /**
   * Starts a sequence at number 1.
   *
   * @param previousEpoch the epoch that the producer follows, or {@link LaneNumber#NOT_KNOWN}
   */
  LaneSequenceAssigner(int lane, long previousEpoch) {
    this.lane = lane;
    this.previousEpoch = previousEpoch;
  }

  /** Assigns the next number to a message. */
  LaneNumber assignNumber(LaneSend send) {
    long number = unconfirmedNumbers.lastAssigned() + 1;
    long notPromised = firstUnresolvedOrUnannounced(number);
    LaneNumber given = toLaneNumber(number, number - notPromised, voidedToAnnounce());
    send.laneSequence = number;
    unconfirmedNumbers.add(number, send, unannouncedStartNumber != 0 || !voidedNumbers.isEmpty());
    return given;
  }

  /** The numbers for a watermark, which are those of the next message; null before the first. */
  @Nullable LaneNumber numberForWatermark() {
    long number = unconfirmedNumbers.lastAssigned() + 1;
    return number == 1
        ? null
        : toLaneNumber(number, number - firstUnresolvedOrUnannounced(number), voidedToAnnounce());
  }

  private LaneNumber toLaneNumber(long number, long unresolvedSpan, List<Range> voidedRanges) {
    long before = unannouncedStartNumber == 0 ? LaneNumber.NOT_KNOWN : previousEpoch;
    return new LaneNumber(
        lane, number, unresolvedSpan, voidedRanges, unannouncedStartNumber, before);
  }

  /** The first number that has no outcome, or is voided and does not fit into one message. */
  private long firstUnresolvedOrUnannounced(long nextNumber) {
    long first = Math.min(nextNumber, unconfirmedNumbers.firstWithoutOutcome());
    return voidedNumbers.rangeCount() > LaneNumber.MAX_VOIDED
        ? Math.min(first, voidedNumbers.rangeStart(LaneNumber.MAX_VOIDED))
        : first;
  }

  private List<Range> voidedToAnnounce() {
    return voidedNumbers.isEmpty() ? List.of() : voidedNumbers.lowestRanges(LaneNumber.MAX_VOIDED);
  }

  /**
   * Records the confirm of the first unconfirmed message; the next thread with the lock applies the
   * rest by {@link #applyConfirms}. Returns false, and changes nothing, if it is not the first.
   */
  boolean tryConfirmInOrder(LaneSend send) {
    return unconfirmedNumbers.resolveIfOldest(send.laneSequence);
  }

  /** Whether {@link #applyConfirms} has work to do. */
  boolean hasUnappliedConfirms() {
    return unconfirmedNumbers.hasUnappliedConfirms();
  }

  /** Applies what was {@linkplain #tryConfirmInOrder confirmed in order} since the last call. */
  void applyConfirms(UnconfirmedSequenceTracker.ConfirmApplier confirmTarget) {
    unconfirmedNumbers.applyConfirms(confirmTarget);
  }

  /**
   * Records a failed attempt, so that a later confirm of the message also updates its retry state.
   */
  void recordFailure(LaneSend send) {
    unconfirmedNumbers.keepSendForConfirm(send.laneSequence, send);
  }

  private boolean isAwaitingOutcome(LaneSend send) {
    return send.laneSequence != 0 && !unconfirmedNumbers.isResolved(send.laneSequence);
  }

  /** Whether the message was confirmed in order, and its key has recorded that. */
  boolean isConfirmApplied(LaneSend send) {
    return send.laneSequence != 0 && unconfirmedNumbers.isConfirmApplied(send.laneSequence);
  }

  /**
   * Records the confirm of a message. The voided numbers that its stamp announced need not be
   * announced again.
   */
  void recordConfirm(LaneSend send) {
    if (isAwaitingOutcome(send)) {
      unconfirmedNumbers.resolveNumber(send.laneSequence);
      clearAnnouncedVoidsAndStart(send);
    }
  }

  /** Forgets what a confirmed message has announced. */
  void clearAnnouncedVoidsAndStart(LaneSend send) {
    send.laneSequence = 0;
    if (send.stampedLaneNumber != null) {
      clearAnnouncedVoidsAndStart(send.stampedLaneNumber);
    }
  }

  /** Forgets what a stored message or watermark has announced. */
  void clearAnnouncedVoidsAndStart(LaneNumber number) {
    if (unannouncedStartNumber != 0 && number.opens() == unannouncedStartNumber) {
      unannouncedStartNumber = 0;
    }
    for (Range range : number.voided()) {
      voidedNumbers.remove(range.from(), range.to());
    }
  }

  /**
   * Gives up a message. If it never reached the broker and has the last number, the next message
   * gets that number; otherwise a later message declares it void.
   */
  void releaseNumber(LaneSend send, Outcome outcome) {
    if (!isAwaitingOutcome(send)) {
      return;
    }
    long number = send.laneSequence;
    send.laneSequence = 0;
    if (outcome == Outcome.REJECTED && number == unconfirmedNumbers.lastAssigned()) {
      unconfirmedNumbers.takeBackLastNumber();
    } else {
      unconfirmedNumbers.resolveNumber(number);
      voidNumber(number);
    }
  }

  private void voidNumber(long number) {
    voidedNumbers.add(number, number);
    if (voidedNumbers.rangeCount() > MAX_VOIDED_RANGES) {
      voidedNumbers.clear();
      unannouncedStartNumber = unconfirmedNumbers.lastAssigned() + 1;
    }
  }
}
