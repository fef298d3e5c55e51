// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.backlog;

import io.bowline.consumer.engine.InFlightMessage;
import io.bowline.consumer.engine.failure.SafeLogging;
import io.bowline.consumer.engine.handling.HandlerThreads;
import io.bowline.consumer.engine.handling.KeyQueue;
import io.bowline.consumer.engine.handling.KeyQueueRunner;
import io.bowline.consumer.engine.handling.KeyScheduler;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Diverts the front of a queue, which waits until the copy is confirmed; no thread waits with it.
 * If the copy is not confirmed, the handler processes the original. Thread-safe.
 */
public final class MessageDiverter {
  private final KeyQueueRunner.Rules rules;
  private final LoadShedder shed;
  private final KeyScheduler scheduler;
  private final HandlerThreads threads;
  private final KeyQueueRunner.Steps steps;

  public MessageDiverter(
      KeyQueueRunner.Rules rules,
      KeyScheduler scheduler,
      HandlerThreads threads,
      KeyQueueRunner.Steps steps) {
    this.rules = rules;
    this.shed = Objects.requireNonNull(rules.shed());
    this.scheduler = scheduler;
    this.threads = threads;
    this.steps = steps;
  }

  /** Whether the front is diverted now: nothing is during a pause. */
  public boolean wants(InFlightMessage front) {
    return !rules.watch().gate().isPaused() && shed.wants(front);
  }

  /** Diverts the front, and takes over its queue. */
  public void divert(KeyQueue queue, InFlightMessage inFlight) {
    if (!inFlight.followers.isEmpty()) {
      scheduler.takeApart(queue); // each message is then diverted or handled by itself
      steps.schedule(queue);
    } else if (inFlight.begin()) {
      var unused =
          shed.send(inFlight)
              .whenComplete(
                  (receipt, refused) ->
                      threads.execute(
                          () -> steps.take(queue, () -> sent(queue, inFlight, refused))));
    } else {
      scheduler.done(queue);
      steps.schedule(queue);
    }
  }

  private void sent(KeyQueue queue, InFlightMessage inFlight, @Nullable Throwable refused) {
    if (refused == null) {
      inFlight.finish();
    } else {
      inFlight.sifted = InFlightMessage.Sifted.KEPT;
      inFlight.end();
    }
    steps.schedule(queue);
    if (refused != null) {
      SafeLogging.run(() -> shed.refused(inFlight, refused));
    }
  }
}
