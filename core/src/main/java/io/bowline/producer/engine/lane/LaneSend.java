// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.lane;

import io.bowline.message.LaneNumber;
import io.bowline.message.Message;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.producer.Outcome;
import io.bowline.producer.engine.flow.LaneWindowUsage;
import io.bowline.producer.engine.flow.ProducerInFlightLimiter;
import io.bowline.producer.engine.send.PendingSend;
import io.bowline.producer.engine.send.SendAttemptTracker;
import io.bowline.producer.engine.send.SendBatch;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.SendCallback;
import io.bowline.transport.TransportException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * A send with the state that its lane keeps for it, and the callback of its first attempt: one
 * object, to save allocations. Guarded by the lock of its lane, except where noted.
 */
public final class LaneSend extends PendingSend implements SendCallback {
  private static final AtomicIntegerFieldUpdater<LaneSend> COUNTED_ATTEMPT_UPDATER =
      AtomicIntegerFieldUpdater.newUpdater(LaneSend.class, "counted");

  /** The message with its headers and lane, the same at every attempt; null before the first. */
  @Nullable Outgoing outgoing;

  /** The message's number within its key as written in the header, while it has one. */
  @Nullable KeyNumber keyNumber;

  /** The message's number within its key, as soon as it is assigned; 0 for none. */
  long keySequence;

  /**
   * Whether the message was sent before with the same key number; written before it reaches its
   * lane.
   */
  boolean isResend;

  /** What the message's header says about the numbers of the lane. */
  @Nullable LaneNumber stampedLaneNumber;

  /** The message's number in the lane; 0 before it is assigned and after the outcome. */
  long laneSequence;

  /** The digest of the message's body; written before the message reaches its lane. */
  long digest;

  /** The queue of the message's key; null if it has no key, and before it reaches its lane. */
  @Nullable KeySendQueue queue;

  /** The next message that waits in the same queue. */
  @Nullable LaneSend nextInQueue;

  State state = State.WAITING;

  /** When the last attempt started, in nanoseconds of the engine's clock. */
  long attemptStartNanos;

  /**
   * When this send's attempt started or, if that is later, when an earlier attempt of any message
   * was confirmed.
   */
  long lastProgressNanos;

  /** The position of this send in the order of arrival in its lane; 0 before it arrives. */
  long arrivalNumber;

  /**
   * The number of the attempt that counts against the lane's limit on messages in flight; 0 for
   * none.
   */
  private volatile int counted;

  /**
   * The lane of this send; null until it is known. It is written before the send enters the window.
   * If the number of lanes changes before it is accepted, it is written again under the lock of the
   * first lane.
   */
  private @Nullable OwningLane lane;

  /** The routing that chose {@link #lane}; written together with that field. */
  private @Nullable LaneRouting routing;

  /** Whether the lane was chosen by the bytes of a binary key, and not by the key's text. */
  boolean hasBinaryKey;

  /** Chooses the lanes of messages for one number of lanes of their topic. */
  interface LaneRouting {
    /** Whether the producer uses another number of lanes by now. */
    boolean isReplaced();

    /** Takes messages that their lane did not accept. */
    void reroute(List<LaneSend> sends);
  }

  /** The lane of a send. It receives the results of attempts on the client's thread. */
  public interface OwningLane {
    void offer(LaneSend send);

    void offer(List<LaneSend> sends);

    void attemptConfirmed(LaneSend send, int attempt, Receipt receipt);

    void attemptFailed(LaneSend send, int attempt, TransportException failure);

    long expireAttemptIfOverdue(
        LaneSend send, ProducerInFlightLimiter.ConfirmProgress progress, long nowNanos);

    void expireWaitingSends(long nowNanos);

    long decayInFlightLimit(long periods);

    Outcome outcomeAtClose(LaneSend send);

    void transferSend(LaneSend send, OwningLane targetLane);
  }

  /** The state of a message in the queue of its key; after a closing it may be outdated. */
  enum State {
    /** The message has not been handed to the transport. */
    WAITING,
    /** An attempt is in flight. */
    IN_FLIGHT,
    /** The last attempt failed, and a retry follows. */
    FAILED,
    /** The send has its outcome, so a late answer of the broker changes nothing in its queue. */
    OVER
  }

  public LaneSend(Message message, String id, SendAttemptTracker attempts, long startNanos) {
    this(message, id, attempts, startNanos, null);
  }

  public LaneSend(
      Message message,
      String id,
      SendAttemptTracker attempts,
      long startNanos,
      @Nullable SendBatch batch) {
    super(message, id, attempts, startNanos, batch);
  }

  void assignLane(LaneRouting route, OwningLane chosenLane, LaneWindowUsage laneShare) {
    routing = route;
    lane = chosenLane;
    laneWindowUsage = laneShare;
  }

  /** Moves this send to another lane. It still counts in the window share of its first lane. */
  void changeLane(OwningLane newLane) {
    lane = newLane;
  }

  LaneRouting routing() {
    return Objects.requireNonNull(routing);
  }

  /** Whether the number of lanes has changed since this send was given its lane. */
  public boolean isRoutedByOldLanes() {
    return routing().isReplaced();
  }

  public OwningLane lane() {
    return Objects.requireNonNull(lane);
  }

  /** Sets the key number that a store has assigned, before the send reaches its lane. */
  public void setAssignedKeyNumber(long assigned, boolean sentBefore) {
    keySequence = assigned;
    isResend = sentBefore;
  }

  /** This attempt counts against the limit of its lane from now on. */
  void countAgainstLaneLimit(int attempt) {
    COUNTED_ATTEMPT_UPDATER.lazySet(this, attempt);
  }

  /**
   * Stops counting this send against its lane's limit. Only one caller gets the attempt that
   * counted; others get 0. Needs no lock.
   */
  int releaseFromLaneLimit() {
    return counted == 0 ? 0 : COUNTED_ATTEMPT_UPDATER.getAndSet(this, 0);
  }

  @Override
  public void confirmed(Receipt receipt) {
    lane().attemptConfirmed(this, 1, receipt);
  }

  @Override
  public void failed(TransportException failure) {
    lane().attemptFailed(this, 1, failure);
  }

  @Override
  public boolean isInRun() {
    return pipelinePosition != null;
  }
}
