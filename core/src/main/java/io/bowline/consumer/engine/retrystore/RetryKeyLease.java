// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.ProcessingOutcome;
import io.bowline.message.Received;
import io.bowline.retrystore.RetryQueues.Leased;
import io.bowline.retrystore.RetryQueues.Progress;
import io.bowline.retrystore.RetryQueues.Tried;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.StoredMessage;
import io.bowline.retrystore.engine.RetryEnvelopeCodec;
import io.bowline.transport.Delivery;
import io.bowline.transport.engine.TransportCapabilityLookup;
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
final class RetryKeyLease implements InFlightMessage.DeliverySource {
  private static final Wait NO_WAIT = new Wait(Optional.of(Duration.ZERO), "");

  final String storedQueueId;
  final String lastFailureReason;
  final AssignedLaneState lane;
  final long leasedBytes;
  final long leasedAtNanos;

  /** The most messages of the key that this lease requested from the retry store. */
  final int maxMessages;

  /** The message that was last about to be handled. */
  volatile @Nullable InFlightMessage currentMessage;

  /** No message starts after this time, since another member may have the key by then. */
  volatile long validUntilNanos;

  /** The reason that the key keeps after a success. With one, its next lease has one message. */
  volatile String reasonAfterSuccess = "";

  private final long leaseToken;
  private final Runnable onEnded;

  /**
   * The stored row of each leased message. The map is not changed after the first message was
   * started.
   */
  private final Map<InFlightMessage, StoredMessage> rowsByMessage = new LinkedHashMap<>();

  private final List<InFlightMessage> unsavedFinishedMessages = new ArrayList<>();
  private int finishedCount;
  private boolean hasEnded;
  private @Nullable Wait waitAfterRelease;
  private @Nullable String deadLetteredId;
  private OptionalLong rowToMoveFirst = OptionalLong.empty();
  private boolean outOfTurn;

  /**
   * Creates a lease without messages.
   *
   * @param schedulingLane the lane with which its messages are scheduled
   * @param onEnded called when the lease can be released
   */
  RetryKeyLease(
      Leased leased,
      long leaseToken,
      long nowNanos,
      int maxMessages,
      AssignedLaneState schedulingLane,
      Runnable onEnded) {
    this.storedQueueId = leased.id();
    this.lastFailureReason = leased.reason();
    this.leaseToken = leaseToken;
    this.leasedAtNanos = nowNanos;
    this.maxMessages = maxMessages;
    this.onEnded = onEnded;
    this.lane = schedulingLane.createSubLaneForLease();
    this.leasedBytes = leased.messages().stream().mapToLong(StoredMessage::size).sum();
  }

  /**
   * Adds the next message.
   *
   * @throws RuntimeException if it cannot be read
   */
  void add(StoredMessage row, RetryStoreComponents parts) {
    StoredMessage.Content content = row.content();
    Delivery delivery =
        RetryEnvelopeCodec.decode(
            content.envelope(),
            content.body(),
            TransportCapabilityLookup.headerCodec(parts.transport())::decode);
    Received original = delivery.asReceived();
    Received message =
        row.skipped() ? original : row.editedBody().map(original::withBody).orElse(original);
    InFlightMessage inFlight = new InFlightMessage(delivery, lane, message, this);
    if (row.skipped()) {
      inFlight.attempts.excludeFromBatches();
    }
    inFlight.attempts.restore(content.attempts(), content.deferrals());
    inFlight.arrivalNanos = System.nanoTime();
    rowsByMessage.put(inFlight, row);
  }

  List<InFlightMessage> messages() {
    return List.copyOf(rowsByMessage.keySet());
  }

  boolean isSkippedByOperator(InFlightMessage inFlight) {
    StoredMessage row = rowsByMessage.get(inFlight);
    return row != null && row.skipped();
  }

  /** Whether the dead letter of its current message has failed, and is still not confirmed. */
  boolean awaitsDeadLetter() {
    InFlightMessage message = currentMessage;
    return message != null && message.attempts.awaitsDeadLetterResend() && !message.isDone();
  }

  @Override
  public boolean isBroker() {
    return false;
  }

  @Override
  public synchronized void onFinished(InFlightMessage inFlight) {
    unsavedFinishedMessages.add(inFlight);
    if (inFlight.processingOutcome() == ProcessingOutcome.DEAD_LETTERED
        && !isSkippedByOperator(inFlight)) {
      deadLetteredId = inFlight.message.id(); // its duplicates get no attempts of their own
    }
    if (++finishedCount == rowsByMessage.size() || deadLetteredId != null) {
      endLease(null);
    }
  }

  /**
   * Ends the lease, on the thread that has the key's queue.
   *
   * @param nextWait null to continue at once
   */
  synchronized void endLease(@Nullable Wait nextWait) {
    waitAfterRelease = nextWait;
    hasEnded = true;
    lane.close();
    onEnded.run();
  }

  /**
   * Ends the lease after a failure. If the message has passed others that were out of turn, it
   * becomes the first one, which the next lease and an operator see.
   */
  synchronized void endAfterFailure(InFlightMessage message, Wait nextWait) {
    if (rowsByMessage.keySet().stream()
        .takeWhile(one -> one != message)
        .anyMatch(one -> !one.isDone())) {
      rowToMoveFirst = OptionalLong.of(rowOf(message));
    }
    endLease(nextWait);
  }

  /**
   * Ends the lease, because the handler has refused all leased messages as too early: they wait for
   * a later message of their key.
   */
  synchronized void endOutOfTurn(Wait nextWait) {
    outOfTurn = lastFailureReason.isEmpty();
    endLease(outOfTurn ? nextWait : NO_WAIT); // a failed key leases only one message
  }

  /**
   * Returns the key if the handler has refused all leased messages as too early. Only the first
   * call returns it.
   */
  synchronized Optional<String> takeKeyOutOfTurn() {
    boolean was = outOfTurn;
    outOfTurn = false;
    return was ? Optional.ofNullable(messages().getFirst().delivery.orderKey()) : Optional.empty();
  }

  /**
   * Cancels the wait if the key has more stored messages than were leased, and returns whether it
   * has.
   */
  synchronized boolean cancelWaitIfMoreStored(long storedMessageCount) {
    boolean incomplete =
        storedMessageCount > rowsByMessage.size() - finishedCount + unsavedFinishedMessages.size();
    if (incomplete) {
      waitAfterRelease = NO_WAIT;
    }
    return incomplete;
  }

  /** Whether no message of the lease is running, or will start. */
  synchronized boolean isOver() {
    return hasEnded || (!lane.isOpen() && lane.runningCount() == 0);
  }

  /** The progress to save. If the lease is over, saving it also releases the lease. */
  synchronized Progress progressToSave() {
    boolean releases = isOver();
    List<Long> done = unsavedFinishedMessages.stream().map(this::rowOf).toList();
    if (!releases) {
      return new Progress(storedQueueId, leaseToken, done, List.of(), null, null);
    }
    List<Tried> tried = new ArrayList<>();
    rowsByMessage.forEach((inFlight, row) -> {
      int attempts = inFlight.attempts.usedAttempts();
      boolean changed =
          attempts != row.content().attempts()
              || inFlight.attempts.consecutiveDeferrals() != row.content().deferrals();
      if (changed && !inFlight.isDone()) {
        tried.add(new Tried(row.row(), attempts, inFlight.attempts.consecutiveDeferrals()));
      }
    });
    Wait atOnce =
        new Wait(
            Optional.of(Duration.ZERO), finishedCount > 0 ? reasonAfterSuccess : lastFailureReason);
    return new Progress(
        storedQueueId,
        leaseToken,
        done,
        tried,
        deadLetteredId,
        waitAfterRelease == null ? atOnce : waitAfterRelease);
  }

  /**
   * The stored row of a failed message that had passed earlier ones, and must move to the front of
   * its key's queue. It is empty unless saving this progress ends the lease.
   */
  synchronized OptionalLong rowToMoveFirst(Progress progress) {
    return progress.release() == null ? OptionalLong.empty() : rowToMoveFirst;
  }

  private long rowOf(InFlightMessage inFlight) {
    return Objects.requireNonNull(rowsByMessage.get(inFlight)).row();
  }

  /** Forgets progress that was saved, and returns the messages that it removed from the store. */
  synchronized List<InFlightMessage> removeSaved(Progress progress) {
    List<InFlightMessage> first = unsavedFinishedMessages.subList(0, progress.done().size());
    List<InFlightMessage> removed = List.copyOf(first);
    first.clear();
    return removed;
  }
}
