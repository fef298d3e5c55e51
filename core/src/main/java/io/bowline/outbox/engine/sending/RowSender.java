// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.sending;

import io.bowline.message.LaneNumber;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.engine.deleting.ConfirmedNumbers;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.engine.RelayProducer;
import io.bowline.producer.engine.RelayProducer.Numbered;
import io.bowline.producer.engine.send.RunPlace;
import io.bowline.producer.engine.send.SendFuture;
import io.bowline.transport.TransportException;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes the rows of all lanes to the producer, with their numbers and traces. Thread-safe. */
public final class RowSender {
  private static final Logger log = LoggerFactory.getLogger(OutboxRelay.class);

  private final RelayProducer producer;
  private final RelayObservations observations;
  private final ConfirmedNumbers confirmedNumbers;
  private final String source;
  private final boolean hasKeySequences;
  private final boolean storeKeepsSentMessages;

  public RowSender(
      OutboxStore store,
      ProducerBuilder builder,
      RelayProducer producer,
      ConfirmedNumbers confirmedNumbers) {
    this.producer = producer;
    this.observations = new RelayObservations(builder.telemetry());
    this.confirmedNumbers = confirmedNumbers;
    this.source = builder.source();
    this.hasKeySequences = store.numbered();
    this.storeKeepsSentMessages = store.keepsSent();
  }

  /** Sends a message, and waits while the producer's window is full. Never throws. */
  public Sending send(OutboxRow row, @Nullable RunPlace place) {
    try {
      return observations.observeSend(
          row.message(),
          () ->
              lacksKeyNumber(row)
                  ? Sending.failed(new NoNumber())
                  : Sending.of(producer.send(toNumberedMessage(row, place))));
    } catch (RuntimeException | Error failure) {
      return Sending.failed(failure);
    }
  }

  /** Sends as many of the first rows as need no wait and no trace of their own. Never throws. */
  public List<Sending> sendWithoutBlocking(List<HandOvers.OfRow> rows) {
    List<Numbered> messages =
        rows.stream()
            .takeWhile(one -> !lacksKeyNumber(one.row()))
            .map(one -> toNumberedMessage(one.row(), one.positionInPipeline()))
            .toList();
    try {
      return observations
          .observeBatch(messages, () -> producer.sendWhatFitsWithoutWaiting(messages))
          .stream()
          .map(Sending::of)
          .toList();
    } catch (RuntimeException | Error failure) {
      return Collections.nCopies(messages.size(), Sending.failed(failure));
    }
  }

  private boolean needsKeyNumber(OutboxRow row) {
    return hasKeySequences && row.message().key().isPresent();
  }

  private boolean lacksKeyNumber(OutboxRow row) {
    return needsKeyNumber(row) && row.number() == 0;
  }

  private Numbered toNumberedMessage(OutboxRow row, @Nullable RunPlace place) {
    return needsKeyNumber(row)
        ? new Numbered(row.message(), row.number(), row.again(), place)
        : new Numbered(row.message(), 0, false, place);
  }

  /**
   * Prepares the transport, on the destination's thread, before several messages of a key are first
   * sent together.
   */
  public void queuePipeliningPreparation(Destination destination) {
    destination.sendQueue().add(() -> preparePipelining(destination));
  }

  private void preparePipelining(Destination destination) {
    try {
      producer.prepareRuns(destination.topic(), destination.lane());
    } catch (RuntimeException | Error failure) {
      log.debug("Runs to {} are sent without preparation", destination, failure);
    }
  }

  public boolean canPipelineWithinKey() {
    return producer.canPipelineKeyRuns();
  }

  /** Notes the lane number of a confirmed message, if the store keeps the message. */
  public void recordLaneNumber(OutboxRow row, Sending sending) {
    SendFuture sent = sending.producerFuture();
    if (storeKeepsSentMessages && sent != null) {
      LaneNumber number = sent.laneNumber();
      confirmedNumbers.queueForRecording(
          producer.chainIdOf(row.message().topic(), number.lane()),
          number.sequence(),
          Rows.messageId(row));
    }
  }

  /**
   * The reason for parking a refused message. Names the producer, since services may share an
   * outbox.
   */
  public String parkingReason(OutboxRow row, Throwable refusal) {
    if (refusal.getCause() instanceof TransportException broker && broker.isUnroutable()) {
      return RouteProbes.noRouteReason(row.message());
    }
    return "Refused to producer " + source + ": " + refusal.getMessage();
  }
}
