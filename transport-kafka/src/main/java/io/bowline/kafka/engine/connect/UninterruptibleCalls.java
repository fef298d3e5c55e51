// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka.engine.connect;

import java.util.function.Consumer;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shields calls of Kafka's client from interrupts. With {@code group.protocol=consumer}, seeking
 * and pausing wait for the client's thread. If an interrupt ended that, a lane would be read at a
 * wrong position.
 */
public final class UninterruptibleCalls {
  private static final Logger LOG = LoggerFactory.getLogger(UninterruptibleCalls.class);

  private UninterruptibleCalls() {}

  /**
   * Repeats a call of the client until no interrupt ends it, and then restores the interrupt flag.
   */
  public static void runRetryingOnInterrupt(Runnable call) {
    boolean interrupted = false;
    try {
      while (true) {
        interrupted |= Thread.interrupted();
        try {
          call.run();
          return;
        } catch (InterruptException _) {
          LOG.debug("Positioning a lane was interrupted, and is repeated");
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /**
   * Runs a step of closing with the interrupt flag cleared, so that the client does not skip it.
   */
  public static void runWithInterruptCleared(Runnable step, Consumer<RuntimeException> onFailure) {
    boolean interrupted = Thread.interrupted();
    try {
      step.run();
    } catch (RuntimeException e) {
      onFailure.accept(e); // an InterruptException has set the flag itself
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
