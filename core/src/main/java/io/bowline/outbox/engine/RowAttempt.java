// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.producer.SendException;
import io.bowline.producer.engine.send.RunPlace;
import io.bowline.transport.TransportException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One row on its way to the broker. Its result is reported to its lane, from any thread. */
final class RowAttempt implements HandOvers.OfRow {
  private final RelayLane lane;
  private final RelayParts parts;
  private final LaneLease lease;
  private final OutboxRow row;
  private final @Nullable RunPlace place;
  private final OrderKey key;
  private final Destination destination;

  RowAttempt(
      RelayLane lane,
      RelayParts parts,
      LaneLease lease,
      OutboxRow row,
      @Nullable RunPlace place,
      Destination destination) {
    this.lane = lane;
    this.parts = parts;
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
  public @Nullable RunPlace place() {
    return place;
  }

  @Override
  public boolean isWanted() {
    boolean wanted = lane.maySend(lease) && destination.accepts(key) && !isCancelled();
    if (!wanted) {
      cancelLater(); // before it leaves the queue, from which another thread may take the next
    }
    return wanted;
  }

  private boolean isCancelled() {
    return place != null && place.isCancelled();
  }

  private void cancelLater() {
    if (place != null) {
      place.cancelLater();
    }
  }

  @Override
  public void giveBack() {
    long now = parts.nanos();
    destination.released(key, now);
    lane.report(queue -> queue.failed(row.id(), now));
  }

  @Override
  public void send() {
    sent(parts.sender().send(row, place));
  }

  /** Sends it if that needs no wait, and returns whether it has. */
  boolean sendNow() {
    List<Sending> taken = parts.sender().sendNow(List.of(this));
    taken.forEach(this::sent);
    return !taken.isEmpty();
  }

  @Override
  public void sent(Sending sending) {
    var unused =
        sending
            .result()
            .whenComplete(
                (receipt, failure) -> {
                  ended(sending, failure);
                  if (receipt != null && !destination.covers(receipt.lane())) {
                    parts.destinations().recount(destination.topic());
                  }
                });
  }

  private void ended(Sending sending, @Nullable Throwable failure) {
    long now = parts.nanos();
    if (failure == null) {
      if (parts.sender().sendsRuns()) {
        destination.stored(Rows.sizeWithHeaders(row));
      }
      destination.confirmed(now);
      parts.contact().recordConfirm();
      parts.sender().confirmed(row, sending);
      lane.confirmed(row.id(), now);
    } else {
      cancelLater();
      failed(sending, failure, now);
    }
  }

  private void failed(Sending sending, Throwable failure, long now) {
    if (isOfMessage(failure)) {
      destination.refused();
    }
    if (isCancelled() || (place != null && isOfMessage(failure))) {
      giveBack(); // a key is parked only at its first row, when that is refused alone
    } else if (!lane.isEnding() && sending.isNumberUsed(failure)) {
      // Retrying it unchanged would block its key for as long as this relay runs.
      destination.released(key, now);
      parts.log().numberUsed(row);
      lane.report(queue -> queue.numberUsed(row.id(), now));
    } else if (isOfMessage(failure)) {
      destination.released(key, now);
      lane.report(queue -> queue.refused(row.id(), parts.sender().reason(row, failure)));
    } else {
      String cause = Stall.causeOf(failure);
      destination.failed(key, cause, now);
      parts.log().notSent(lease.lane(), destination, failure);
      boolean numberTaken = place == null && sending.usedUp(failure);
      lane.report(queue -> queue.failed(row.id(), cause, numberTaken, now));
    }
  }

  private static boolean isOfMessage(Throwable failure) {
    return failure instanceof NoNumber
        || (failure instanceof SendException send
            && send.isRefused()
            && send.getCause() instanceof TransportException broker
            && broker.isOfMessage());
  }
}
