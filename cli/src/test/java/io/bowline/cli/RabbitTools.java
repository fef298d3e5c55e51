// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import java.util.Map;

/** Does to RabbitMQ what no API of Bowline does. */
public final class RabbitTools {
  private RabbitTools() {}

  /** Declares a topic exchange with queues that get everything, as another application would. */
  public static void declareTopicExchange(String address, String exchange, String... queues)
      throws Exception {
    ConnectionFactory plain = new ConnectionFactory();
    plain.setUri(address.replaceFirst("^rabbitmq(://[^/?]*).*", "amqp$1"));
    try (Connection connection = plain.newConnection()) {
      Channel channel = connection.createChannel();
      channel.exchangeDeclare(exchange, "topic", true);
      for (String queue : queues) {
        channel.queueDeclare(queue, true, false, false, Map.of());
        channel.queueBind(queue, exchange, "#");
      }
    }
  }
}
