// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.ported;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Unprocessable;
import io.bowline.engine.Causes;
import io.bowline.message.Undecodable;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.util.ClassUtils;

/** Gives a queue's dead-letter exchange the messages that Spring AMQP would have rejected. */
public final class AmqpRejections {
  private static final List<Class<? extends Throwable>> REJECTING =
      present("AmqpRejectAndDontRequeueException");
  private static final List<Class<? extends Throwable>> UNCONVERTED =
      present("support.converter.MessageConversionException");
  private static final List<Class<? extends Throwable>> REQUEUING =
      present("ImmediateRequeueAmqpException");

  private AmqpRejections() {}

  /**
   * Sets which failures are rejected.
   *
   * @param limited whether the attempts are limited; by default Spring requeues for ever
   * @param fatal the listener's own exceptions that are not retried
   */
  public static void applyTo(
      ConsumerBuilder builder, boolean limited, List<Class<? extends Throwable>> fatal) {
    UNCONVERTED.forEach(type -> builder.fatal(type));
    if (!limited) { // Spring's retries come before its container sees the exception
      REJECTING.forEach(type -> builder.fatal(type));
    }
    builder.rejectOn(
        failure ->
            failure instanceof Unprocessable
                || failure instanceof Undecodable
                || has(failure, REJECTING)
                || has(failure, UNCONVERTED)
                || has(failure, fatal)
                || (limited && !has(failure, REQUEUING)));
  }

  private static boolean has(Throwable failure, List<Class<? extends Throwable>> types) {
    return Causes.of(failure).stream()
        .anyMatch(cause -> types.stream().anyMatch(type -> type.isInstance(cause)));
  }

  private static List<Class<? extends Throwable>> present(String... names) {
    return Stream.of(names)
        .map(name -> "org.springframework.amqp." + name)
        .filter(name -> ClassUtils.isPresent(name, null))
        .<Class<? extends Throwable>>map(
            name -> ClassUtils.resolveClassName(name, null).asSubclass(Throwable.class))
        .toList();
  }
}
