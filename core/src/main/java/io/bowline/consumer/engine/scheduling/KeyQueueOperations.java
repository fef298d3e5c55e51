// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.scheduling;

import io.bowline.consumer.engine.failure.SafeLogging;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schedules, pauses and resumes key queues for the thread that currently owns one. No thread blocks
 * while a queue waits. Thread-safe.
 */
public record KeyQueueOperations(
    KeyScheduler scheduler, ReadyKeyDispatcher readyKeys, HandlerThreadPool threads) {
  private static final Logger log = LoggerFactory.getLogger(KeyQueueOperations.class);

  /**
   * Adds the key queue to those that wait for a handler. The caller must not use the queue
   * afterwards.
   */
  public void schedule(KeyQueue queue) {
    readyKeys.add(List.of(queue));
  }

  /**
   * Ends the work on the first message of the queue, and continues with the queue after a delay.
   */
  public void pause(KeyQueue queue, InFlightMessage front, Duration delay) {
    pause(queue, front, delay, () -> schedule(queue));
  }

  /** Ends the work on the first message of the queue, and runs a step after a delay. */
  public void pause(
      KeyQueue queue, InFlightMessage front, Duration delay, Runnable stepAfterPause) {
    front.endWork();
    OptionalInt pause = scheduler.pause(queue);
    if (pause.isEmpty()) {
      schedule(queue);
      return;
    }
    threads.runAfter(
        delay,
        () -> {
          if (scheduler.resume(queue, pause.getAsInt())) {
            runStep(queue, stepAfterPause);
          }
        });
  }

  /**
   * Runs a step on a handler thread when the send of a copy has ended. The step gets the failure,
   * or null if the copy is confirmed.
   */
  public void runStepAfterSend(
      KeyQueue queue, CompletableFuture<?> copyResult, Consumer<@Nullable Throwable> step) {
    var _ =
        copyResult.whenComplete(
            (_, failure) -> threads.execute(() -> runStep(queue, () -> step.accept(failure))));
  }

  /**
   * Returns the other key queues of a batch to those that wait for a handler, if they have messages
   * left. It allocates nothing, so that a lack of memory leaves no queue behind.
   */
  public void releaseOtherQueuesInBatch(HandlerInvocation call) {
    List<KeyQueue> otherQueues = call.otherQueuesInBatch();
    if (otherQueues.isEmpty()) {
      return;
    }
    int unfinishedCount = 0;
    for (int i = 0; i < otherQueues.size(); i++) {
      KeyQueue queue = otherQueues.get(i);
      InFlightMessage front = scheduler.front(queue);
      if (front != null && front.isDone()) {
        queue.clearFailure();
        front = scheduler.advanceToNextMessage(queue);
      }
      if (front != null) {
        otherQueues.set(unfinishedCount++, queue);
      }
    }
    while (otherQueues.size() > unfinishedCount) {
      otherQueues.removeLast();
    }
    readyKeys.add(otherQueues);
    otherQueues.clear();
  }

  /** Drops the first message of the queue, whose lane is no longer assigned, and continues. */
  public void dropFirstMessage(KeyQueue queue) {
    scheduler.removeFront(queue);
    schedule(queue);
  }

  /**
   * Runs an action for a key queue. If the action throws, the queue is scheduled again from its
   * first message.
   */
  public void runStep(KeyQueue queue, Runnable step) {
    try {
      step.run();
    } catch (Throwable engineFailure) {
      if (recoverFromEngineFailure(queue, engineFailure)) {
        schedule(queue);
      }
    }
  }

  /**
   * Makes the queue ready to run again after an internal failure; false if the consumer has
   * stopped.
   */
  public boolean recoverFromEngineFailure(KeyQueue queue, Throwable engineFailure) {
    InFlightMessage front = scheduler.resetAfterEngineFailure(queue);
    if (front != null) {
      front.resetAfterEngineFailure();
    }
    boolean continues = threads.sleepAndCheckRunning();
    SafeLogging.run(() ->
        log.error(
            "The engine failed at {}, {}",
            front == null ? "an idle key" : front.describeForLog(),
            continues ? "which is tried again" : "and is closed",
            engineFailure));
    return continues;
  }
}
