// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.engine.failure;

import io.bowline.consumer.engine.held.InFlightMessage;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * What decides about failed messages, and where they go.
 *
 * @param deadLetters null without a dead-letter topic
 * @param parked null if keys are never parked
 * @param attempts null if no store counts attempts
 * @param random thread-safe
 */
public record FailureRules(
    FailurePolicy policy,
    @Nullable DeadLetterSender deadLetters,
    @Nullable ParkedKeys parked,
    @Nullable AttemptCounter attempts,
    RandomGenerator random) {
  void forgetAttempts(InFlightMessage message) {
    if (attempts != null) {
      attempts.done(message);
    }
  }
}
