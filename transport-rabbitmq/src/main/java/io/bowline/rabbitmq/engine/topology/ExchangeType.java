// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.topology;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.rabbitmq.engine.connect.AmqpChannels;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import java.io.IOException;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** How an exchange that Bowline did not create matches routing keys with bindings. */
public enum ExchangeType {
  TOPIC,
  DIRECT,
  /** The exchange ignores routing keys, or its type comes from a plugin. */
  OTHER,
  /** The user has no configure permission on the exchange. */
  UNREAD;

  private static final Pattern CURRENT_TYPE_PATTERN =
      Pattern.compile("inequivalent arg 'type' .* but current is '([^']*)'");

  /**
   * Asks the broker for the type of an exchange. AMQP has no request for that, but the refusal of a
   * declaration names another type first. This declaration is always refused, so it creates and
   * changes nothing.
   */
  static ExchangeType readFromBroker(AmqpChannels channels, String exchange) {
    Map<String, Object> invalid = Map.of("alternate-exchange", 0);
    try {
      channels.runRequestWithRawErrors(
          channel -> channel.exchangeDeclare(exchange, "topic", true, false, invalid));
      return TOPIC;
    } catch (IOException | ShutdownSignalException refused) {
      int code = RabbitErrorClassifier.replyCode(refused).orElse(0);
      if (code == AMQP.ACCESS_REFUSED) {
        return UNREAD;
      }
      if (code != AMQP.PRECONDITION_FAILED) {
        throw RabbitErrorClassifier.requestFailure(
            "read the type of exchange " + exchange, refused);
      }
      String answer = RabbitErrorClassifier.describe(refused);
      Matcher current = CURRENT_TYPE_PATTERN.matcher(answer);
      if (current.find()) {
        return current.group(1).equals("direct") ? DIRECT : OTHER;
      }
      // The broker cuts an answer at 255 bytes.
      return answer.contains("inequivalent arg") && !answer.contains("arg 'type'") ? TOPIC : UNREAD;
    }
  }
}
