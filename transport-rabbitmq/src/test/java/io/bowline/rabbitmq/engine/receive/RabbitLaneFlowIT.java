// SPDX-License-Identifier: Apache-2.0
package io.bowline.rabbitmq.engine.receive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rabbitmq.engine.connect.RabbitEnvironment;
import io.bowline.rabbitmq.engine.connect.RabbitEnvironment.Diary;
import io.bowline.rabbitmq.engine.names.RabbitNames;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer.Proxied;
import io.bowline.testkit.servers.LocalRabbit;
import io.bowline.transport.Delivery;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.engine.TransportCapabilityLookup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each lane has a prefetch of its own, and what stops one lane stops no other. */
final class RabbitLaneFlowIT {
  private static final Duration WAIT = Duration.ofMillis(50);
  private static final int MAX_UNSETTLED = 32_000;

  private final RabbitEnvironment env = new RabbitEnvironment();
  private final Diary diary = new Diary();

  @AfterEach
  void close() {
    env.server().proxied().ifPresent(way -> way.proxy().forward());
    env.close();
  }

  @Test
  void aLaneWithoutRoomKeepsItsBacklogInTheBrokerAndResumesInOrder() {
    env.ensure(2);
    send(0, 100, 10);
    send(1, 100, 10);
    try (Subscription member = subscribe(env.transport())) {
      assertEquals(2, TransportCapabilityLookup.lanePausing(member).laneCount());
      assertEquals(ids(0, 0, 8), ids(take(member, 8, lane -> lane == 0 ? 3 : 0)));
      assertEquals(ids(1, 0, 100), ids(take(member, 100, lane -> lane == 0 ? 0 : 7)));
      Patience.until(
          "the paused lane has its first prefetch", () -> ready(0) == 92, () -> ready(0));
      assertEquals(ids(0, 8, 100), ids(take(member, 92, _ -> 5)));
    }
  }

  @Test
  void collectedAcknowledgementsCoverExactlyTheAcceptedMessages() {
    env.ensure(2);
    send(0, 300, 10);
    send(1, 300, 10);
    Set<String> unprocessed = new TreeSet<>(ids(0, 0, 300));
    unprocessed.addAll(ids(1, 0, 300));
    try (Subscription member = subscribe(env.transport())) {
      // Each round is accepted backwards, and with holes after the first two. The last messages
      // are prefetched but never taken.
      for (int round = 0; round < 10; round++) {
        List<Delivery> taken = take(member, 50, _ -> 5);
        for (int i = taken.size() - 1; i >= 0; i--) {
          if (round < 2 || i % 7 != 3) {
            assertTrue(member.accept(taken.get(i)));
            unprocessed.remove(taken.get(i).nativeId());
          }
        }
      }
    }
    Patience.until(
        unprocessed.size() + " messages have returned",
        () -> ready(0) + ready(1) == unprocessed.size(),
        () -> ready(0) + ready(1));
    try (Subscription next = subscribe(env.transport())) {
      assertEquals(unprocessed, new TreeSet<>(ids(take(next, unprocessed.size(), _ -> 500))));
    }
  }

  @Test
  void aLoneAcknowledgementIsSentWithoutFurtherTraffic() {
    env.ensure(1);
    send(0, 17, 10);
    try (Subscription member = subscribe(env.transport())) {
      Delivery first = take(member, 1, _ -> 1).getFirst();
      Patience.until("the first prefetch is used up", () -> ready(0) == 1, () -> ready(0));
      assertTrue(member.accept(first));
      Patience.until(
          "the acknowledgement has made room for the last message",
          () -> member.poll(1, _ -> 0, WAIT).isEmpty() && ready(0) == 0);
    }
  }

  @Test
  void largeMessagesOfAPausedLaneNarrowNoOther() {
    env.ensure(2);
    send(0, 3, 4 << 20);
    try (Subscription member = subscribe(env.transport())) {
      assertTrue(take(member, 1, _ -> 1).getFirst().size() > 4 << 20);
      send(1, 300, 10);
      for (int held = 0; held < 300; held++) {
        assertEquals(Optional.empty(), TransportCapabilityLookup.lanePausing(member).laneLimit(1));
        take(member, 1, lane -> lane == 0 ? 0 : 1);
      }
      assertEquals(Set.of(), diary.lanes("lost"));
    }
  }

  @Test
  void aLaneReportsItsLargestPrefetchUntilAMessageIsAccepted() {
    env.ensure(1);
    send(0, 2_100, 10);
    try (Subscription member = subscribe(env.transport())) {
      int most = isRabbitMq3() ? 1_000 : 2_000;
      List<Delivery> held = take(member, 500, _ -> 500);
      assertEquals(Optional.empty(), TransportCapabilityLookup.lanePausing(member).laneLimit(0));
      Patience.until(
          "the limit is reached",
          () -> {
            held.addAll(member.poll(500, WAIT));
            return TransportCapabilityLookup.lanePausing(member).laneLimit(0).isPresent();
          },
          held::size);
      // After some seconds without an acknowledgement it changes to the first prefetch, of 16.
      assertTrue(held.size() == most || held.size() == most + 16, "it holds " + held.size());
      assertEquals(
          String.format(Locale.ROOT, "its prefetch of %,d messages is used up", held.size()),
          TransportCapabilityLookup.lanePausing(member).laneLimit(0).orElseThrow());
      assertTrue(member.accept(held.getLast()));
      assertEquals(Optional.empty(), TransportCapabilityLookup.lanePausing(member).laneLimit(0));
    }
  }

  @Test
  void aPrefetchThatCannotChangeDoesNotFollowTheConsumersLimit() throws IOException {
    env.plain()
        .queueDeclare(queue(0), true, false, false, Map.of("x-single-active-consumer", true));
    env.ensure(1);
    Subscription earlier = subscribe(env.transport());
    try (Subscription member = subscribe(env.transport())) {
      earlier.close();
      send(0, 1_010, 10);
      take(member, 1_000, _ -> 500);
      assertEquals(
          Optional.of("its fixed prefetch of 1,000 messages is used up"),
          TransportCapabilityLookup.lanePausing(member).laneLimit(0));
    }
  }

  @Test
  void aLostConnectionIsAReadFailureUntilItIsBack() {
    Assumptions.assumeTrue(env.server().proxied().isPresent(), "needs a proxy");
    Proxied way = env.server().proxied().orElseThrow();
    env.ensure(1);
    try (Subscription member = subscribe(env.open(Patience.config(way.address())))) {
      assertEquals(Optional.empty(), member.readFailure());
      way.proxy().refuseConnections();
      way.proxy().cutAll();
      awaitFailure(member, "without a connection");
      way.proxy().forward();
      awaitFailure(member, "none");
    }
  }

  @Test
  void aQueueThatCannotBeConsumedIsAReadFailureOfItsLaneOnly() throws IOException {
    env.ensure(2);
    try (Subscription member = subscribe(env.transport())) {
      // Another connection's exclusive queue takes the name.
      env.plain().queueDelete(queue(1));
      env.plain().queueDeclare(queue(1), false, true, false, Map.of());
      awaitFailure(member, "lanes [1] cannot be consumed: 405");
      send(0, 1, 10);
      assertEquals(ids(0, 0, 1), ids(take(member, 1, _ -> 1)));
      env.plain().queueDelete(queue(1));
      awaitFailure(member, "none");
    }
  }

  @Test
  void aChannelThatEndsWhileAnotherIsReopenedIsReportedAsLostToo() {
    env.ensure(2);
    send(0, 1, 10);
    send(1, 1, 10);
    AtomicReference<Runnable> atFirstLoss = new AtomicReference<>();
    LaneListener listener =
        new LaneListener() {
          @Override
          public void assigned(Set<Integer> lanes) {}

          @Override
          public void revoking(Set<Integer> lanes) {}

          @Override
          public void lost(Set<Integer> lanes) {
            diary.lost(lanes);
            atFirstLoss.getAndSet(() -> {}).run();
          }
        };
    SubscriptionSpec oneEach = new SubscriptionSpec(env.topic(), "g", 1);
    try (Subscription member = env.transport().subscribe(oneEach, listener)) {
      take(member, 2, _ -> 1);
      assertTrue(TransportCapabilityLookup.lanePausing(member).laneLimit(1).isPresent());
      atFirstLoss.set(() -> {
        delete(1);
        Patience.until(
            "its channel has ended",
            () -> TransportCapabilityLookup.lanePausing(member).laneLimit(1).isEmpty());
        env.ensure(2);
      });
      delete(0);
      Patience.until(
          "both lanes are lost",
          () -> member.poll(0, WAIT).isEmpty() && diary.lanes("lost").equals(Set.of(0, 1)),
          () -> diary.lanes("lost"));
      send(1, 1, 10);
      assertEquals(ids(1, 0, 1), ids(take(member, 1, _ -> 1)));
    }
  }

  @Test
  @Tag("long")
  void theConsumerTimeoutOfAStalledLaneEndsNoOtherLane() throws IOException {
    try (LocalRabbit server = LocalRabbit.startNewest()) {
      server.control("eval", "application:set_env(rabbit, channel_tick_interval, 500).");
      try (RabbitEnvironment own = new RabbitEnvironment(server)) {
        Map<String, Object> hasty =
            Map.of(
                "x-queue-type",
                "quorum",
                "x-single-active-consumer",
                true,
                "x-consumer-timeout",
                5_000);
        own.plain().queueDeclare(RabbitNames.queue(own.topic(), "g", 0), true, false, false, hasty);
        own.ensure(2);
        own.confirmed(own.message(0, "stalled"));
        own.confirmed(own.message(1, "healthy"));
        try (Subscription member = own.subscribe(diary)) {
          Delivery healthy = take(member, 1, lane -> lane).getFirst();
          take(member, 1, _ -> 1);
          Patience.until(
              "the broker ends the stalled lane",
              () -> member.poll(0, WAIT).isEmpty() && !diary.lanes("lost").isEmpty());
          assertEquals(Set.of(0), diary.lanes("lost"));
          assertTrue(member.accept(healthy));
          assertEquals("stalled", RabbitEnvironment.text(RabbitEnvironment.next(member)));
        }
      }
    }
  }

  private static void awaitFailure(Subscription member, String part) {
    Patience.until(
        "the read failure is: " + part,
        () -> member.poll(0, WAIT).isEmpty() && member.readFailure().orElse("none").contains(part),
        member::readFailure);
  }

  private boolean isRabbitMq3() {
    return ConsumeChannel.serverVersion(env.plain().getConnection()).major() < 4;
  }

  private Subscription subscribe(Transport transport) {
    return transport.subscribe(new SubscriptionSpec(env.topic(), "g", MAX_UNSETTLED), diary);
  }

  /** Settles nothing, and checks the room at each poll. */
  private static List<Delivery> take(Subscription member, int count, IntUnaryOperator room) {
    List<Delivery> taken = new ArrayList<>();
    while (taken.size() < count) {
      List<Delivery> polled = new ArrayList<>();
      Patience.until(
          "more arrive",
          () -> polled.addAll(member.poll(count - taken.size(), room, WAIT)),
          taken::size);
      for (Delivery delivery : polled) {
        long ofLane = polled.stream().filter(other -> other.lane() == delivery.lane()).count();
        assertTrue(ofLane <= room.applyAsInt(delivery.lane()), "beyond the room: " + delivery);
      }
      taken.addAll(polled);
    }
    return taken;
  }

  private void send(int lane, int count, int bytes) {
    ids(lane, 0, count).stream()
        .map(id -> new Outgoing(id, env.topic(), lane, "k", Map.of(), new byte[bytes]))
        .map(env.transport()::send)
        .toList()
        .forEach(CompletableFuture::join);
  }

  private static List<String> ids(int lane, int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> lane + "-" + i).toList();
  }

  private static List<String> ids(List<Delivery> deliveries) {
    return deliveries.stream().map(Delivery::nativeId).toList();
  }

  private String queue(int lane) {
    return RabbitNames.queue(env.topic(), "g", lane);
  }

  private void delete(int lane) {
    try {
      env.plain().queueDelete(queue(lane));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private long ready(int lane) {
    try {
      return env.plain().messageCount(queue(lane));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
