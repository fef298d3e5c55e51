// SPDX-License-Identifier: Apache-2.0
package io.bowline.benchmarks.send;

import io.bowline.benchmarks.servers.RabbitBenchmarkBroker;
import io.bowline.message.Lanes;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageDeliveryMode;
import org.springframework.amqp.core.MessageProperties;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory.ConfirmType;
import org.springframework.amqp.rabbit.connection.CorrelationData;
import org.springframework.amqp.rabbit.core.RabbitTemplate;

/** Spring's template with correlated confirms and mandatory publishing. */
final class SpringRabbitProducerAdapter implements ProducerUnderTest {
  private final CachingConnectionFactory connections;
  private final RabbitTemplate template;
  private final InFlightSendLimiter window;
  private final SendOutcomeCounter outcomeCounter;
  private final int lanes;
  private long nextMessageId;

  private SpringRabbitProducerAdapter(
      RabbitBenchmarkBroker rabbit, int lanes, int window, SendOutcomeCounter outcomeCounter)
      throws Exception {
    this.connections = new CachingConnectionFactory(rabbit.connectionFactory());
    connections.setPublisherConfirmType(ConfirmType.CORRELATED);
    connections.setPublisherReturns(true);
    this.template = new RabbitTemplate(connections);
    template.setMandatory(true);
    this.window = new InFlightSendLimiter(window);
    this.outcomeCounter = outcomeCounter;
    this.lanes = lanes;
  }

  static Opener opener(RabbitBenchmarkBroker rabbit, int lanes, int window) {
    return tally -> new SpringRabbitProducerAdapter(rabbit, lanes, window, tally);
  }

  @Override
  public void send(String topic, String key, byte[] body) throws InterruptedException {
    window.acquire(body.length);
    var _ =
        publish(topic, key, body)
            .getFuture()
            .whenComplete((confirm, failure) -> {
              window.release(body.length);
              boolean stored = failure == null && confirm.ack();
              outcomeCounter.recordOutcome(
                  stored ? null : new IllegalStateException("no ack", failure));
            });
  }

  private CorrelationData publish(String topic, String key, byte[] body) {
    String name = Long.toString(nextMessageId++);
    MessageProperties properties = new MessageProperties();
    properties.setDeliveryMode(MessageDeliveryMode.PERSISTENT);
    properties.setMessageId(name);
    CorrelationData correlation = new CorrelationData(name);
    template.send(
        topic, Integer.toString(Lanes.of(key, lanes)), new Message(body, properties), correlation);
    return correlation;
  }

  @Override
  public void sendAndWait(String topic, String key, byte[] body) throws Exception {
    publish(topic, key, body).getFuture().get();
  }

  @Override
  public void close() {
    template.stop();
    connections.destroy();
  }
}
