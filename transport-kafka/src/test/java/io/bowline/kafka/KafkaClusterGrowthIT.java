// SPDX-License-Identifier: Apache-2.0
package io.bowline.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.BrokerFixture;
import io.bowline.testkit.GrowthConformance;
import io.bowline.testkit.ServerFixture;
import io.bowline.testkit.engine.broker.BrokerTestEnvironment;
import io.bowline.testkit.engine.scenario.TopicGrowthScenario;
import io.bowline.testkit.engine.servers.ExternalServer;
import io.bowline.testkit.servers.LocalKafkaCluster;
import io.bowline.transport.Growth;
import io.bowline.transport.TransportConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Topics grow on three brokers, which learn of new partitions at different times. */
@Tag("long")
final class KafkaClusterGrowthIT extends GrowthConformance {
  private final LocalKafkaCluster cluster = LocalKafkaCluster.startNew();

  @Override
  protected BrokerFixture broker() {
    return new ServerFixture(new ExternalServer(cluster.address())) {
      @Override
      public TransportConfig config() {
        return super.config()
            .properties(Map.of("metadata.max.age.ms", "500", "heartbeat.interval.ms", "500"));
      }
    };
  }

  @AfterAll
  void end() {
    cluster.close();
  }

  @Test
  void keysKeepTheirOrderWhenABrokerDiesDuringOneGrowthAndMissesTheNext() {
    try (BrokerTestEnvironment env = new BrokerTestEnvironment(broker())) {
      TopicGrowthScenario topic = new TopicGrowthScenario(env);
      ReliableProducer producer = topic.producerBuilder(env.transport()).open();
      topic.sendRoundAndGetSlowKeyLane(producer);
      topic.startMember();
      for (int lanes : List.of(4, 8)) {
        BiConsumer<Growth, Duration> meanwhile =
            (growth, _) -> {
              if (growth.state() == Growth.State.MOVING) {
                if (cluster.runs(1)) {
                  cluster.kill(1);
                }
                topic.sendUntilLaneCountIsUsed(producer, lanes);
              }
            };
        env.transport().admin().grow(topic.topicName(), lanes, Duration.ZERO, meanwhile);
      }
      topic.awaitWaitingLanes(3);
      restart();
      topic.sendRoundAndGetSlowKeyLane(producer);
      topic.releaseAndAssertKeyOrder(topic.topicAndGroups.group());
      assertEquals(0, topic.metricSum("bowline.producer.unprotected.moves"));
    }
  }

  @AfterEach
  void restart() {
    if (!cluster.runs(1)) {
      cluster.start(1);
      cluster.awaitReady(1);
    }
  }
}
