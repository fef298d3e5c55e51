// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.rocketmq.engine.broker.OrderedGroupSetup;
import io.bowline.rocketmq.engine.message.RocketDelivery;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a lane that stands still does to the others, in ordered and in unordered groups. */
final class RocketLanesIT {
  private static final String ADDRESS = Servers.rocketmq().address();
  private static final int LANES = 32;

  private static Transport transport;
  private static Operator operator;

  private final String topic = "lanes-" + UUID.randomUUID().toString().substring(0, 8);
  private final String group = topic + "-work";
  private final List<Delivery> got = new ArrayList<>();

  @BeforeAll
  static void connect() {
    transport = open("5m");
    operator = new Operator(ADDRESS);
  }

  private static Transport open(String invisible) {
    return new RocketTransportProvider()
        .open(Patience.config(ADDRESS).properties(Map.of("invisible", invisible, "await", "1s")));
  }

  @AfterAll
  static void disconnect() {
    transport.close();
    operator.close();
  }

  private void create(boolean ordered) throws Exception {
    new ClassicRocket(operator.tools, operator.master)
        .group(group, ordered, OrderedGroupSetup.UNREACHABLE_RETRY_LIMIT);
    transport.admin().ensure(TopicSpec.of(topic).lanes(LANES));
  }

  private void send(int count, IntUnaryOperator lane, int bytes) {
    for (int from = 0; from < count; from += 100) {
      IntStream.range(from, Math.min(count, from + 100))
          .mapToObj(i ->
              new Outgoing("m" + i, topic, lane.applyAsInt(i), "k" + i, Map.of(), new byte[bytes]))
          .map(transport::send)
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private Subscription subscribe(Transport by, int maxUnsettled) {
    return by.subscribe(new SubscriptionSpec(topic, group, maxUnsettled), Reading.ANY_LANE);
  }

  private void acceptUntil(Subscription from, IntUnaryOperator room, BooleanSupplier enough) {
    Patience.until(
        "enough was received",
        () -> {
          for (Delivery delivery : from.poll(100, room, Duration.ofMillis(100))) {
            assertTrue(from.accept(delivery));
            got.add(delivery);
          }
          return enough.getAsBoolean();
        },
        got::size);
  }

  private static int allButFirst(int lane) {
    return lane == 0 ? 0 : 10;
  }

  private static String queue(Delivery delivery) {
    return ((RocketDelivery) delivery).messagePosition().queue();
  }

  private Set<Integer> lanes(List<Delivery> deliveries) {
    return deliveries.stream().map(Delivery::lane).collect(Collectors.toSet());
  }

  @Test
  void inAnOrderedGroupALaneWithoutRoomHoldsUpItsQueueAndNoOther() throws Exception {
    create(true);
    try (Subscription member = subscribe(transport, 32_000)) {
      assertEquals(LANES, TransportCapabilityLookup.lanePausing(member).laneCount());
      send(LANES, i -> i, 1);
      acceptUntil(member, _ -> 100, () -> got.size() == LANES);
      String held = queue(got.stream().filter(each -> each.lane() == 0).findAny().orElseThrow());
      Set<Integer> elsewhere =
          lanes(got.stream().filter(each -> !queue(each).equals(held)).toList());
      assertTrue(elsewhere.size() < LANES - 1, "lane 0 shares its queue");
      assertEquals(Optional.empty(), TransportCapabilityLookup.lanePausing(member).laneLimit(0));
      got.clear();

      send(100, _ -> 0, 1);
      send(LANES - 1, i -> i + 1, 1);
      acceptUntil(
          member,
          RocketLanesIT::allButFirst,
          () ->
              got.size() >= elsewhere.size()
                  && TransportCapabilityLookup.lanePausing(member).laneLimit(0).isPresent());
      assertEquals(elsewhere, lanes(got));
      assertTrue(
          TransportCapabilityLookup.lanePausing(member)
              .laneLimit(0)
              .orElseThrow()
              .contains("queue " + held));
      assertEquals(
          Optional.empty(),
          TransportCapabilityLookup.lanePausing(member).laneLimit(elsewhere.iterator().next()));

      acceptUntil(member, _ -> 100, () -> got.size() == 100 + LANES - 1);
      List<Long> offsets =
          got.stream()
              .filter(each -> each.lane() == 0)
              .map(each -> ((RocketDelivery) each).messagePosition().offset())
              .toList();
      assertEquals(offsets.stream().sorted().toList(), offsets);
      assertTrue(got.stream().allMatch(each -> each.attempt() == 1));
    }
  }

  @Test
  void healthNamesTheKeyThatHoldsUpAQueue() throws Exception {
    create(true);
    send(1, _ -> 5, 1);
    try (Bowline bowline = Patience.connect(ADDRESS);
        ReliableConsumer consumer =
            bowline
                .consumer(topic, group)
                .start(_ -> {
                  throw new Postponed("the account is locked");
                })) {
      Patience.until(
          "health names lane, key and queue",
          () ->
              Stream.of("DEGRADED", "lane 5 waits for key 'k0'", "RocketMQ queue broker-a/")
                  .allMatch(consumer.health().toString()::contains),
          consumer::health);
    }
  }

  @Test
  void inAnUnorderedGroupAllOtherLanesPassALaneWithoutRoom() throws Exception {
    create(false);
    try (Subscription member = subscribe(transport, 100)) {
      send(400, _ -> 0, 1);
      send(LANES - 1, i -> i + 1, 1);
      acceptUntil(member, RocketLanesIT::allButFirst, () -> got.size() >= LANES - 1);
      assertEquals(IntStream.range(1, LANES).boxed().collect(Collectors.toSet()), lanes(got));
      assertEquals(Optional.empty(), TransportCapabilityLookup.lanePausing(member).laneLimit(0));

      acceptUntil(member, _ -> 100, () -> got.size() == 400 + LANES - 1);
      assertTrue(got.stream().allMatch(each -> each.attempt() == 1));
    }
  }

  @Test
  @Tag("long")
  void aMemberLeasesNoMoreThanItCanRenewAndReportsThat() throws Exception {
    create(false);
    try (Transport brief = open("15s");
        Subscription member = subscribe(brief, 32_000)) {
      send(2_100, _ -> 0, 1);
      acceptUntil(
          member,
          RocketLanesIT::allButFirst,
          () -> TransportCapabilityLookup.lanePausing(member).laneLimit(0).isPresent());
      assertTrue(
          TransportCapabilityLookup.lanePausing(member)
              .laneLimit(0)
              .orElseThrow()
              .contains("2,000 RocketMQ leases"));
      try (Subscription other = subscribe(transport, 32_000)) {
        acceptUntil(
            other, _ -> 100, () -> member.poll(0, Duration.ZERO).isEmpty() && got.size() >= 100);
      }
    }
  }

  @Test
  @Tag("long")
  void messagesWaitingForALaneAreBoundedInBytes() throws Exception {
    create(false);
    try (Subscription member = subscribe(transport, 32_000)) {
      send(40, _ -> 0, 1 << 20);
      acceptUntil(
          member,
          RocketLanesIT::allButFirst,
          () -> TransportCapabilityLookup.lanePausing(member).laneLimit(0).isPresent());
      assertTrue(
          TransportCapabilityLookup.lanePausing(member)
              .laneLimit(0)
              .orElseThrow()
              .contains("32 MiB"));
      acceptUntil(member, _ -> 100, () -> got.size() == 40);
      assertEquals(Optional.empty(), TransportCapabilityLookup.lanePausing(member).laneLimit(0));
    }
  }

  @Test
  void theSizeOfADeliveryIncludesKeyAndHeaders() throws Exception {
    create(true);
    transport
        .send(new Outgoing("id", topic, 0, "key", Map.of("name", "value"), "body".getBytes(UTF_8)))
        .join();
    try (Subscription member = subscribe(transport, 10)) {
      acceptUntil(member, _ -> 100, () -> !got.isEmpty());
      assertEquals("keynamevaluebody".length(), got.getFirst().size());
    }
  }
}
