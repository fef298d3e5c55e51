// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine.lane;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.sending.BrokerContact;
import io.bowline.outbox.engine.sending.Destination;
import io.bowline.outbox.engine.sending.Destinations;
import io.bowline.outbox.engine.sending.HandOvers;
import io.bowline.outbox.engine.sending.NoNumber;
import io.bowline.outbox.engine.sending.OrderKey;
import io.bowline.outbox.engine.sending.RowSender;
import io.bowline.outbox.engine.sending.Rows;
import io.bowline.outbox.engine.sending.Sending;
import io.bowline.outbox.engine.sending.Stall;
import io.bowline.producer.SendException;
import io.bowline.producer.engine.send.RunPlace;
import io.bowline.transport.TransportException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Starts the attempts to send rows, for all lanes, and handles their results. Thread-safe. */
public final class RowAttempts {
  private final RowSender sender;
  private final Destinations destinations;
  private final BrokerContact contact;
  private final RelayLog log;
  private final LongSupplier nanos;

  public RowAttempts(
      RowSender sender,
      Destinations destinations,
      BrokerContact contact,
      RelayLog log,
      LongSupplier nanos) {
    this.sender = sender;
    this.destinations = destinations;
    this.contact = contact;
    this.log = log;
    this.nanos = nanos;
  }

  /** Queues an attempt for each row of a run at its destination. */
  void handOverRun(
      SendingLane lane,
      LaneLease lease,
      List<OutboxRow> run,
      Destination destination,
      Executor firstBatch) {
    List<RunPlace> places = run.size() > 1 ? RunPlace.ofRun(run.size()) : null;
    if (places != null) {
      destination.beforeFirstRun(sender::prepareRuns);
    }
    for (int i = 0; i < run.size(); i++) {
      RunPlace place = places == null ? null : places.get(i);
      destination
          .handOvers()
          .add(new RowAttempt(lane, lease, run.get(i), place, destination), firstBatch);
    }
  }

  /** One attempt to send a row. The result is reported to the row's lane, from any thread. */
  final class RowAttempt implements HandOvers.OfRow {
    private final SendingLane lane;
    private final LaneLease lease;
    private final OutboxRow row;
    private final @Nullable RunPlace place;
    private final OrderKey key;
    private final Destination destination;

    RowAttempt(
        SendingLane lane,
        LaneLease lease,
        OutboxRow row,
        @Nullable RunPlace place,
        Destination destination) {
      this.lane = lane;
      this.lease = lease;
      this.row = row;
      this.place = place;
      this.key = OrderKey.of(row);
      this.destination = destination;
    }

    @Override
    public OutboxRow row() {
      return row;
    }

    @Override
    public @Nullable RunPlace placeInRun() {
      return place;
    }

    @Override
    public boolean isWanted() {
      boolean wanted = lane.canSend(lease) && destination.canStillSend(key) && !isCancelled();
      if (!wanted) {
        cancelRestOfRun(); // before giveBack, since another thread may dequeue the run's next row
      }
      return wanted;
    }

    private boolean isCancelled() {
      return place != null && place.isCancelled();
    }

    private void cancelRestOfRun() {
      if (place != null) {
        place.cancelRestOfRun();
      }
    }

    @Override
    public void returnUnsent() {
      long now = nanos.getAsLong();
      destination.releaseInFlight(key, now);
      lane.postEvent(queue -> queue.recordFailure(row.id(), now));
    }

    @Override
    public void send() {
      watchResult(sender.send(row, place));
    }

    @Override
    public void watchResult(Sending sending) {
      var unused =
          sending
              .result()
              .whenComplete(
                  (receipt, failure) -> {
                    handleResult(sending, failure);
                    if (receipt != null && !destination.isKnownLane(receipt.lane())) {
                      destinations.recountLanes(destination.topic());
                    }
                  });
    }

    private void handleResult(Sending sending, @Nullable Throwable failure) {
      long now = nanos.getAsLong();
      if (failure == null) {
        if (sender.sendsRuns()) {
          destination.recordStored(Rows.sizeWithHeaders(row));
        }
        destination.recordConfirm(now);
        contact.recordConfirm(destination.topic(), now);
        sender.recordLaneNumber(row, sending);
        lane.recordConfirm(row.id(), now);
      } else {
        cancelRestOfRun();
        handleFailure(sending, failure, now);
      }
    }

    private void handleFailure(Sending sending, Throwable failure, long now) {
      if (isCausedByMessage(failure)) {
        destination.recordRefusal();
      }
      if (sending.numberChecked() && !sending.isNumberUsed(failure)) {
        log.expectNumberReuse(row);
      }
      if (isCancelled() || (place != null && isCausedByMessage(failure))) {
        returnUnsent(); // a key is parked only if its first row is refused outside a run
      } else if (!lane.isRelayClosing() && sending.isNumberUsed(failure)) {
        // A failed attempt or a restore reused the number. An unchanged retry would block the key.
        destination.releaseInFlight(key, now);
        log.logNumberUsed(row);
        lane.postEvent(queue -> queue.recordNumberUsed(row.id(), now));
      } else if (isCausedByMessage(failure)) {
        destination.releaseInFlight(key, now);
        lane.postEvent(queue -> queue.recordRefusal(row.id(), sender.parkingReason(row, failure)));
      } else {
        String cause = Stall.causeOf(failure);
        destination.recordFailure(key, cause, now);
        log.logNotSent(lease.lane(), destination, failure);
        lane.postEvent(queue -> queue.recordFailure(row.id(), cause, now));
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
