// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.retrystore;

import io.bowline.consumer.OutOfTurn;
import io.bowline.consumer.engine.admission.Bulkheads;
import io.bowline.consumer.engine.disposition.DeadLetterCoordinator;
import io.bowline.consumer.engine.disposition.HandlerFailureFormatter;
import io.bowline.consumer.engine.disposition.RetryStoreOffloader;
import io.bowline.consumer.engine.diversion.Diversion;
import io.bowline.consumer.engine.failure.Deferral;
import io.bowline.consumer.engine.failure.SafeLogging;
import io.bowline.consumer.engine.scheduling.ArrivalListener;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import io.bowline.engine.machine.SteadyClock;
import io.bowline.engine.store.RequiredStore;
import io.bowline.retrystore.RetryQueues.Wait;
import io.bowline.retrystore.StoredKey;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A consumer's use of its retry store: decides which messages go there, and passes their queues to
 * the store's thread. No method waits for the store, except those for operators. Thread-safe.
 */
public final class RetryStoreCoordinator
    implements ArrivalListener, Diversion, RetryStoreOffloader {
  private static final Logger log = LoggerFactory.getLogger(RetryStoreCoordinator.class);

  /** The least time that closing gives the store to save the last progress. */
  private static final Duration MIN_CLOSE_TIMEOUT = Duration.ofSeconds(2);

  private final RetryStoreComponents parts;
  private final KeyQueueOperations queueOperations;
  private final RetryStoreThread thread;
  private final RetryKeyCacheLoader keyCacheLoader;
  private final RetryStoreWriter writer;
  private final StoredRetryRunner runner;

  RetryStoreCoordinator(RetryStoreComponents parts, KeyQueueOperations queueOperations) {
    this.parts = parts;
    this.queueOperations = queueOperations;
    this.thread = new RetryStoreThread(parts);
    this.keyCacheLoader = new RetryKeyCacheLoader(parts.queues(), parts.state(), parts.clock());
    this.writer = new RetryStoreWriter(parts, keyCacheLoader, queueOperations);
    this.runner = new StoredRetryRunner(parts, queueOperations, thread::wake);
  }

  public void start() {
    thread.start(
        new RetryStoreThread.LoopCallbacks(
            this::runIteration,
            () -> returnQueuesNeedingNoWrite(true),
            runner::isIdle,
            () -> runner.runningCallCount() > 0));
  }

  private long runIteration() {
    long count = parts.state().refreshSummaryIfDue();
    keyCacheLoader.claimLanesAndLoadKeys();
    returnQueuesNeedingNoWrite(false);
    long write = writer.writeDueLanes();
    return Math.min(
        Math.min(count, keyCacheLoader.nextLoadNanos()),
        Math.min(write, runner.saveProgressAndLeaseKeys()));
  }

  private void returnQueuesNeedingNoWrite(boolean storeUnreachable) {
    keyCacheLoader.forgetRevoked();
    writer.returnQueuesNeedingNoWrite(storeUnreachable);
  }

  @Override
  public void onMessagesArrived(
      List<InFlightMessage> messages, boolean lanesAreShared, int topicLaneCount) {
    if (keyCacheLoader.recordArrivals(messages, lanesAreShared, topicLaneCount)) {
      thread.wake();
    }
  }

  @Override
  public void onParentLaneFinished(AssignedLaneState lane, int topicLaneCount) {
    LaneRetryKeyCache known = keyCacheLoader.storedKeysOf(lane);
    if (known != null) {
      known.inheritedKeys.onParentLaneFinished(topicLaneCount);
      thread.wake();
    }
  }

  /**
   * Whether the message must be queued behind messages of its key in the retry store, or it is not
   * known yet whether there are any.
   */
  @Override
  public boolean shouldDivert(InFlightMessage message) {
    if (message.deliverySource instanceof RetryKeyLease lease) {
      runner.trackMessageOrStopLease(lease, message);
      return false;
    }
    String key = message.delivery.orderKey();
    LaneRetryKeyCache known =
        key == null || !message.lane.isOpen() ? null : keyCacheLoader.storedKeysOf(message.lane);
    return known != null && (!known.isCompleteFor(message) || known.mayHaveStoredMessages(key));
  }

  @Override
  public void divert(KeyQueue queue, InFlightMessage front) {
    LaneRetryKeyCache known = keyCacheLoader.storedKeysOf(front.lane);
    if (known == null) {
      queueOperations.schedule(queue); // the message's lane was revoked
    } else {
      writer.enqueueBehindStoredMessages(queue, front, known);
      thread.wake();
    }
  }

  /** Diverts the stored messages that an operator has skipped. */
  public Diversion skippedMessageDiversion(DeadLetterCoordinator deadLetters) {
    return new OperatorSkipDiversion(deadLetters);
  }

  @Override
  public boolean wouldStore(InFlightMessage front, Duration delay, Throwable failure) {
    if (failure instanceof Deferral) {
      return false;
    }
    if (front.deliverySource instanceof RetryKeyLease) {
      return true;
    }
    // A message that came too early normally waits in memory, and is retried as soon as the
    // awaited message arrives. But the awaited message may be in a newly added lane, which
    // starts only when the early one has been stored and acknowledged.
    return failure instanceof OutOfTurn
        ? front.lane.delaysNewLanes(front) && parts.settings().acceptsNewKeys()
        : parts.settings().isLongEnoughToStore(delay);
  }

  @Override
  public boolean wouldPark(InFlightMessage front) {
    return parts.settings().maxParkedKeys() > 0
        && front.delivery.key() != null
        && (front.deliverySource instanceof RetryKeyLease || parts.settings().acceptsNewKeys());
  }

  /**
   * Lets a key wait in the retry store until the delay is over. A message that came too early is
   * stored without a failure reason: of a key with a reason only the first message is leased, but
   * this key awaits a later one.
   */
  @Override
  public void retryAfter(KeyQueue queue, InFlightMessage front, Duration delay, Throwable failure) {
    Duration bounded = Duration.ofNanos(SteadyClock.nanos(delay));
    String reason = failure instanceof OutOfTurn ? "" : HandlerFailureFormatter.describe(failure);
    handOverToStore(queue, front, new Wait(Optional.of(bounded), reason), delay);
  }

  @Override
  public void park(
      KeyQueue queue, InFlightMessage front, Duration retryDelayIfFull, Throwable failure) {
    if (front.deliverySource instanceof RetryKeyLease && parts.state().roomForParkedKeys() <= 0) {
      retryAfter(queue, front, retryDelayIfFull, failure);
    } else {
      handOverToStore(
          queue,
          front,
          new Wait(Optional.empty(), HandlerFailureFormatter.describe(failure)),
          retryDelayIfFull);
    }
    SafeLogging.runInScope(
        front.failureObservation,
        () ->
            log.warn(
                "{} failed permanently, so its key is to be parked in the retry store. Fix the"
                    + " cause and retry it, or skip or edit the message: see bowline retries",
                front.describeForLog(),
                failure));
  }

  /** The retry store, as the place where the keys of a slow database wait. */
  public Bulkheads.Overflow asBulkheadOverflow() {
    return new SlowDatabaseOverflow(
        parts, (queue, front, wait) -> handOverToStore(queue, front, wait, Duration.ZERO));
  }

  private void handOverToStore(
      KeyQueue queue, InFlightMessage front, Wait wait, Duration retryDelayIfFull) {
    if (front.deliverySource instanceof RetryKeyLease lease) {
      if (wait.reason().isEmpty()) {
        lease.endOutOfTurn(wait);
      } else {
        lease.endAfterFailure(front, wait);
      }
      front.endWork();
      return;
    }
    front.endWork();
    LaneRetryKeyCache known = keyCacheLoader.storedKeysOf(front.lane);
    if (known == null) {
      queueOperations.schedule(queue); // the message's lane was revoked
    } else {
      writer.enqueueNewKey(queue, front, known, wait, retryDelayIfFull);
      thread.wake();
    }
  }

  /** The stored messages that are being handled. */
  public List<InFlightMessage> messagesBeingHandled() {
    return runner.messagesBeingHandled();
  }

  /** The store, as something that this member can be cut off from. */
  public RequiredStore asStoreDependency() {
    return new RetryStoreDependency(parts.state(), keyCacheLoader);
  }

  /** What this member knows of the store. */
  public RetryStoreMonitor state() {
    return parts.state();
  }

  /** The keys that are parked in the store; asks the store. */
  public Set<String> parkedKeys() {
    return parts.state().keys().parked(parts.settings().maxKeys()).stream()
        .flatMap(parked -> parked.key().stream())
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Retries a key if it is parked in the store; asks the store. */
  public boolean unpark(String key) {
    return parts.state().keys().find(key).filter(StoredKey::isParked).isPresent()
        && parts.state().keys().retry(key);
  }

  /** Stops or resumes the handling of stored messages. */
  public void setSuspended(boolean suspended) {
    runner.setSuspended(suspended);
  }

  /** Starts no more stored messages. */
  public void stopStartingRetries() {
    runner.close();
    thread.wake();
  }

  /**
   * Waits for running calls of stored messages, and saves their progress.
   *
   * @return how many are still running
   */
  public int close(Duration timeout) {
    stopStartingRetries();
    thread.close(timeout.compareTo(MIN_CLOSE_TIMEOUT) < 0 ? MIN_CLOSE_TIMEOUT : timeout);
    return runner.runningCallCount();
  }
}
