// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.spring.Billing.Noting;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Listeners with several topics, a pattern or a queue. */
final class ListenerTopicsTest {
  static class Several extends Noting {
    final CompletableFuture<String> open = new CompletableFuture<>();

    @BowlineListener(topics = "#{'${names:orders, refunds}'.split(',')}", concurrency = 1)
    CompletableFuture<?> on(Received message) {
      seen().add(message.topic());
      return open;
    }
  }

  static class Matching extends Noting {
    @BowlineListener(
        topicPattern = "${pattern:orders.*}",
        group = Billing.GROUP,
        deadLetters = Billing.DEAD)
    void on(Received message) {
      seen().add(message.topic());
    }
  }

  static class Single {
    @BowlineListener(topic = "${single}", group = Billing.GROUP, id = "single")
    void on(String order) {}
  }

  static class Queued extends Noting {
    @BowlineListener(queues = Billing.TOPIC, topicPattern = "${pattern:}")
    void on(String order) {
      seen().add(order);
    }
  }

  private static Billing several(Class<?>... beans) {
    return new Billing(beans)
        .with("bowline.topics[1].name=refunds", "spring.kafka.consumer.group-id=billing");
  }

  private static double inMemory(MeterRegistry meters) {
    return meters.find("bowline.consumer.held.messages").gauges().stream()
        .mapToDouble(Gauge::value)
        .sum();
  }

  @Test
  void severalTopicsShareTheConcurrencyAndACallThatWaitsForItObeysAPause() {
    Billing billing = several(Several.class, SimpleMeterRegistry.class);
    billing.run(context -> {
      MeterRegistry meters = context.getBean(MeterRegistry.class);
      ListenerRegistry listeners = context.getBean(ListenerRegistry.class);
      billing.send(Billing.order("1"), Message.to("refunds"));
      Patience.until("both have arrived", () -> inMemory(meters) == 2 && !billing.seen().isEmpty());
      listeners.pause(Billing.GROUP, "for a test");
      context.getBean(Several.class).open.complete("");
      Patience.until("the running call has ended", () -> inMemory(meters) < 2);
      assertEquals(1, billing.seen().size());
      listeners.resume(Billing.GROUP);
      Patience.until("both are handled", () -> billing.seen().size() == 2);
      assertThat(billing.seen()).containsExactlyInAnyOrder("orders", "refunds");
    });
  }

  @Test
  void aPatternReadsALaterTopicFromItsStartAndLeavesOutItsDeadLetters() {
    Billing billing = several(Matching.class).with("bowline.listener.from=newest");
    billing.run(context -> {
      ListenerRegistry listeners = context.getBean(ListenerRegistry.class);
      context.getBean(Bowline.class).admin().ensure(TopicSpec.of("orders.eu"));
      billing.send(Message.to("orders.eu"));
      listeners.start(Billing.GROUP);
      Patience.until("it is read", () -> billing.seen().contains("orders.eu"));
      listeners.pause(Billing.GROUP, "stocktaking");
      assertThat(listeners.consumers(Billing.GROUP))
          .allMatch(one -> one.health().reason().contains("stocktaking"))
          .extracting(one -> one.topic())
          .containsExactly("orders", "orders.eu");
    });
  }

  @Test
  void aLaterTopicThatCannotBeReadDegradesHealthAndStopsNoOther() {
    Billing billing =
        new Billing(Matching.class, Single.class, BowlineHealthAutoConfiguration.class)
            .with(
                "single=orders.a",
                "bowline.create-topics=never",
                "bowline.listeners.single.auto-startup=false");
    billing.run(context -> {
      List.of("orders.a", "orders.b")
          .forEach(topic -> context.getBean(Bowline.class).admin().ensure(TopicSpec.of(topic)));
      billing.send(Message.to("orders.b"));
      context.getBean(ListenerRegistry.class).start(Billing.GROUP);
      Patience.until(
          "one is read and one reported",
          () ->
              billing.seen().contains("orders.b")
                  && ServiceHealthAggregator.of(context.getBean(MessagingComponents.class))
                      .details()
                      .toString()
                      .contains("DEGRADED: cannot read topic orders.a"));
    });
  }

  @Test
  void inMemoryATopicStandsForAQueue() {
    Billing billing = new Billing(Queued.class);
    billing.run(_ -> {
      billing.send(Billing.order("1"));
      Patience.until("it is read", () -> billing.seen().contains("1"));
    });
  }

  @Test
  void oneLineSaysWhatIsReadAndPromised() {
    try (ConnectionLog log = new ConnectionLog()) {
      new Billing(Matching.class)
          .run(_ ->
              assertThat(log.all())
                  .containsOnlyOnce(
                      "Consumer billing of orders started: at-least-once delivery, order per"
                          + " key, concurrency 16, dead letters to orders.dead"));
    }
  }

  @Test
  void mistakesEndTheStart() {
    several(Several.class, Single.class).with("single=refunds").isRefused("also reads refunds");
    several(Matching.class, Single.class).with("single=orders").isRefused("also reads orders");
    several(Several.class).with("names=orders,,refunds").isRefused("no empty one");
    several(Several.class)
        .with("names=orders,unknown", "bowline.create-topics=never")
        .isRefused("unknown");
    new Billing(Several.class).isRefused("its group is empty");
    new Billing(Matching.class).with("pattern=*").isRefused("no regular expression");
    new Billing(Queued.class).with("pattern=a").isRefused("in several ways");
  }
}
