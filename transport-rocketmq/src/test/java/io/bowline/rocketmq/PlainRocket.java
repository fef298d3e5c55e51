// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.rocketmq.engine.message.RocketNames;
import io.bowline.testkit.Patience;
import io.bowline.testkit.PlainClient;
import io.bowline.transport.BrokerAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.apache.rocketmq.client.apis.producer.Producer;

/** RocketMQ's own client, beside ours. */
final class PlainRocket implements PlainClient {
  private final ClientServiceProvider client = ClientServiceProvider.loadService();
  private final ClientConfiguration configuration;

  PlainRocket(BrokerAddress address) {
    configuration =
        ClientConfiguration.newBuilder()
            .setEndpoints(String.join(";", address.hosts(8081)))
            .enableSsl(false)
            .setRequestTimeout(Patience.connect())
            .build();
  }

  /** All else of a message is text, and there. */
  @Override
  public Set<Feature> features() {
    return Set.of(Feature.PROPERTIES);
  }

  @Override
  public void write(String topic, Feature feature) {
    send(
        client
            .newMessageBuilder()
            .setTopic(RocketNames.toBrokerTopic(topic))
            .setMessageGroup("user-7")
            .setTag("tagged")
            .setKeys("key-1", "key-2")
            .addProperty("type", "Order")
            .addProperty("TRACE_ID", "4711")
            .setBody("plain".getBytes(UTF_8))
            .build());
  }

  /** Sends a message; its id. */
  String send(Message message) {
    try (Producer producer =
        client.newProducerBuilder().setClientConfiguration(configuration).build()) {
      return producer.send(message).getMessageId().toString();
    } catch (ClientException | java.io.IOException e) {
      throw new IllegalStateException("A plain client cannot send", e);
    }
  }

  @Override
  public String read(String topic, String group) {
    MessageView view = receive(topic, group);
    Map<String, String> properties = new TreeMap<>(view.getProperties());
    properties.keySet().removeIf(name -> name.startsWith("bowline-") || name.startsWith("__"));
    return String.join(
        " ",
        view.getTag().orElse("-"),
        view.getKeys().toString(),
        properties.toString(),
        UTF_8.decode(view.getBody()));
  }

  /** The first message that the group was not handed yet; each call to the broker waits for 5 s. */
  MessageView receive(String topic, String group) {
    return receiveFrom(RocketNames.toBrokerTopic(topic), group);
  }

  /** Receives one message, by the broker's name of the topic. */
  MessageView receiveFrom(String topic, String group) {
    try (SimpleConsumer consumer =
        client
            .newSimpleConsumerBuilder()
            .setClientConfiguration(configuration)
            .setConsumerGroup(RocketNames.toBrokerGroup(group))
            .setAwaitDuration(Duration.ofSeconds(5))
            .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
            .build()) {
      List<MessageView> views = new ArrayList<>();
      while (views.isEmpty()) {
        views.addAll(consumer.receive(1, Duration.ofSeconds(30)));
      }
      consumer.ack(views.getFirst());
      return views.getFirst();
    } catch (ClientException | java.io.IOException e) {
      throw new IllegalStateException("A plain client cannot receive", e);
    }
  }

  @Override
  public void close() {
    // Each call has a client of its own.
  }
}
