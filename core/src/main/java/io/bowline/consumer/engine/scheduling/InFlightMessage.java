// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import io.bowline.engine.LogSafeText;
import io.bowline.inbox.engine.CommitWatch;
import io.bowline.inbox.engine.DeliveryHistory;
import io.bowline.inbox.engine.InboxCommit;
import io.bowline.inbox.engine.LetterLog;
import io.bowline.message.Received;
import io.bowline.retrystore.engine.RetryEnvelopeCodec;
import io.bowline.telemetry.engine.Watched;
import io.bowline.transport.Delivery;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A delivery from its arrival to its acknowledgement. Unless noted, only the thread that runs its
 * queue changes it.
 */
public final class InFlightMessage {
  public final Delivery delivery;
  public final AssignedLaneState lane;
  public final Received message;
  public final DeliverySource deliverySource;
  public final MessageAttemptState attempts = new MessageAttemptState();

  /** Where a message comes from, and so who settles it: a subscription, or a lease of a store. */
  public interface DeliverySource {
    /** Reports that the message is finished and can be settled. Called once, on any thread. */
    void onFinished(InFlightMessage message);

    /** Whether a broker delivers the message again if it is not acknowledged. */
    default boolean isBroker() {
      return true;
    }

    /** What watches the inbox commits of a call with messages of this source; null for nothing. */
    default @Nullable CommitWatch watchCommits(List<InFlightMessage> messagesOfCall) {
      return null;
    }

    /** Null if another member may have these messages at any time. */
    default @Nullable SoleOwnership ownership() {
      return null;
    }
  }

  /** What inboxes have committed in the last call of the handler. */
  public List<InboxCommit> inboxCommits = List.of();

  /**
   * Whether work on the message has started and not ended; its lane counts it as running meanwhile.
   */
  private boolean workInProgress;

  /** How the message has ended; null until it is finished. */
  private @Nullable ProcessingOutcome processingOutcome;

  /**
   * Whether the handler deferred the message behind others of its key, and none of them has
   * succeeded since.
   */
  public boolean outOfTurn;

  /** How many later messages of its key were in memory when its last failed call began. */
  public int messagesBehindAtFailure;

  /** The records of an inbox that the user's own handler has called for it; null if none. */
  public @Nullable LetterLog lettersOfCalledInbox;

  /** When a {@link BacklogForecast} last named it, by {@link System#nanoTime}; 0 for never. */
  volatile long announcedNanos;

  /** The decision of the load shedder. */
  public ShedDecision shedDecision = ShedDecision.NOT_YET;

  /**
   * Whether load shedding diverts a message to the parking topic, keeps it, or has not decided yet.
   */
  public enum ShedDecision {
    NOT_YET,
    KEPT,
    SHED
  }

  /** Whether the message's queue waits for an answer of the retry store. */
  public boolean awaitsRetryStore;

  /** Whether the message was offered to the retry store because its database is slow. */
  public boolean wasOfferedToOverflow;

  /** Whether the retry store has failed to write the message although it could be reached. */
  public boolean wasRefusedByRetryStore;

  /** Whether the subscription has accepted the acknowledgement; confined to the polling thread. */
  public boolean acknowledged;

  /** When the message arrived, by {@link System#nanoTime}; set only if there are metrics. */
  public long arrivalNanos;

  /**
   * The observation of the failed call or of the dead letter, in whose scope the failure is logged.
   * It is dropped before a retry, since it holds the exception and a span.
   */
  public @Nullable Watched failureObservation;

  /** Counts starts and ends of handler calls: odd while one runs. */
  private volatile int callStartAndEndCount;

  /**
   * The link in the list of finished messages: to the message finished before this one, or, once
   * the list was taken, to the one finished after it.
   */
  public @Nullable InFlightMessage finishedListLink;

  public int finishedListLength;

  /** The older and the newer message of its lane; confined to the polling thread. */
  @Nullable InFlightMessage previousInLane;

  public @Nullable InFlightMessage nextInLane;

  boolean linkedInLane;

  int sizeBytes;
  long arrivalNumber;

  public InFlightMessage(
      Delivery delivery, AssignedLaneState lane, Received message, DeliverySource deliverySource) {
    this.delivery = delivery;
    this.lane = lane;
    this.message = message;
    this.deliverySource = deliverySource;
  }

  /** Records that a call of the handler starts or ends for this message. */
  public void toggleRunning() {
    int next = callStartAndEndCount + 1; // only one thread at a time works on a message
    callStartAndEndCount = next;
  }

  public int callStartAndEndCount() {
    return callStartAndEndCount;
  }

  /**
   * Whether the message has failed or was deferred, and is not done, so that its key waits for it.
   */
  public boolean isFailing() {
    return (attempts.failedCalls() > 0
            || attempts.consecutiveDeferrals() > 0
            || attempts.awaitsDeadLetterResend())
        && !isDone();
  }

  /** Whether the handler is running for this message. */
  public boolean isRunning() {
    return callStartAndEndCount % 2 != 0;
  }

  /** Starts work on the message; false if its lane is no longer assigned. */
  public boolean tryBeginWork() {
    workInProgress = lane.tryBeginWork();
    return workInProgress;
  }

  public boolean isWorkInProgress() {
    return workInProgress;
  }

  /** Ends work on the message for now, without finishing it. */
  public void endWork() {
    if (workInProgress) {
      workInProgress = false;
      lane.endWork();
    }
  }

  /** Resets the message's state after the engine failed while working on it. */
  public void resetAfterEngineFailure() {
    if (isRunning()) {
      toggleRunning();
    }
    endWork();
  }

  /** Reports to the message's source that nothing more is to be done with it. */
  public void finish(ProcessingOutcome outcome) {
    if (processingOutcome == null) {
      processingOutcome = outcome;
      try {
        deliverySource.onFinished(this);
      } catch (Throwable unreported) {
        processingOutcome = null; // so that the message is worked on again
        throw unreported;
      }
    }
    endWork();
  }

  /** How the message has ended; null until it is finished. */
  public @Nullable ProcessingOutcome processingOutcome() {
    return processingOutcome;
  }

  public boolean isDone() {
    return processingOutcome != null;
  }

  /**
   * The message for the next call of the handler, with the attempts that the broker and this
   * consumer have counted.
   */
  public Received messageForNextAttempt() {
    return message.forHandler(attempts.nextAttemptNumber(delivery.attempt()));
  }

  /** The message at the attempt that failed last. */
  public Received messageAtLastAttempt() {
    return message.atAttempt(attempts.lastAttemptNumber(delivery.attempt()));
  }

  /** A retry store records that only for a message without an id. */
  public DeliveryHistory history() {
    if (deliverySource.isBroker()) {
      return delivery.attempt() > 1 ? DeliveryHistory.REPEATED : DeliveryHistory.FIRST;
    }
    return RetryEnvelopeCodec.isMarkedAsFirst(delivery)
        ? DeliveryHistory.STORED_FIRST
        : DeliveryHistory.REPEATED;
  }

  /**
   * The message that was finished after this one. The link is removed, so that no message keeps
   * others in memory.
   */
  public @Nullable InFlightMessage takeNextFinished() {
    InFlightMessage after = finishedListLink;
    finishedListLink = null;
    return after;
  }

  /** Whether the message has ended as a copy on the dead-letter topic or the parking topic. */
  public boolean isDeadLetteredOrShed() {
    return processingOutcome == ProcessingOutcome.DEAD_LETTERED
        || processingOutcome == ProcessingOutcome.KEY_PARKED
        || processingOutcome == ProcessingOutcome.SHED;
  }

  /**
   * Whether this is a record that no handler sees: a watermark, or a seal or fence, which keep keys
   * in order while a topic gets more lanes, or a message that was acknowledged before.
   */
  public boolean isPassedOver() {
    return processingOutcome == ProcessingOutcome.CONTROL_RECORD
        || processingOutcome == ProcessingOutcome.ACKNOWLEDGED_BEFORE;
  }

  /** The message's position among the arrivals of its lane's assignment, from 1. */
  public long arrivalNumber() {
    return arrivalNumber;
  }

  /** The size of the message, as it was counted at its arrival. */
  public int sizeBytes() {
    return sizeBytes;
  }

  /** Describes the message for logs by its id, topic, lane, position and group. */
  public String describeForLog() {
    return "Message "
        + LogSafeText.formatName(message.id())
        + " of "
        + LogSafeText.formatName(message.topic())
        + " lane "
        + message.origin().lane()
        + " position "
        + message.origin().position()
        + " in group "
        + lane.group;
  }

  /**
   * The key of the message's queue, whose messages are handled one after another; null if the
   * message needs no order.
   */
  public @Nullable String queueKey() {
    return lane.laneWideQueueKey != null ? lane.laneWideQueueKey : delivery.orderKey();
  }
}
