// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.LaneNumber;
import io.bowline.message.Watermark;
import io.bowline.producer.engine.lane.WatermarkSchedule.WatermarkIntervals;
import io.bowline.producer.engine.send.ProducerInstance;
import java.util.concurrent.CompletableFuture;

/**
 * Writes the watermarks of one lane, in order with its messages, under the lock of the lane.
 * Thread-safe.
 */
final class LaneWatermarkSender {
  private static final CompletableFuture<Void> NO_WATERMARK_SENT =
      CompletableFuture.completedFuture(null);

  final LaneId id;
  private final LaneSender lane;
  private final LaneSequenceAssigner sequenceAssigner;
  private final SendDispatcher dispatcher;
  private final WatermarkSchedule schedule = new WatermarkSchedule();

  LaneWatermarkSender(
      LaneId id,
      LaneSender lane,
      LaneSequenceAssigner sequenceAssigner,
      SendDispatcher dispatcher) {
    this.id = id;
    this.lane = lane;
    this.sequenceAssigner = sequenceAssigner;
    this.dispatcher = dispatcher;
  }

  /** Hands over a watermark if one is due. */
  void sendIfDue(WatermarkIntervals pace) {
    lane.acquireLock();
    try {
      LaneNumber number = sequenceAssigner.numberForWatermark();
      if (number != null && schedule.beginIfDue(number, pace, dispatcher.clock.nanos())) {
        var _ = sendWatermark(number, pace, false);
      }
    } finally {
      lane.releaseLock();
    }
  }

  /** Hands over the last watermark if the lane was used; completes when its result is known. */
  CompletableFuture<Void> sendFinalWatermark(WatermarkIntervals pace) {
    lane.acquireLock();
    try {
      LaneNumber number = sequenceAssigner.numberForWatermark();
      return number == null ? NO_WATERMARK_SENT : sendWatermark(number, pace, true);
    } finally {
      lane.releaseLock();
    }
  }

  /** The last number such that it and all earlier ones have their outcome; 0 for none. */
  long resolvedUpTo() {
    lane.acquireLock();
    try {
      LaneNumber number = sequenceAssigner.numberForWatermark();
      return number == null ? 0 : number.promised();
    } finally {
      lane.releaseLock();
    }
  }

  private CompletableFuture<Void> sendWatermark(
      LaneNumber number, WatermarkIntervals pace, boolean isFinal) {
    ProducerInstance by = dispatcher.stamper.instance;
    long now = dispatcher.clock.millis();
    Watermark mark =
        new Watermark(by.source(), by.epoch(), number, now, pace.maxIntervalMillis(), isFinal);
    return dispatcher.sendWatermark(id, mark, stored -> recordResult(number, stored));
  }

  private void recordResult(LaneNumber number, boolean stored) {
    lane.acquireLock();
    try {
      if (stored) {
        schedule.recordConfirm(number);
        sequenceAssigner.clearAnnouncedVoidsAndStart(number);
      } else {
        schedule.recordFailure();
      }
    } finally {
      lane.releaseLock();
    }
  }
}
