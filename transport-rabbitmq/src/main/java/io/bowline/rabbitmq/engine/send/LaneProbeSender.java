// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.send;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ShutdownSignalException;
import io.bowline.message.Watermark;
import io.bowline.rabbitmq.engine.connect.RabbitErrorClassifier;
import io.bowline.rabbitmq.engine.connect.ReconnectingConnection;
import io.bowline.rabbitmq.engine.names.QueueMapping;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.rabbitmq.engine.topology.RabbitTopicLookup;
import io.bowline.transport.engine.LaneProbing;
import io.bowline.transport.engine.WatermarkTopics;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeoutException;

/**
 * Sends a probe to one queue through the exchange of the topic's watermarks, so that a consumer
 * needs no right to write to the topic or to the default exchange. Thread-safe.
 */
public final class LaneProbeSender implements LaneProbing {
  private final ReconnectingConnection publishing;
  private final RabbitTopicLookup topics;
  private final QueueMapping mapping;
  private final Duration connectTimeout;

  public LaneProbeSender(
      ReconnectingConnection publishing,
      RabbitTopicLookup topics,
      QueueMapping mapping,
      Duration connectTimeout) {
    this.publishing = publishing;
    this.topics = topics;
    this.mapping = mapping;
    this.connectTimeout = connectTimeout;
  }

  @Override
  public boolean canProbe(String topic, String group) {
    return mapping.queueOfGroup(topic, group).isEmpty()
        && topics.findTopic(topic).createdByBowline();
  }

  @Override
  public void sendProbe(String topic, String group, int lane, String watermark) {
    String queue = RabbitNames.queue(topic, group, lane);
    String exchange = WatermarkTopics.nameFor(topic);
    String key = RabbitNames.replayRoutingKey(queue);
    AMQP.BasicProperties properties =
        new AMQP.BasicProperties.Builder().headers(Map.of(Watermark.HEADER, watermark)).build();
    publishing.start();
    // A channel of its own, since a refusal closes it.
    try (Channel channel =
        publishing
            .awaitConnection(connectTimeout)
            .openChannel()
            .orElseThrow(() -> new IOException("no channel is free"))) {
      channel.queueBind(queue, exchange, key);
      channel.basicPublish(exchange, key, properties, new byte[0]);
      channel.queueUnbind(queue, exchange, key);
    } catch (IOException | ShutdownSignalException | TimeoutException failure) {
      throw RabbitErrorClassifier.requestFailure("send a probe to queue " + queue, failure);
    }
  }
}
