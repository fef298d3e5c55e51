// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.connect;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Method;
import com.rabbitmq.client.ShutdownSignalException;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * The reason of a client's exception: the broker's reply, or else the client's own message.
 *
 * @param code the reply code, if the broker closed a channel or connection
 * @param text for people; neither RabbitMQ nor the client puts secrets in
 */
record AmqpFailureReason(OptionalInt code, String text) {
  /** The longest chain of causes that is followed, since it may be circular. */
  private static final int MAX_CAUSE_DEPTH = 8;

  static AmqpFailureReason fromException(@Nullable Throwable failure) {
    Throwable at = failure;
    for (int depth = 0; at != null && depth < MAX_CAUSE_DEPTH; depth++) {
      if (at instanceof ShutdownSignalException signal) {
        Method reason = signal.getReason();
        if (reason instanceof AMQP.Channel.Close close) {
          return fromReply(close.getReplyCode(), close.getReplyText());
        }
        if (reason instanceof AMQP.Connection.Close close) {
          return fromReply(close.getReplyCode(), close.getReplyText());
        }
      }
      at = at.getCause();
    }
    return new AmqpFailureReason(OptionalInt.empty(), describeCauses(failure, 0));
  }

  private static AmqpFailureReason fromReply(int code, String text) {
    return new AmqpFailureReason(OptionalInt.of(code), code + " " + text);
  }

  private static String describeCauses(@Nullable Throwable failure, int depth) {
    if (failure == null) {
      return "nothing yet";
    }
    if (failure instanceof NoHostException none) {
      return String.valueOf(none.getMessage());
    }
    Throwable cause = failure.getCause();
    String why =
        cause == null || depth == MAX_CAUSE_DEPTH
            ? ""
            : " (" + describeCauses(cause, depth + 1) + ")";
    String text = failure.getMessage() == null ? "" : ": " + failure.getMessage();
    return failure.getClass().getSimpleName() + text + why;
  }
}
