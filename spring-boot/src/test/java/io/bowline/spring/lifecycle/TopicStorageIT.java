// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.Bowline;
import io.bowline.spring.Billing;
import io.bowline.spring.BowlineListener;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Provisioning;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TopicStorage;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;

/** Retention and replicas of {@code bowline.topics} reach the broker. */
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
        .run(context -> {
          BrokerAdmin admin = context.getBean(Bowline.class).admin();
          Duration day = Duration.ofDays(1);
          TopicSpec spec = TopicSpec.of(topic).lanes(1).deadLetters(topic + "-dead");
          TopicStorage other =
              TopicStorage.defaults().retention(day).replicas(2).deadLetterRetention(day);
          assertThat(admin.ensure(spec, other).parts(Provisioning.Part.State.DIFFERENT))
              .map(Provisioning.Part::found)
              .containsExactly("1", "3600000 ms", "1", "7200000 ms");
          assertEquals(
              Verdict.REFUSED,
              assertThrows(
                      TransportException.class,
                      () ->
                          admin.ensure(
                              TopicSpec.of(topic + "-wide"), TopicStorage.defaults().replicas(99)))
                  .verdict());
        });
  }

  @Test
  @Tag("long")
  void rabbitQueuesGetTheirReplicasAndNoExpiry() {
    TopicSpec spec = TopicSpec.of("kept-" + UUID.randomUUID()).lanes(1).groups("billing");
    TopicStorage five = TopicStorage.defaults().replicas(5);
    try (Bowline bowline = Patience.connect(Servers.rabbitmq().address())) {
      assertThat(bowline.admin().ensure(spec, five).isAsAsked()).isTrue();
      assertThat(bowline.admin().plan(spec).isAsAsked()).isTrue();
      assertThat(
              bowline
                  .admin()
                  .plan(spec, five.replicas(7).retention(Duration.ofDays(1)))
                  .parts(Provisioning.Part.State.DIFFERENT))
          .map(Provisioning.Part::found)
          .hasSize(2)
          .contains("5")
          .anyMatch(found -> found.contains("until it is acknowledged"));
    }
  }

  static class OwnKafka {
    @Bean
    Bowline own() {
      return Patience.connect(Servers.kafka().address());
    }
  }

  @Test
  void anEnforcedAuditRefusesASingleReplicaAlsoOnAnOwnBowline() {
    for (Billing service :
        List.of(
            new Billing()
                .with(
                    "bowline.address=" + Servers.kafka().address(),
                    "bowline.connect-timeout=" + Patience.connect()),
            new Billing(OwnKafka.class))) {
      String topic = "kept-" + UUID.randomUUID();
      service
          .with(
              "bowline.audit=enforce",
              "bowline.topics[0].name=" + topic,
              "bowline.topics[0].lanes=1",
              "bowline.topics[0].replicas=1",
              "bowline.topics[0].dead-letters=" + topic + "-dead")
          .isRefused("found critical problems");
    }
  }

  static class Listening {
    @BowlineListener(topic = "${topic}", group = "${topic}", deadLetters = "${topic}-dead")
    void on(String text) {}
  }

  @Test
  void aRealBrokerGetsTheDeadLettersOfAListenerOnlyIfAskedAndWithTheirRetention() {
    String topic = "kept-" + UUID.randomUUID();
    Billing service =
        new Billing(Listening.class)
            .with(
                "topic=" + topic,
                "bowline.address=" + Servers.kafka().address(),
                "bowline.connect-timeout=" + Patience.connect(),
                "bowline.listener.auto-startup=false",
                "bowline.topics[0].name=" + topic + "-other",
                "bowline.topics[0].lanes=1",
                "bowline.topics[0].dead-letters=" + topic + "-other-dead",
                "bowline.topics[1].name=" + topic,
                "bowline.topics[1].lanes=1");
    service.run(context ->
        assertThat(context.getBean(Bowline.class).admin().topics())
            .doesNotContain(topic + "-dead"));
    service
        .with("bowline.create-topics=always", "bowline.topics[1].dead-letter-retention=2h")
        .run(context ->
            assertThat(
                    context
                        .getBean(Bowline.class)
                        .admin()
                        .plan(
                            TopicSpec.of(topic + "-dead").lanes(1),
                            TopicStorage.defaults().retention(Duration.ofDays(1)))
                        .parts(Provisioning.Part.State.DIFFERENT))
                .map(Provisioning.Part::found)
                .containsExactly("7200000 ms"));
  }
}
