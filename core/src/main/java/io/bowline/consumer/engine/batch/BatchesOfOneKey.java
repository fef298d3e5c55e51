// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.batch;

import io.bowline.consumer.AttemptsExhausted;
import io.bowline.consumer.engine.failure.FailureHandler;
import io.bowline.consumer.engine.handling.Deferral;
import io.bowline.consumer.engine.handling.Diversions;
import io.bowline.consumer.engine.handling.QueueSteps;
import io.bowline.consumer.engine.handling.SafeLogging;
import io.bowline.consumer.engine.held.Call;
import io.bowline.consumer.engine.held.InFlightMessage;
import io.bowline.engine.Durations;
import io.bowline.engine.OncePerMinute;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Batches of one queue: the messages of a key, or those of a lane without a key. A failed batch is
 * retried as it is. If it would leave the memory instead, its messages continue one by one, each
 * with all its attempts. Thread-safe.
 */
public final class BatchesOfOneKey implements Batching {
  private static final Logger log = LoggerFactory.getLogger(BatchesOfOneKey.class);

  private final int most;
  private final QueueSteps steps;
  private final Diversions diversions;
  private final FailureHandler failures;
  private final OncePerMinute warnings = new OncePerMinute();

  public BatchesOfOneKey(
      int most, QueueSteps steps, Diversions diversions, FailureHandler failures) {
    this.most = most;
    this.steps = steps;
    this.diversions = diversions;
    this.failures = failures;
  }

  @Override
  public void fill(Call call) {
    call.add(
        call.queue,
        steps.scheduler().first(call.queue, limit(call.first), Long.MAX_VALUE).stream()
            .skip(1)
            .takeWhile(
                next ->
                    Objects.equals(next.delivery.orderKey(), call.first.delivery.orderKey())
                        && next.attempts.callLimit() == call.first.attempts.callLimit()
                        && limit(next) > 1
                        && !diversions.keepOut(next))
            .toList());
  }

  /**
   * The largest batch that the message may be in. A message that has failed alone is retried alone.
   */
  private int limit(InFlightMessage message) {
    return message.attempts.callLimit() > 0
        ? message.attempts.callLimit()
        : message.attempts.failedCalls() > 0 ? 1 : most;
  }

  @Override
  public boolean failed(Call call, Throwable failure, boolean counts) {
    if (call.size() == 1) {
      return false;
    }
    boolean deferred = Deferral.isAny(failure);
    for (InFlightMessage message : call.messages()) {
      message.attempts.limitCallsTo(call.size());
      if (message != call.first) {
        message.attempts.failedBehindAnother(counts && !deferred);
      } else if (deferred) {
        message.attempts.deferred(failure);
      } else {
        message.attempts.failed(failure, counts);
      }
    }
    Optional<Duration> delay =
        counts || deferred
            ? failures.backOffInMemory(call.first, failure)
            : Optional.of(Duration.ZERO);
    // A batch in which one message may have crashed a process is not retried as a batch.
    if (delay.isEmpty() || failure instanceof AttemptsExhausted) {
      call.messages().forEach(message -> message.attempts.continueAlone());
      call.first.end();
      steps.schedule(call.queue);
      SafeLogging.run(() -> log(true, call, "its messages are processed one by one", failure));
    } else {
      steps.pause(call.queue, call.first, delay.get());
      SafeLogging.run(
          () ->
              log(deferred, call, "it is tried again in " + Durations.words(delay.get()), failure));
    }
    return true;
  }

  private void log(boolean notable, Call call, String next, Throwable failure) {
    boolean warns = notable && warnings.allows(failure.getClass().getName());
    log.atLevel(warns ? Level.WARN : Level.DEBUG)
        .setCause(failure)
        .log(
            "A batch of {} messages, the first one {}, failed: {}{}",
            call.size(),
            call.first.about(),
            next,
            warns ? ". Logged at most once a minute" : "");
  }
}
