// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.disposition;

import io.bowline.consumer.engine.invocation.AttemptCounter;
import io.bowline.consumer.engine.scheduling.InFlightMessage;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * What decides about failed messages, and where they go.
 *
 * @param deadLetterSender null without a dead-letter topic
 * @param parkedKeys null if keys are never parked
 * @param attemptCounter null if no store counts attempts
 * @param random thread-safe
 */
public record FailureHandlingComponents(
    FailurePolicy policy,
    @Nullable DeadLetterSender deadLetterSender,
    @Nullable ParkedKeys parkedKeys,
    @Nullable AttemptCounter attemptCounter,
    RandomGenerator random) {
  void forgetAttempts(InFlightMessage message) {
    if (attemptCounter != null) {
      attemptCounter.clearAttempts(message);
    }
  }
}
