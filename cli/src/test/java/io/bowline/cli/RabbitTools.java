// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;

/** Does to RabbitMQ what no API of Bowline does. */
final class RabbitTools {
  private RabbitTools() {}

  /** Declares a topic exchange as another application would. */
  static void declareTopicExchange(String address, String exchange) throws Exception {
    ConnectionFactory plain = new ConnectionFactory();
    plain.setUri(address.replaceFirst("^rabbitmq(://[^/?]*).*", "amqp$1"));
    try (Connection connection = plain.newConnection()) {
      connection.createChannel().exchangeDeclare(exchange, "topic", true);
    }
  }
}
