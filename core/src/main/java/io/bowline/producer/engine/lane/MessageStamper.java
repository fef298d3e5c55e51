// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.Message;
import io.bowline.message.Watermark;
import io.bowline.message.engine.StampCodec;
import io.bowline.message.engine.StampText;
import io.bowline.producer.engine.send.ProducerInstance;
import io.bowline.transport.Outgoing;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/** Writes the headers of one producer's messages. Thread-safe. */
final class MessageStamper {
  private static final byte[] NO_BODY = {};

  final ProducerInstance instance;
  private final StampCodec.Writer stampWriter;
  private final AtomicLong watermarkCount = new AtomicLong();

  MessageStamper(ProducerInstance instance) {
    this.instance = instance;
    stampWriter = StampCodec.writer(instance.source(), instance.epoch());
  }

  /**
   * The message as it is handed to the transport, at every attempt.
   *
   * @param stampBuffer a buffer for the header
   */
  Outgoing stampMessage(LaneSend send, LaneId laneId, StampText stampBuffer) {
    Message message = send.message;
    byte[] stamp =
        stampWriter.write(
            stampBuffer,
            send.id,
            send.keyNumber,
            send.stampedLaneNumber,
            send.digest,
            message.appendOrigin());
    return new Outgoing(
        send.id,
        laneId.topic(),
        laneId.lane(),
        send.key,
        new StampedHeaders(stamp, message.headers()),
        message.body(),
        message.raw());
  }

  /** The watermark as it is handed to the transport. */
  Outgoing buildWatermark(LaneId laneId, Watermark watermark) {
    String id = Long.toHexString(instance.epoch()) + "-w" + watermarkCount.incrementAndGet();
    Map<String, String> headers = Map.of(Watermark.HEADER, watermark.text());
    return new Outgoing(id, laneId.topic(), laneId.lane(), null, headers, NO_BODY);
  }
}
