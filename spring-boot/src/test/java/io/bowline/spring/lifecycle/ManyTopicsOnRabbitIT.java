// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.Bowline;
import io.bowline.engine.ParallelTasks;
import io.bowline.spring.BowlineAutoConfiguration;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Replicas with several entries in {@code bowline.topics}, before those exist on RabbitMQ. */
final class ManyTopicsOnRabbitIT {
  private final String address = Servers.rabbitmq().address();
  private final String name = "many-" + UUID.randomUUID();
  private final List<TopicSpec> specs =
      List.of(
          spec("a", 4, "shared"),
          spec("b", 1, "shared"),
          spec("shared", 2, "last"),
          spec("c", 1, "own"));

  private TopicSpec spec(String topic, int lanes, String dead) {
    return TopicSpec.of(name + topic).lanes(lanes).groups("billing").deadLetters(name + dead);
  }

  private void startReplica() {
    ApplicationContextRunner service =
        new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(BowlineAutoConfiguration.class))
            .withPropertyValues(
                "spring.application.name=shop",
                "bowline.address=" + address,
                "bowline.connect-timeout=" + Patience.connect(),
                "bowline.audit=warn");
    for (TopicSpec spec : specs) {
      String entry = "bowline.topics[%d].".formatted(specs.indexOf(spec));
      service =
          service.withPropertyValues(
              entry + "name=" + spec.topic(),
              entry + "lanes=" + spec.lanes(),
              entry + "groups=billing",
              entry + "dead-letters=" + spec.deadLetters().orElseThrow());
    }
    service.run(context -> assertThat(context).hasNotFailed());
  }

  @Test
  void threeReplicasCreateTopicsThatShareTheirDeadLetters() {
    ParallelTasks.runConcurrently(List.of(1, 2, 3), _ -> startReplica());
    try (Bowline bowline = Patience.connect(address)) {
      // The first entry that names a topic decides its lanes, though a later one would be quicker.
      assertThat(bowline.admin().plan(TopicSpec.of(name + "shared")).lanes()).isEqualTo(1);
      assertThat(specs)
          .map(spec -> spec.topic().equals(name + "shared") ? spec.lanes(1) : spec)
          .allMatch(spec -> bowline.admin().plan(spec).isAsAsked());
    }
  }
}
