// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.batch;

import io.bowline.consumer.engine.scheduling.InFlightMessage;
import io.bowline.consumer.engine.scheduling.KeyQueue;
import io.bowline.consumer.engine.scheduling.KeyQueueOperations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;

/**
 * The queues whose batches were postponed during an outage. They share one back-off and return
 * together, so that they fill batches again. The first success of any call ends their wait.
 *
 * <p>A handler may also postpone a batch for one of its messages, and if each batch has such a
 * message, that looks like an outage. So in each back-off a few messages are tried alone.
 * Thread-safe.
 */
final class PostponedBatchBackoff {
  /** So many batches are postponed without a success in between before it counts as an outage. */
  private static final int POSTPONEMENTS_BEFORE_OUTAGE = 8;

  /** How many messages are tried alone in each back-off. */
  private static final int PROBES_PER_BACKOFF = 2;

  private final KeyQueueOperations queueOperations;
  private final IntFunction<Duration> backOff;

  /**
   * The queues that wait for the end of the back-off; no more than there are messages in memory.
   */
  private final List<PausedQueue> pausedQueues = new ArrayList<>();

  private int waitingBatchCount;
  private int toleratedPostponementsLeft = POSTPONEMENTS_BEFORE_OUTAGE;
  private int consecutiveBackoffs;
  private int probesLeft;

  /**
   * Counts how often the paused queues were resumed, so that the timer of an earlier back-off has
   * no effect.
   */
  private long backoffGeneration;

  private record PausedQueue(KeyQueue queue, int pauseNumber) {}

  PostponedBatchBackoff(KeyQueueOperations queueOperations, IntFunction<Duration> backOff) {
    this.queueOperations = queueOperations;
    this.backOff = backOff;
  }

  /**
   * Counts a postponed batch, and returns whether so many were postponed that it should wait for
   * the shared back-off.
   */
  synchronized boolean countAndCheckForOutage() {
    if (toleratedPostponementsLeft == 0) {
      return true;
    }
    toleratedPostponementsLeft--;
    return false;
  }

  /**
   * Pauses the key queues of a postponed batch until the shared back-off ends, except a few that
   * are tried alone.
   */
  synchronized void addBatch(List<KeyQueue> queues) {
    if (waitingBatchCount == 0) {
      long release = backoffGeneration;
      queueOperations
          .threads()
          .runAfter(backOff.apply(++consecutiveBackoffs), () -> onBackoffEnded(release));
      probesLeft = PROBES_PER_BACKOFF;
    }
    waitingBatchCount++;
    for (int i = 0; i < queues.size(); i++) {
      KeyQueue queue = queues.get(i);
      boolean atAnEnd = i == 0 || i == queues.size() - 1; // neighbours often fail for one reason
      queueOperations.runStep(queue, () -> pauseOrProbe(queue, atAnEnd && probesLeft > 0));
    }
  }

  private void pauseOrProbe(KeyQueue queue, boolean asProbe) {
    InFlightMessage front = Objects.requireNonNull(queueOperations.scheduler().front(queue));
    if (asProbe) {
      probesLeft--;
      front.attempts.limitBatchSizeTo(1);
      queueOperations.schedule(queue);
      return;
    }
    front.attempts.blockKey();
    queueOperations
        .scheduler()
        .pause(queue)
        .ifPresentOrElse(
            pause -> pausedQueues.add(new PausedQueue(queue, pause)),
            () -> queueOperations.schedule(queue));
  }

  /**
   * Ends the back-off, since a success shows that there is no outage. Each batch that has waited is
   * halved if it is postponed again.
   */
  synchronized void onAnyCallSucceeded() {
    toleratedPostponementsLeft =
        Math.max(toleratedPostponementsLeft - 1, POSTPONEMENTS_BEFORE_OUTAGE + waitingBatchCount);
    consecutiveBackoffs = 0;
    if (waitingBatchCount > 0) {
      resumePausedQueues();
    }
  }

  private synchronized void onBackoffEnded(long generation) {
    if (generation == backoffGeneration) {
      resumePausedQueues();
    }
  }

  private void resumePausedQueues() {
    List<KeyQueue> due = new ArrayList<>(pausedQueues.size());
    for (PausedQueue one : pausedQueues) {
      if (queueOperations.scheduler().resume(one.queue, one.pauseNumber)) {
        Objects.requireNonNull(queueOperations.scheduler().front(one.queue)).attempts.unblockKey();
        due.add(one.queue);
      }
    }
    pausedQueues.clear();
    waitingBatchCount = 0;
    backoffGeneration++;
    queueOperations.readyKeys().add(due);
  }
}
