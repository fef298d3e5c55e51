// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.telemetry.engine.MeterSet;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.concurrent.TimeUnit;

/** The metrics of handler calls. Thread-safe; allocates nothing. */
public final class HandlerCallMeters {
  private final boolean enabled;
  private final Timer succeededCalls;
  private final Timer failedCalls;
  private final Timer skippedCalls;
  private final Timer queueWaitTimer;
  private final Counter retries;

  public HandlerCallMeters(MeterSet meters, Tags tags) {
    enabled = meters.isEnabled();
    String calls = "Calls of the handler, from their beginning to their end";
    succeededCalls =
        meters.timer("bowline.consumer.calls", calls, tags.and("outcome", "succeeded"));
    failedCalls = meters.timer("bowline.consumer.calls", calls, tags.and("outcome", "failed"));
    skippedCalls = meters.timer("bowline.consumer.calls", calls, tags.and("outcome", "skipped"));
    String waiting = "From a message's arrival to the first call of its handler";
    queueWaitTimer = meters.timer("bowline.consumer.queue", waiting, tags);
    String repeated = "Calls of the handler for messages that it failed on before";
    retries = meters.counter("bowline.consumer.retries", repeated, tags);
  }

  public void onCallStarted(HandlerInvocation call) {
    if (!enabled) {
      return;
    }
    call.startNanos = System.nanoTime();
    if (call.firstMessage.attempts.failedCalls() > 0
        || call.firstMessage.attempts.batchSizeLimit() > 0) {
      retries.increment();
    } else {
      for (int i = 0; i < countUserCodeCalls(call); i++) {
        queueWaitTimer.record(
            call.startNanos - call.messages().get(i).arrivalNanos, TimeUnit.NANOSECONDS);
      }
    }
  }

  /**
   * How often the user's code runs in this call: once for each message if they share a transaction,
   * and otherwise once.
   */
  private static int countUserCodeCalls(HandlerInvocation call) {
    return call.sharesTransaction ? call.size() : 1;
  }

  public void onCallEnded(HandlerInvocation call, boolean success) {
    if (!enabled) {
      return;
    }
    long nanos = System.nanoTime() - call.startNanos;
    if (!success) {
      failedCalls.record(nanos, TimeUnit.NANOSECONDS);
      return;
    }
    int calls = countUserCodeCalls(call);
    for (int i = 0; i < calls; i++) {
      Timer outcome =
          call.handlerSkipped || i < call.skippedMessageCount ? skippedCalls : succeededCalls;
      outcome.record(nanos / calls, TimeUnit.NANOSECONDS);
    }
  }
}
