// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.sending.DestinationSendQueue;
import io.bowline.outbox.engine.sending.NoNumber;
import io.bowline.outbox.engine.sending.OutboxRowAccessors;
import io.bowline.outbox.engine.sending.OutboxRowSender;
import io.bowline.outbox.engine.sending.RelayBrokerReachability;
import io.bowline.outbox.engine.sending.RelayDestination;
import io.bowline.outbox.engine.sending.RelayDestinationRegistry;
import io.bowline.outbox.engine.sending.RelaySendStall;
import io.bowline.outbox.engine.sending.RowOrderingKey;
import io.bowline.outbox.engine.sending.StartedRowSend;
import io.bowline.producer.SendException;
import io.bowline.producer.engine.send.KeyPipelinePosition;
import io.bowline.transport.TransportException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Starts the attempts to send rows, for all lanes, and handles their results. Thread-safe. */
public final class RowSendDispatcher {
  private final OutboxRowSender sender;
  private final RelayDestinationRegistry destinations;
  private final RelayBrokerReachability brokerReachability;
  private final RelayWarningLog log;
  private final LongSupplier nanoClock;

  public RowSendDispatcher(
      OutboxRowSender sender,
      RelayDestinationRegistry destinations,
      RelayBrokerReachability brokerReachability,
      RelayWarningLog log,
      LongSupplier nanoClock) {
    this.sender = sender;
    this.destinations = destinations;
    this.brokerReachability = brokerReachability;
    this.log = log;
    this.nanoClock = nanoClock;
  }

  /** Queues a send attempt at the destination for each of these consecutive rows of one key. */
  void queueRowsForSending(
      RelayLaneSendCallbacks lane,
      LaneLease lease,
      List<OutboxRow> rowsOfOneKey,
      RelayDestination destination,
      Executor firstBatchExecutor) {
    List<KeyPipelinePosition> places =
        rowsOfOneKey.size() > 1 ? KeyPipelinePosition.createPositions(rowsOfOneKey.size()) : null;
    if (places != null) {
      destination.prepareOnceForPipelining(sender::queuePipeliningPreparation);
    }
    for (int i = 0; i < rowsOfOneKey.size(); i++) {
      KeyPipelinePosition place = places == null ? null : places.get(i);
      destination
          .sendQueue()
          .add(
              new RowSendAttempt(lane, lease, rowsOfOneKey.get(i), place, destination),
              firstBatchExecutor);
    }
  }

  /** One attempt to send a row. The result is reported to the row's lane, from any thread. */
  final class RowSendAttempt implements DestinationSendQueue.QueuedRowSend {
    private final RelayLaneSendCallbacks lane;
    private final LaneLease lease;
    private final OutboxRow row;
    private final @Nullable KeyPipelinePosition positionInPipeline;
    private final RowOrderingKey key;
    private final RelayDestination destination;

    RowSendAttempt(
        RelayLaneSendCallbacks lane,
        LaneLease lease,
        OutboxRow row,
        @Nullable KeyPipelinePosition positionInPipeline,
        RelayDestination destination) {
      this.lane = lane;
      this.lease = lease;
      this.row = row;
      this.positionInPipeline = positionInPipeline;
      this.key = RowOrderingKey.of(row);
      this.destination = destination;
    }

    @Override
    public OutboxRow row() {
      return row;
    }

    @Override
    public @Nullable KeyPipelinePosition positionInPipeline() {
      return positionInPipeline;
    }

    @Override
    public boolean shouldStillSend() {
      boolean wanted = lane.canSend(lease) && destination.canStillSend(key) && !isCancelled();
      if (!wanted) {
        // Cancel before the row is returned unsent, since another thread may dequeue the key's
        // next row.
        cancelLaterPipelinedRows();
      }
      return wanted;
    }

    private boolean isCancelled() {
      return positionInPipeline != null && positionInPipeline.isCancelled();
    }

    private void cancelLaterPipelinedRows() {
      if (positionInPipeline != null) {
        positionInPipeline.cancelLaterSends();
      }
    }

    @Override
    public void returnUnsent() {
      long now = nanoClock.getAsLong();
      destination.releaseInFlight(key, now);
      lane.postQueueUpdate(queue -> queue.recordFailure(row.id(), now));
    }

    @Override
    public void send() {
      watchResult(sender.send(row, positionInPipeline));
    }

    @Override
    public void watchResult(StartedRowSend sending) {
      var _ =
          sending
              .result()
              .whenComplete((receipt, failure) -> {
                handleResult(sending, failure);
                if (receipt != null && !destination.hadLaneAtLookup(receipt.lane())) {
                  destinations.recountLanesInBackground(destination.topic());
                }
              });
    }

    private void handleResult(StartedRowSend sending, @Nullable Throwable failure) {
      long now = nanoClock.getAsLong();
      if (failure == null) {
        if (sender.canPipelineWithinKey()) {
          destination.recordConfirmedSize(OutboxRowAccessors.sizeWithHeaders(row));
        }
        destination.recordConfirm(now);
        brokerReachability.recordConfirm(destination.topic(), now);
        sender.recordLaneNumber(row, sending);
        lane.recordConfirm(row.id(), now);
      } else {
        cancelLaterPipelinedRows();
        handleFailure(sending, failure, now);
      }
    }

    private void handleFailure(StartedRowSend sending, Throwable failure, long nowNanos) {
      if (isCausedByMessage(failure)) {
        destination.resetLargestConfirmedSize();
      }
      if (sending.keyNumberChecked() && !sending.isKeyNumberReuse(failure)) {
        log.expectNumberReuse(row);
      }
      if (isCancelled() || (positionInPipeline != null && isCausedByMessage(failure))) {
        returnUnsent(); // a key is parked only if its first row is refused when sent alone
      } else if (!lane.isRelayClosing() && sending.isKeyNumberReuse(failure)) {
        // The key number was already used, by a failed attempt or before a restore of the
        // database. An unchanged retry would fail again and block the key.
        destination.releaseInFlight(key, nowNanos);
        log.warnOfUnexpectedNumberReuse(row);
        lane.postQueueUpdate(queue -> queue.retryWithReusedKeyNumber(row.id(), nowNanos));
      } else if (isCausedByMessage(failure)) {
        destination.releaseInFlight(key, nowNanos);
        lane.postQueueUpdate(
            queue -> queue.recordRefusal(row.id(), sender.parkingReason(row, failure)));
      } else {
        String cause = RelaySendStall.causeOf(failure);
        destination.recordFailure(key, cause, nowNanos);
        log.logNotSent(lease.lane(), destination, failure);
        lane.postQueueUpdate(queue -> queue.recordFailure(row.id(), cause, nowNanos));
      }
    }
  }

  private static boolean isCausedByMessage(Throwable failure) {
    return failure instanceof NoNumber
        || (failure instanceof SendException send
            && send.isRefused()
            && send.getCause() instanceof TransportException broker
            && broker.isOfMessage());
  }
}
