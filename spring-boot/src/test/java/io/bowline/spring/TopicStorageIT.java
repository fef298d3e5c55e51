// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.Bowline;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Retention and replicas of {@code bowline.topics} reach Kafka. */
final class TopicStorageIT {
  @Test
  void aNewTopicGetsThemAndAnExistingOneIsCompared() {
    String topic = "kept-" + UUID.randomUUID();
    new Billing()
        .with(
            "bowline.address=" + Servers.kafka().address(),
            "bowline.connect-timeout=" + Patience.connect(),
            "bowline.topics[0].name=" + topic,
            "bowline.topics[0].lanes=1",
            "bowline.topics[0].replicas=1",
            "bowline.topics[0].retention=1h",
            "bowline.topics[0].dead-letters=" + topic + "-dead",
            "bowline.topics[0].dead-letter-retention=2h")
        .run(
            context -> {
              BrokerAdmin admin = context.getBean(Bowline.class).admin();
              Duration day = Duration.ofDays(1);
              TopicSpec other =
                  TopicSpec.of(topic)
                      .retention(day)
                      .replicas(2)
                      .lanes(1)
                      .deadLetters(topic + "-dead")
                      .deadLetterRetention(day);
              assertThat(admin.ensure(other).parts(Provisioning.Part.State.DIFFERENT))
                  .map(Provisioning.Part::found)
                  .containsExactly("1", "3600000 ms", "1", "7200000 ms");
              assertEquals(
                  Verdict.REFUSED,
                  assertThrows(
                          TransportException.class,
                          () -> admin.ensure(TopicSpec.of(topic + "-wide").replicas(99)))
                      .verdict());
            });
  }
}
