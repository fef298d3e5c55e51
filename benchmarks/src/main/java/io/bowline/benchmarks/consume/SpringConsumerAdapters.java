// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.consume;

import io.bowline.benchmarks.servers.KafkaBenchmarkBroker;
import io.bowline.benchmarks.servers.RabbitBenchmarkBroker;
import java.util.List;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;

/** Spring's listener containers with their default settings. */
final class SpringConsumerAdapters {
  private SpringConsumerAdapters() {}

  /** Opens Spring Kafka containers with one thread, which commits after each poll. */
  static ConsumerUnderTest.Opener kafka(String address) {
    return task -> {
      ContainerProperties properties = new ContainerProperties(task.topicAndGroup.topic());
      properties.setMessageListener((MessageListener<String, byte[]>) _ -> task.handleOneMessage());
      var consumers =
          new DefaultKafkaConsumerFactory<String, byte[]>(
              KafkaBenchmarkBroker.consumerSettings(address, task.topicAndGroup.group()));
      var container = new KafkaMessageListenerContainer<>(consumers, properties);
      container.start();
      return container::stop;
    };
  }

  /**
   * Opens Spring AMQP containers with one thread and a prefetch of 250, which acknowledge each
   * message.
   */
  static ConsumerUnderTest.Opener rabbit(String address, List<String> queues) {
    return task -> {
      var connections =
          new CachingConnectionFactory(RabbitBenchmarkBroker.connectionFactory(address));
      var container = new SimpleMessageListenerContainer(connections);
      container.setQueueNames(queues.toArray(String[]::new));
      container.setMessageListener(_ -> task.handleOneMessage());
      container.start();
      return () -> {
        container.stop();
        connections.destroy();
      };
    };
  }
}
