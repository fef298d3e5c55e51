// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import io.bowline.rocketmq.engine.message.RocketNames;
import io.bowline.testkit.BrokerFault;
import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.OutageConformance;
import io.bowline.testkit.Patience;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.constant.PermName;

/**
 * An outage stays local on a real RocketMQ, where a topic is made read-only. There is no outage of
 * one lane: the proxy spreads the lanes of a topic over those of its queues that are writable.
 */
final class RocketOutageIT extends OutageConformance {
  @Override
  protected BrokerFixture broker() {
    return new RocketFixture() {
      @Override
      public TransportConfig config() {
        return super.config().properties(Map.of("await", "1s"));
      }

      @Override
      public Optional<BrokerFault> topicOutage(String topic) {
        return Optional.of(
            BrokerFault.of(
                () -> strike(topic),
                () -> permit(topic, PermName.PERM_READ | PermName.PERM_WRITE)));
      }

      /* The proxy learns of the change when it next refreshes its routes. */
      private void strike(String topic) {
        try (Transport transport = connect(config())) {
          transport.lanes(topic);
          permit(topic, PermName.PERM_READ);
          Patience.until("the topic refuses sends", () -> refuses(transport, topic));
        }
      }

      @Override
      public int tooLarge() {
        return 5 << 20;
      }
    };
  }

  /** Decides by the cause: a broker that is only busy refuses sends too, but not for long. */
  private static boolean refuses(Transport transport, String topic) {
    return transport
        .send(new Outgoing("probe", topic, 0, null, Map.of(), new byte[1]))
        .handle((_, failure) -> String.valueOf(failure).contains("writable"))
        .join();
  }

  private static void permit(String topic, int permissions) {
    RocketFixture.byOperator(operator -> {
      TopicConfig config =
          new TopicConfig(
              operator.tools.examineTopicConfig(operator.master, RocketNames.toBrokerTopic(topic)));
      config.setPerm(permissions);
      config.setAttributes(new HashMap<>()); // attributes are sent as changes
      operator.tools.createAndUpdateTopicConfig(operator.master, config);
    });
  }
}
