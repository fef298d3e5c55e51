// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.invocation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.consumer.engine.failure.AttemptNotRecorded;
import io.bowline.consumer.engine.failure.ClaimBusy;
import io.bowline.consumer.engine.scheduling.Arrivals;
import io.bowline.consumer.engine.scheduling.AssignedLaneState;
import io.bowline.consumer.engine.scheduling.HandlerInvocation;
import io.bowline.consumer.retries.ConsumerAttemptsTest;
import io.bowline.consumer.retries.MemoryAttempts;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What is forgiven: {@link ConsumerAttemptsTest} has the rest. */
class AttemptCounterTest {
  private final MemoryAttempts store = new MemoryAttempts();
  private final HandlerInvocation call =
      Arrivals.call(Arrivals.stamped(new AssignedLaneState(0), "m"));
  private final AttemptCounter attempts =
      new AttemptCounter(store, Retry.attempts(3), "billing", _ -> "");

  @Test
  void aCallThatCountsForNothingIsForgiven() {
    store.counts.put("m", 1); // of a member whose process ended
    attempts.beginAttempt(call);
    attempts.onCallEnded(call, new IllegalStateException("interrupted by a closing"), false);
    assertEquals(Map.of("m", 1), store.counts);
    assertEquals(1, call.firstMessage.attempts.usedAttempts());
  }

  @Test
  void anUncountedAttemptIsNotSubtracted() {
    store.counts.put("m", 2);
    attempts.onCallEnded(call, new ClaimBusy(Duration.ofSeconds(1)), false);
    assertEquals(Map.of("m", 2), store.counts);
    AttemptNotRecorded failure = new AttemptNotRecorded(new IllegalStateException("away"));
    attempts.onCallEnded(call, failure, false);
    assertEquals(Map.of("m", 2), store.counts);
  }
}
