// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.stored;

import io.bowline.consumer.engine.held.Ending;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.LaneMessages;
import io.bowline.message.Received;
import io.bowline.retrystore.RetryQueues.Leased;
import io.bowline.retrystore.RetryQueues.Progress;
import io.bowline.retrystore.RetryQueues.Tried;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.StoredMessage;
import io.bowline.retrystore.engine.Envelope;
import io.bowline.transport.Delivery;
import io.bowline.transport.engine.Capabilities;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The first messages of a stored key while this member handles them, and what has become of them.
 * It ends after the last one, or after a failure. Its messages have a lane of their own, which is
 * closed to start no more of them. Thread-safe.
 */
final class LeasedKey implements InFlightMessage.Source {
  private static final Wait AT_ONCE = new Wait(Optional.of(Duration.ZERO), "");

  final String id;
  final String reason;
  final LaneMessages lane;
  final long bytes;
  final long leasedAt;

  /** The most messages that were asked for. */
  final int limit;

  /** The message that was last about to be handled. */
  volatile @Nullable InFlightMessage current;

  /** No message starts after this time, since another member may have the key by then. */
  volatile long validUntil;

  private final long token;
  private final Runnable ended;

  /**
   * The stored row of each leased message. The map is not changed after the first message was
   * started.
   */
  private final Map<InFlightMessage, StoredMessage> rows = new LinkedHashMap<>();

  private final List<InFlightMessage> unsaved = new ArrayList<>();
  private int finished;
  private boolean over;
  private @Nullable Wait wait;
  private @Nullable String deadLettered;
  private OptionalLong toFront = OptionalLong.empty();
  private boolean outOfTurn;

  /**
   * Creates a lease without messages.
   *
   * @param turns the lane with which its messages are scheduled
   * @param ended called when the lease can be released
   */
  LeasedKey(Leased leased, long token, long now, int limit, LaneMessages turns, Runnable ended) {
    this.id = leased.id();
    this.reason = leased.reason();
    this.token = token;
    this.leasedAt = now;
    this.limit = limit;
    this.ended = ended;
    this.lane = turns.part();
    this.bytes = leased.messages().stream().mapToLong(StoredMessage::size).sum();
  }

  /**
   * Adds the next message.
   *
   * @throws RuntimeException if it cannot be read
   */
  void add(StoredMessage row, StoreParts parts) {
    StoredMessage.Content content = row.content();
    Delivery delivery =
        Envelope.read(
            content.envelope(),
            content.body(),
            Capabilities.headerCodec(parts.transport())::decode);
    Received original = delivery.asReceived();
    Received message =
        row.skipped() ? original : row.editedBody().map(original::withBody).orElse(original);
    InFlightMessage inFlight = new InFlightMessage(delivery, lane, message, this);
    if (row.skipped()) {
      inFlight.attempts.continueAlone();
    }
    inFlight.attempts.restore(content.attempts(), content.deferrals());
    inFlight.arrived = System.nanoTime();
    rows.put(inFlight, row);
  }

  List<InFlightMessage> messages() {
    return List.copyOf(rows.keySet());
  }

  boolean isSkipped(InFlightMessage inFlight) {
    StoredMessage row = rows.get(inFlight);
    return row != null && row.skipped();
  }

  /** Whether the dead letter of its current message has failed, and is still not confirmed. */
  boolean awaitsDeadLetter() {
    InFlightMessage message = current;
    return message != null && message.attempts.awaitsDeadLetter() && !message.isDone();
  }

  @Override
  public boolean isBroker() {
    return false;
  }

  @Override
  public synchronized void finished(InFlightMessage inFlight) {
    unsaved.add(inFlight);
    if (inFlight.ending() == Ending.DEAD_LETTERED && !isSkipped(inFlight)) {
      deadLettered = inFlight.message.id(); // its duplicates get no attempts of their own
    }
    if (++finished == rows.size() || deadLettered != null) {
      end(null);
    }
  }

  /**
   * Ends the lease, on the thread that has the key's queue.
   *
   * @param next null to continue at once
   */
  synchronized void end(@Nullable Wait next) {
    wait = next;
    over = true;
    lane.close();
    ended.run();
  }

  /**
   * Ends the lease after a failure. If the message has passed others that were out of turn, it
   * becomes the first one, which the next lease and an operator see.
   */
  synchronized void endAfterFailure(InFlightMessage message, Wait next) {
    if (rows.keySet().stream().takeWhile(one -> one != message).anyMatch(one -> !one.isDone())) {
      toFront = OptionalLong.of(rowOf(message));
    }
    end(next);
  }

  /** Ends the lease, since all its messages wait for a later one. */
  synchronized void endOutOfTurn(Wait next) {
    outOfTurn = reason.isEmpty();
    end(outOfTurn ? next : AT_ONCE); // with a reason, only the first message was leased
  }

  /** The key, if all leased messages were out of turn; only the first call returns it. */
  synchronized Optional<String> takeKeyOutOfTurn() {
    boolean was = outOfTurn;
    outOfTurn = false;
    return was ? Optional.ofNullable(messages().get(0).delivery.orderKey()) : Optional.empty();
  }

  /**
   * Cancels the wait if the key has more stored messages than were leased, and returns whether it
   * has.
   */
  synchronized boolean continueIfIncomplete(long stored) {
    boolean incomplete = stored > rows.size() - finished + unsaved.size();
    if (incomplete) {
      wait = AT_ONCE;
    }
    return incomplete;
  }

  /** Whether no message of the lease is running, or will start. */
  synchronized boolean isOver() {
    return over || (!lane.isOpen() && lane.running() == 0);
  }

  /** The progress that has to be saved, which also releases the lease if that is over. */
  synchronized Progress progress() {
    boolean releases = isOver();
    List<Long> done = unsaved.stream().map(this::rowOf).toList();
    if (!releases) {
      return new Progress(id, token, done, List.of(), null, null);
    }
    List<Tried> tried = new ArrayList<>();
    rows.forEach(
        (inFlight, row) -> {
          int attempts = inFlight.attempts.counted();
          boolean changed =
              attempts != row.content().attempts()
                  || inFlight.attempts.deferrals() != row.content().deferrals();
          if (changed && !inFlight.isDone()) {
            tried.add(new Tried(row.row(), attempts, inFlight.attempts.deferrals()));
          }
        });
    Wait atOnce = new Wait(Optional.of(Duration.ZERO), finished > 0 ? "" : reason);
    return new Progress(id, token, done, tried, deadLettered, wait == null ? atOnce : wait);
  }

  /** The row that becomes the first of the queue with this progress. */
  synchronized OptionalLong rowToMoveFirst(Progress progress) {
    return progress.release() == null ? OptionalLong.empty() : toFront;
  }

  private long rowOf(InFlightMessage inFlight) {
    return Objects.requireNonNull(rows.get(inFlight)).row();
  }

  /** Forgets progress that was saved, and returns the messages that it removed from the store. */
  synchronized List<InFlightMessage> removeSaved(Progress progress) {
    List<InFlightMessage> first = unsaved.subList(0, progress.done().size());
    List<InFlightMessage> removed = List.copyOf(first);
    first.clear();
    return removed;
  }
}
