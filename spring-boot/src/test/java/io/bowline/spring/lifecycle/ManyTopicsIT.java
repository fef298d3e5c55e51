// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.lang.management.ManagementFactory;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** The start of a service with many entries in {@code bowline.topics}, on Kafka. */
final class ManyTopicsIT {
  private static final int TOPICS = 10;

  private final String name = "many-" + UUID.randomUUID();
  private final ApplicationContextRunner service =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(BowlineAutoConfiguration.class))
          .withPropertyValues(
              "spring.application.name=shop",
              "bowline.address=" + Servers.kafka().address(),
              "bowline.connect-timeout=" + Patience.connect(),
              "bowline.properties.client.id=" + name,
              "bowline.audit=warn")
          .withPropertyValues(
              IntStream.range(0, TOPICS).boxed().flatMap(this::entry).toArray(String[]::new));

  private Stream<String> entry(int number) {
    String topic = name + "-" + number;
    return Stream.of(
            "name=" + topic, "lanes=2", "groups=" + topic, "dead-letters=" + topic + "-dead")
        .map(setting -> "bowline.topics[%d].%s".formatted(number, setting));
  }

  @Test
  void aRestartAsksForAllTopicsTogether() throws Exception {
    ObjectName client =
        new ObjectName("kafka.admin.client:type=admin-client-metrics,client-id=" + name);
    service.run(context -> assertThat(context).hasNotFailed());
    service.run(context -> {
      assertThat(context).hasNotFailed();
      Object requests =
          ManagementFactory.getPlatformMBeanServer().getAttribute(client, "request-total");
      // Ensuring and auditing a single topic by itself takes more than this.
      assertThat(((Number) requests).intValue()).isBetween(10, 45);
    });
  }
}
