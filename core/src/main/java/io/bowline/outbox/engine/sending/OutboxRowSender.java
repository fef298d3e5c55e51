// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.message.LaneNumber;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.engine.deleting.SentLaneNumberRecorder;
import io.bowline.producer.engine.ProducerInternals;
import io.bowline.producer.engine.RelayProducer;
import io.bowline.producer.engine.RelayProducer.NumberedMessage;
import io.bowline.producer.engine.send.KeyPipelinePosition;
import io.bowline.producer.engine.send.SendFuture;
import io.bowline.transport.TransportException;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the rows of all lanes to the producer, with their numbers and traces. Thread-safe. */
public final class OutboxRowSender {
  private static final Logger log = LoggerFactory.getLogger(OutboxRelay.class);

  private final RelayProducer producer;
  private final RelayObservations observations;
  private final SentLaneNumberRecorder laneNumberRecorder;
  private final String source;
  private final boolean hasKeySequences;
  private final boolean storeKeepsSentMessages;

  public OutboxRowSender(
      OutboxStore store,
      ProducerInternals builder,
      RelayProducer producer,
      SentLaneNumberRecorder laneNumberRecorder) {
    this.producer = producer;
    this.observations = new RelayObservations(builder.broker().telemetry());
    this.laneNumberRecorder = laneNumberRecorder;
    this.source = builder.source();
    this.hasKeySequences = store.numbered();
    this.storeKeepsSentMessages = store.keepsSent();
  }

  /** Sends a message, and waits while the producer's window is full. Never throws. */
  public StartedRowSend send(OutboxRow row, @Nullable KeyPipelinePosition positionInPipeline) {
    try {
      return observations.observeSend(
          row.message(),
          () ->
              lacksKeyNumber(row)
                  ? StartedRowSend.failed(new NoNumber())
                  : StartedRowSend.of(producer.send(toNumberedMessage(row, positionInPipeline))));
    } catch (RuntimeException | Error failure) {
      return StartedRowSend.failed(failure);
    }
  }

  /** Sends as many of the first rows as need no wait and no trace of their own. Never throws. */
  public List<StartedRowSend> sendWithoutBlocking(List<DestinationSendQueue.QueuedRowSend> rows) {
    List<NumberedMessage> messages =
        rows.stream()
            .takeWhile(one -> !lacksKeyNumber(one.row()))
            .map(one -> toNumberedMessage(one.row(), one.positionInPipeline()))
            .toList();
    try {
      return observations
          .observeBatch(messages, () -> producer.sendWhatFitsWithoutWaiting(messages))
          .stream()
          .map(StartedRowSend::of)
          .toList();
    } catch (RuntimeException | Error failure) {
      return Collections.nCopies(messages.size(), StartedRowSend.failed(failure));
    }
  }

  private boolean needsKeyNumber(OutboxRow row) {
    return hasKeySequences && row.message().key().isPresent();
  }

  private boolean lacksKeyNumber(OutboxRow row) {
    return needsKeyNumber(row) && row.number() == 0;
  }

  private NumberedMessage toNumberedMessage(
      OutboxRow row, @Nullable KeyPipelinePosition positionInPipeline) {
    // Its inbox row would be unknown to an outbox of the same source that keeps its messages.
    Message message = storeKeepsSentMessages ? row.message() : row.message().withAppendOrigin(null);
    return needsKeyNumber(row)
        ? new NumberedMessage(message, row.number(), row.again(), positionInPipeline)
        : new NumberedMessage(message, 0, false, positionInPipeline);
  }

  /**
   * Prepares the transport, on the destination's thread, before several messages of a key are first
   * sent together.
   */
  public void queuePipeliningPreparation(RelayDestination destination) {
    destination.sendQueue().add(() -> preparePipelining(destination));
  }

  private void preparePipelining(RelayDestination destination) {
    try {
      producer.prepareLaneForPipelining(destination.topic(), destination.lane());
    } catch (RuntimeException | Error failure) {
      log.debug("Runs to {} are sent without preparation", destination, failure);
    }
  }

  public boolean canPipelineWithinKey() {
    return producer.canPipelineSendsOfKey();
  }

  /** Notes the lane number of a confirmed message, if the store keeps the message. */
  public void recordLaneNumber(OutboxRow row, StartedRowSend sending) {
    SendFuture sent = sending.producerFuture();
    if (storeKeepsSentMessages && sent != null) {
      LaneNumber number = sent.laneNumber();
      laneNumberRecorder.queueForRecording(
          producer.chainIdOf(row.message().topic(), number.lane()),
          number.sequence(),
          OutboxRowAccessors.messageId(row));
    }
  }

  /**
   * The reason for parking a refused message. Names the producer, since services may share an
   * outbox.
   */
  public String parkingReason(OutboxRow row, Throwable refusal) {
    if (refusal.getCause() instanceof TransportException broker && broker.isUnroutable()) {
      return UnroutableKeyRetrier.noRouteReason(row.message());
    }
    return "Refused to producer " + source + ": " + refusal.getMessage();
  }
}
