// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.health;

import io.bowline.consumer.engine.held.Call;
import io.bowline.telemetry.engine.MeterSet;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.concurrent.TimeUnit;

/** The metrics of handler calls. Thread-safe; allocates nothing. */
public final class CallMeters {
  private final boolean on;
  private final Timer succeeded;
  private final Timer failed;
  private final Timer skipped;
  private final Timer queue;
  private final Counter retries;

  public CallMeters(MeterSet meters, Tags tags) {
    on = meters.on();
    String calls = "Calls of the handler, from their beginning to their end";
    succeeded = meters.timer("bowline.consumer.calls", calls, tags.and("outcome", "succeeded"));
    failed = meters.timer("bowline.consumer.calls", calls, tags.and("outcome", "failed"));
    skipped = meters.timer("bowline.consumer.calls", calls, tags.and("outcome", "skipped"));
    String waiting = "From a message's arrival to the first call of its handler";
    queue = meters.timer("bowline.consumer.queue", waiting, tags);
    String repeated = "Calls of the handler for messages that it failed on before";
    retries = meters.counter("bowline.consumer.retries", repeated, tags);
  }

  public void began(Call call) {
    if (!on) {
      return;
    }
    call.began = System.nanoTime();
    if (call.first.attempts.failedCalls() > 0 || call.first.attempts.callLimit() > 0) {
      retries.increment();
    } else {
      for (int i = 0; i < userCalls(call); i++) {
        queue.record(call.began - call.messages().get(i).arrived, TimeUnit.NANOSECONDS);
      }
    }
  }

  /** In a shared transaction the user's code is called for each message. */
  private static int userCalls(Call call) {
    return call.sharesTransaction ? call.size() : 1;
  }

  public void ended(Call call, boolean success) {
    if (!on) {
      return;
    }
    long nanos = System.nanoTime() - call.began;
    if (!success) {
      failed.record(nanos, TimeUnit.NANOSECONDS);
      return;
    }
    int calls = userCalls(call);
    for (int i = 0; i < calls; i++) {
      Timer outcome = call.skipped || i < call.skippedMessages ? skipped : succeeded;
      outcome.record(nanos / calls, TimeUnit.NANOSECONDS);
    }
  }
}
