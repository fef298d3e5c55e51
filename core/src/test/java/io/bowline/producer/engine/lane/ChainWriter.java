// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.LaneNumber;
import io.bowline.message.Message;
import io.bowline.producer.Outcome;
import io.bowline.producer.engine.send.SendAttemptTracker;
import io.bowline.retry.Retry;
import org.jspecify.annotations.Nullable;

/** The numbers that a producer gives the messages of one lane, for tests of those who read them. */
public final class ChainWriter {
  private final LaneSequenceAssigner chain;

  /** A message that was numbered. */
  public static final class Written {
    private final LaneSend send;

    private Written(LaneSend send) {
      this.send = send;
    }
  }

  /** A new chain. */
  public ChainWriter(int lane, long previousEpoch) {
    chain = new LaneSequenceAssigner(lane, previousEpoch);
  }

  /** A message is handed over. */
  public Written begin() {
    LaneSend send =
        new LaneSend(Message.to("t").key("k"), "id", new SendAttemptTracker(Retry.forever(), 0), 0);
    send.stampedLaneNumber = chain.assignNumber(send);
    return new Written(send);
  }

  /** Its number. */
  public LaneNumber number(Written written) {
    LaneNumber number = written.send.stampedLaneNumber;
    if (number == null) {
      throw new AssertionError("not numbered");
    }
    return number;
  }

  /** The broker has it. */
  public void confirmed(Written written) {
    chain.recordConfirm(written.send);
  }

  /** What a watermark says now; null for nothing. */
  public @Nullable LaneNumber mark() {
    return chain.numberForWatermark();
  }

  /** The broker has a watermark that says this. */
  public void reported(LaneNumber mark) {
    chain.clearAnnouncedVoidsAndStart(mark);
  }

  /** It was given up. */
  public void givenUp(Written written, Outcome outcome) {
    chain.releaseNumber(written.send, outcome);
  }
}
