// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.batch;

import io.bowline.consumer.engine.handling.QueueSteps;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.consumer.engine.held.KeyQueue;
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
final class PostponedBatches {
  /** So many batches are postponed without a success in between before it counts as an outage. */
  private static final int TOLERATED = 8;

  /** How many messages are tried alone in each back-off. */
  private static final int PROBES = 2;

  private final QueueSteps steps;
  private final IntFunction<Duration> backOff;

  /**
   * The queues that wait for the end of the back-off; no more than there are messages in memory.
   */
  private final List<Paused> paused = new ArrayList<>();

  private int batches;
  private int tolerated = TOLERATED;
  private int backOffs;
  private int probes;

  /** Counts releases, so that the timer of an earlier back-off has no effect. */
  private long releases;

  private record Paused(KeyQueue queue, int pause) {}

  PostponedBatches(QueueSteps steps, IntFunction<Duration> backOff) {
    this.steps = steps;
    this.backOff = backOff;
  }

  /** Notes that a batch was postponed, and returns whether it should wait here. */
  synchronized boolean showsOutage() {
    if (tolerated == 0) {
      return true;
    }
    tolerated--;
    return false;
  }

  /** Takes over the queues of a batch. */
  synchronized void add(List<KeyQueue> queues) {
    if (batches == 0) {
      long release = releases;
      steps.threads().after(backOff.apply(++backOffs), () -> backOffEnded(release));
      probes = PROBES;
    }
    batches++;
    for (int i = 0; i < queues.size(); i++) {
      KeyQueue queue = queues.get(i);
      boolean atAnEnd = i == 0 || i == queues.size() - 1; // neighbours often fail for one reason
      steps.take(queue, () -> add(queue, atAnEnd && probes > 0));
    }
  }

  private void add(KeyQueue queue, boolean asProbe) {
    InFlightMessage front = Objects.requireNonNull(steps.scheduler().front(queue));
    if (asProbe) {
      probes--;
      front.attempts.limitCallsTo(1);
      steps.schedule(queue);
      return;
    }
    front.attempts.blockKey();
    steps
        .scheduler()
        .pause(queue)
        .ifPresentOrElse(
            pause -> paused.add(new Paused(queue, pause)), () -> steps.schedule(queue));
  }

  /**
   * Ends the back-off, since a success shows that there is no outage. Each batch that has waited is
   * halved if it is postponed again.
   */
  synchronized void anySucceeded() {
    tolerated = Math.max(tolerated - 1, TOLERATED + batches);
    backOffs = 0;
    if (batches > 0) {
      release();
    }
  }

  private synchronized void backOffEnded(long release) {
    if (release == releases) {
      release();
    }
  }

  private void release() {
    List<KeyQueue> due = new ArrayList<>(paused.size());
    for (Paused one : paused) {
      if (steps.scheduler().resume(one.queue, one.pause)) {
        Objects.requireNonNull(steps.scheduler().front(one.queue)).attempts.unblockKey();
        due.add(one.queue);
      }
    }
    paused.clear();
    batches = 0;
    releases++;
    steps.ready().add(due);
  }
}
