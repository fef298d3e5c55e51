// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.LaneNumber;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.engine.NumberSet;
import io.bowline.producer.Outcome;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The sequence numbers of one lane. A number is assigned with the first attempt, kept through all
 * retries, and voided if its message is given up. Each message says up to where all earlier ones
 * have their outcome, so that consumers do not report one that is only being retried. Guarded by
 * the lock of its lane, except {@link #tryConfirmInOrder}. Pure.
 */
final class LaneChain {
  /**
   * The most ranges of voided numbers that wait to be announced; beyond that the sequence starts
   * anew.
   */
  static final int MAX_VOIDED = 1_024;

  private final int lane;
  private final long previousEpoch;

  private final UnconfirmedNumbers open = new UnconfirmedNumbers();

  /** The numbers of messages that were given up, until a confirmed message has announced them. */
  private final NumberSet voided = new NumberSet();

  private long opens = 1;

  /**
   * Starts a sequence at number 1.
   *
   * @param previousEpoch the epoch that the producer follows, or {@link LaneNumber#NOT_KNOWN}
   */
  LaneChain(int lane, long previousEpoch) {
    this.lane = lane;
    this.previousEpoch = previousEpoch;
  }

  /** Assigns the next number to a message. */
  LaneNumber assignNumber(LaneSend send) {
    long number = open.last() + 1;
    long notPromised = firstUnpromised(number);
    LaneNumber given = toLaneNumber(number, number - notPromised, voidedToAnnounce());
    send.laneSequence = number;
    open.add(number, send, opens != 0 || !voided.isEmpty());
    return given;
  }

  /** The numbers for a watermark, which are those of the next message; null before the first. */
  @Nullable LaneNumber watermark() {
    long number = open.last() + 1;
    return number == 1
        ? null
        : toLaneNumber(number, number - firstUnpromised(number), voidedToAnnounce());
  }

  private LaneNumber toLaneNumber(long number, long open, List<Range> announced) {
    long before = opens == 0 ? LaneNumber.NOT_KNOWN : previousEpoch;
    return new LaneNumber(lane, number, open, announced, opens, before);
  }

  /** The first number that has no outcome, or is voided and does not fit into one message. */
  private long firstUnpromised(long next) {
    long first = Math.min(next, open.first());
    return voided.count() > LaneNumber.MAX_VOIDED
        ? Math.min(first, voided.from(LaneNumber.MAX_VOIDED))
        : first;
  }

  private List<Range> voidedToAnnounce() {
    return voided.isEmpty() ? List.of() : voided.ranges(LaneNumber.MAX_VOIDED);
  }

  /**
   * Records the confirm of the first unconfirmed message; the next thread with the lock applies the
   * rest by {@link #applyConfirms}. Returns false, and changes nothing, if it is not the first.
   */
  boolean tryConfirmInOrder(LaneSend send) {
    return open.endFirst(send.laneSequence);
  }

  /** Whether {@link #applyConfirms} has work to do. */
  boolean isBehind() {
    return open.isBehind();
  }

  /** Applies what was {@linkplain #tryConfirmInOrder confirmed in order} since the last call. */
  void applyConfirms(UnconfirmedNumbers.Settling to) {
    open.applyConfirms(to);
  }

  /**
   * Records a failed attempt, so that a later confirm of the message also updates its retry state.
   */
  void recordFailure(LaneSend send) {
    open.markSpecial(send.laneSequence, send);
  }

  private boolean isOpen(LaneSend send) {
    return send.laneSequence != 0 && !open.hasEnded(send.laneSequence);
  }

  /** Whether the message was confirmed in order, and its key has recorded that. */
  boolean isOver(LaneSend send) {
    return send.laneSequence != 0 && open.isSettled(send.laneSequence);
  }

  /** Records a confirm: consumers know what this message says about others. */
  void recordConfirm(LaneSend send) {
    if (isOpen(send)) {
      open.end(send.laneSequence);
      forgetAnnounced(send);
    }
  }

  /** Forgets what a confirmed message has announced. */
  void forgetAnnounced(LaneSend send) {
    send.laneSequence = 0;
    if (send.laneNumber != null) {
      forgetAnnounced(send.laneNumber);
    }
  }

  /** Forgets what a stored message or watermark has announced. */
  void forgetAnnounced(LaneNumber number) {
    if (opens != 0 && number.opens() == opens) {
      opens = 0;
    }
    for (Range range : number.voided()) {
      voided.remove(range.from(), range.to());
    }
  }

  /**
   * Gives up a message. If it never reached the broker and has the last number, the next message
   * gets that number; otherwise a later message declares it void.
   */
  void releaseNumber(LaneSend send, Outcome outcome) {
    if (!isOpen(send)) {
      return;
    }
    long number = send.laneSequence;
    send.laneSequence = 0;
    if (outcome == Outcome.REJECTED && number == open.last()) {
      open.takeBack();
    } else {
      open.end(number);
      voidNumber(number);
    }
  }

  private void voidNumber(long number) {
    voided.add(number, number);
    if (voided.count() > MAX_VOIDED) {
      voided.clear();
      opens = open.last() + 1;
    }
  }
}
