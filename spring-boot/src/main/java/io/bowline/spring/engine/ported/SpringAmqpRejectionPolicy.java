// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Unprocessable;
import io.bowline.consumer.engine.framework.ConsumerInternals;
import io.bowline.engine.CauseChain;
import io.bowline.message.Undecodable;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.util.ClassUtils;

/** Gives a queue's dead-letter exchange the messages that Spring AMQP would have rejected. */
public final class SpringAmqpRejectionPolicy {
  private static final List<Class<? extends Throwable>> REJECTING_EXCEPTIONS =
      loadIfPresent("AmqpRejectAndDontRequeueException");
  private static final List<Class<? extends Throwable>> CONVERSION_EXCEPTIONS =
      loadIfPresent("support.converter.MessageConversionException");
  private static final List<Class<? extends Throwable>> REQUEUING_EXCEPTIONS =
      loadIfPresent("ImmediateRequeueAmqpException");

  private SpringAmqpRejectionPolicy() {}

  /**
   * Sets which failures are rejected.
   *
   * @param attemptsLimited whether the attempts are limited; by default Spring requeues for ever
   * @param fatal the listener's own exceptions that are not retried
   */
  public static void applyTo(
      ConsumerBuilder builder, boolean attemptsLimited, List<Class<? extends Throwable>> fatal) {
    CONVERSION_EXCEPTIONS.forEach(type -> builder.fatal(type));
    if (!attemptsLimited) { // Spring's retries come before its container sees the exception
      REJECTING_EXCEPTIONS.forEach(type -> builder.fatal(type));
    }
    ConsumerInternals.of(builder)
        .rejectOn(failure ->
            failure instanceof Unprocessable
                || failure instanceof Undecodable
                || hasCauseOfType(failure, REJECTING_EXCEPTIONS)
                || hasCauseOfType(failure, CONVERSION_EXCEPTIONS)
                || hasCauseOfType(failure, fatal)
                || (attemptsLimited && !hasCauseOfType(failure, REQUEUING_EXCEPTIONS)));
  }

  private static boolean hasCauseOfType(Throwable failure, List<Class<? extends Throwable>> types) {
    return CauseChain.of(failure).stream()
        .anyMatch(cause -> types.stream().anyMatch(type -> type.isInstance(cause)));
  }

  private static List<Class<? extends Throwable>> loadIfPresent(String... exceptionClassNames) {
    return Stream.of(exceptionClassNames)
        .map(name -> "org.springframework.amqp." + name)
        .filter(name -> ClassUtils.isPresent(name, null))
        .<Class<? extends Throwable>>map(
            name -> ClassUtils.resolveClassName(name, null).asSubclass(Throwable.class))
        .toList();
  }
}
