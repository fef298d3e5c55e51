// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.LaneNumber;
import io.bowline.message.Watermark;
import io.bowline.producer.engine.lane.WatermarkSchedule.Pace;
import io.bowline.producer.engine.send.ProducerInstance;
import java.util.concurrent.CompletableFuture;

/**
 * Writes the watermarks of one lane, in order with its messages, under the lock of the lane.
 * Thread-safe.
 */
final class LaneWatermarks {
  private static final CompletableFuture<Void> NOTHING = CompletableFuture.completedFuture(null);

  final LaneId id;
  private final LaneSender lane;
  private final LaneChain chain;
  private final SendDispatcher dispatcher;
  private final WatermarkSchedule marks = new WatermarkSchedule();

  LaneWatermarks(LaneId id, LaneSender lane, LaneChain chain, SendDispatcher dispatcher) {
    this.id = id;
    this.lane = lane;
    this.chain = chain;
    this.dispatcher = dispatcher;
  }

  /** Hands over a watermark if one is due. */
  void mark(Pace pace) {
    lane.enter();
    try {
      LaneNumber number = chain.watermark();
      if (number != null && marks.begins(number, pace, dispatcher.clock.nanos())) {
        var unused = give(number, pace, false);
      }
    } finally {
      lane.leave();
    }
  }

  /** Hands over the last watermark if the lane was used; completes when its result is known. */
  CompletableFuture<Void> markLast(Pace pace) {
    lane.enter();
    try {
      LaneNumber number = chain.watermark();
      return number == null ? NOTHING : give(number, pace, true);
    } finally {
      lane.leave();
    }
  }

  /** The last number such that it and all earlier ones have their outcome; 0 for none. */
  long promised() {
    lane.enter();
    try {
      LaneNumber number = chain.watermark();
      return number == null ? 0 : number.promised();
    } finally {
      lane.leave();
    }
  }

  private CompletableFuture<Void> give(LaneNumber number, Pace pace, boolean last) {
    ProducerInstance by = dispatcher.stamping.instance;
    long now = dispatcher.clock.millis();
    Watermark mark = new Watermark(by.source(), by.epoch(), number, now, pace.withinMillis(), last);
    return dispatcher.mark(id, mark, stored -> ended(number, stored));
  }

  private void ended(LaneNumber number, boolean stored) {
    lane.enter();
    try {
      if (stored) {
        marks.confirmed(number);
        chain.announced(number);
      } else {
        marks.failed();
      }
    } finally {
      lane.leave();
    }
  }
}
