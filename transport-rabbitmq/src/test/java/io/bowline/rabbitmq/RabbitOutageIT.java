// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import io.bowline.rabbitmq.engine.connect.PlainRabbit;
import io.bowline.testkit.BrokerFault;
import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.OutageConformance;
import io.bowline.transport.Transport;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** An outage stays local on a real RabbitMQ, where the full queue of another group causes it. */
final class RabbitOutageIT extends OutageConformance {
  @Override
  protected BrokerFixture broker() {
    return new RabbitFixture() {
      @Override
      public Optional<BrokerFault> topicOutage(String topic) {
        try (Transport transport = connect(config())) {
          return outage(topic, IntStream.range(0, transport.lanes(topic)).toArray());
        }
      }

      @Override
      public Optional<BrokerFault> laneOutage(String topic, int lane) {
        return outage(topic, lane);
      }

      private Optional<BrokerFault> outage(String topic, int... lanes) {
        String queue = topic + "-full";
        return Optional.of(
            BrokerFault.of(
                () -> byClient(plain -> plain.bindFullQueue(queue, topic, lanes)),
                () -> byClient(plain -> plain.deleteQueue(queue))));
      }

      private void byClient(Consumer<PlainRabbit> action) {
        try (PlainRabbit plain = new PlainRabbit(config())) {
          action.accept(plain);
        }
      }

      @Override
      public int tooLarge() {
        return 17 << 20;
      }
    };
  }
}
