// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment.Diary;
import io.bowline.testkit.Patience;
import io.bowline.testkit.faults.FaultProxy;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.testkit.servers.LocalRabbitSetup;
import io.bowline.transport.Delivery;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Services that would use more channels than the broker allows. */
final class RabbitChannelLimitsIT {
  private static final int LANES = 4;
  private static final int KEYS = 40;

  private final RabbitEnvironment env = new RabbitEnvironment();
  private final String topic = env.topic();
  private final Set<String> handled = ConcurrentHashMap.newKeySet();

  @AfterEach
  void close() {
    env.close();
  }

  @Test
  void lanesShareChannelsUnderTheLimitOfAUser() {
    env.ensure(LANES);
    try (CapturedLog log = CapturedLog.begin();
        Bowline service = limitedTo(12)) {
      send(service, "publishing takes its channels first");
      assertAllReceive(
          service, List.of(start(service, "g"), start(service, "h"), start(service, "i")));
      assertFalse(log.with("lanes share channels as with consuming.channels=").isEmpty());
    }
  }

  @Test
  @Tag("long")
  void aConsumerThatCannotFitFailsToStartAndTheOthersContinue() {
    env.ensure(LANES);
    try (Bowline service = limitedTo(4)) {
      ReliableConsumer first = start(service, "g");

      String said = assertThrows(TransportException.class, () -> start(service, "g")).toString();

      assertTrue(said.contains("Raise max-channels"), said);
      assertAllReceive(service, List.of(first));
    }
  }

  @Test
  @Tag("long")
  void consumersGetAnotherConnectionOnlyWhenOneIsFull() {
    try (LocalRabbit server =
            LocalRabbit.startNewest(LocalRabbitSetup.plain().setting("channel_max = 14"));
        Bowline service = Patience.connect(server.proxied().orElseThrow().address())) {
      FaultProxy link = server.proxied().orElseThrow().proxy();
      service.admin().ensure(TopicSpec.of(topic).lanes(LANES));
      for (int restart = 0; restart < 3; restart++) {
        start(service, "g").close();
      }
      assertEquals(1, link.connections());

      List<ReliableConsumer> all =
          Stream.of("g", "h", "i", "j").map(group -> start(service, group)).toList();
      assertEquals(2, link.connections());

      link.cutAll();
      assertAllReceive(service, all);
    }
  }

  @Test
  @Tag("long")
  void membersWithDifferentNumbersOfChannelsSettleOnEqualShares() {
    env.ensure(LANES);
    Diary wide = new Diary();
    Diary narrow = new Diary();
    SubscriptionSpec spec = new SubscriptionSpec(topic, "g", 100);
    try (Subscription one = env.subscribe(wide);
        Subscription other = env.open(Map.of("consuming.channels", "2")).subscribe(spec, narrow)) {
      Map<Integer, Subscription> owners = new HashMap<>();
      BooleanSupplier moved =
          () -> {
            Map<Integer, Subscription> before = Map.copyOf(owners);
            IntStream.range(0, LANES).forEach(lane -> env.confirmed(env.message(lane, "m")));
            for (Subscription member : List.of(one, other)) {
              for (Delivery delivery : member.poll(100, Duration.ofMillis(50))) {
                owners.put(delivery.lane(), member);
                var _ = member.accept(delivery);
              }
            }
            return !before.equals(owners);
          };
      Patience.until(
          "each has kept two lanes through several counts of the members",
          () ->
              !Patience.holdsWithin(Duration.ofSeconds(5), moved)
                  && Collections.frequency(owners.values(), other) == 2);
    }
  }

  private Bowline limitedTo(int channels) {
    env.management().addUser(topic, "secret", ".*");
    env.management().limitChannels(topic, channels);
    return Patience.connect(
        "rabbitmq://%s:secret@%s".formatted(topic, env.config().address().hosts(5672).getFirst()));
  }

  private ReliableConsumer start(Bowline service, String group) {
    return service
        .consumer(topic, group)
        .start(message -> {
          if (message.text().equals("counted")) {
            handled.add(group + message.key());
          }
        });
  }

  private void send(Bowline service, String text) {
    try (ReliableProducer producer = service.producer("shop").open()) {
      IntStream.range(0, KEYS)
          .mapToObj(key -> producer.send(Message.to(topic).key("key-" + key).text(text)))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private void assertAllReceive(Bowline service, List<ReliableConsumer> consumers) {
    send(service, "counted");
    Patience.until(
        "all are handled", () -> handled.size() == KEYS * consumers.size(), handled::size);
    for (ReliableConsumer consumer : consumers) {
      // Each reconnect with fewer channels loses lanes, which health remembers for minutes.
      Patience.until(
          "nothing else is wrong",
          () ->
              consumer.health().reasons().stream()
                  .allMatch(one -> one.startsWith("lanes were lost")),
          consumer::health);
    }
  }
}
