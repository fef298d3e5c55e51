// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.transport.BrokerEvents;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.rocketmq.shaded.com.google.common.hash.Hashing;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A topic on two masters, as a proxy reports it. */
final class RocketMastersTest {
  private static final List<Integer> LANES = IntStream.range(0, 16).boxed().toList();

  private final FakeProxy fake = new FakeProxy();
  private final List<String> events = new CopyOnWriteArrayList<>();

  RocketMastersTest() throws IOException {
    fake.hasMasters("broker-a", "broker-b");
  }

  @AfterEach
  void close() {
    fake.close();
  }

  private final class Events implements BrokerEvents {
    @Override
    public void lost(String connection, String why) {
      events.add("lost " + connection + ": " + why);
    }

    @Override
    public void restored(String connection) {
      events.add("restored " + connection);
    }

    @Override
    public void blocked(String cause, String why) {}

    @Override
    public void unblocked(String cause) {}
  }

  private Transport open(String options) {
    return new RocketTransportProvider()
        .open(
            Patience.config("rocketmq://127.0.0.1:" + fake.port() + "?namesrv=none" + options)
                .events(new Events()));
  }

  private static boolean isConfirmed(Transport by, int lane) {
    return by.send(new Outgoing("id", "topic", lane, "k", Map.of(), new byte[1]))
        .handle((_, failure) -> failure == null)
        .join();
  }

  private static List<Integer> confirmedLanes(Transport by) {
    return LANES.stream().filter(lane -> isConfirmed(by, lane)).toList();
  }

  @Test
  void onlyTheLanesOfAnAbsentMasterWaitForIt() {
    try (Transport transport = open("")) {
      assertEquals(LANES, confirmedLanes(transport));
      fake.hasMasters("broker-a");
      Patience.until("lanes wait", () -> !confirmedLanes(transport).equals(LANES));
      int before = fake.sends().size();
      List<Integer> ofFirst =
          LANES.stream()
              .filter(lane -> Hashing.consistentHash(("L" + lane).hashCode(), 2) == 0)
              .toList();
      assertEquals(ofFirst, confirmedLanes(transport));
      assertEquals(before + ofFirst.size(), fake.sends().size());
      assertTrue(
          events.getFirst().startsWith("lost masters: the masters [broker-b]"), events::toString);
      fake.hasMasters("broker-a", "broker-b");
      Patience.until("the report ends without a send", () -> events.contains("restored masters"));
      Patience.until("all lanes are sent", () -> confirmedLanes(transport).equals(LANES));
    }
  }

  @Test
  void lanesMoveWithAReportIfTheirMasterStaysAway() {
    try (Transport transport = open("&master.wait=1ms")) {
      assertEquals(LANES, confirmedLanes(transport));
      fake.hasMasters("broker-b");
      Patience.until(
          "the lanes have moved",
          () ->
              confirmedLanes(transport).equals(LANES) && events.toString().contains("lanes moved"),
          () -> events);
    }
  }

  @Test
  void sendsToASingleMasterNeedNoLookUps() {
    fake.hasMasters("broker-a");
    try (Transport transport = open("")) {
      assertTrue(isConfirmed(transport, 0));
      int before = fake.routeRequests();
      assertFalse(Patience.holdsWithin(Duration.ofMillis(500), () -> !isConfirmed(transport, 0)));
      assertEquals(before, fake.routeRequests());
    }
  }

  @Test
  void anIdleMasterDoesNotHoldUpTheOther() {
    fake.holdsReceivesOf("broker-b");
    try (Transport transport = open("&await=20s");
        Subscription member =
            transport.subscribe(new SubscriptionSpec("topic", "group", 1), Reading.ANY_LANE)) {
      Patience.until("the idle master is asked", () -> fake.heldReceives() > 0);
      IntStream.range(0, 5).forEach(offset -> fake.deliversTo(member, offset));
      assertEquals(1, fake.heldReceives(), "all came during the idle master's first long poll");
      fake.holdsReceivesOf("");
    }
  }

  @Test
  void aGroupCountsAsMissingOnlyIfTheProxyKeepsSayingSo() {
    SubscriptionSpec spec = new SubscriptionSpec("topic", "group", 1);
    try (Transport transport = open("")) {
      fake.missesGroups(3);
      transport.subscribe(spec, Reading.ANY_LANE).close();
      fake.missesGroups(Integer.MAX_VALUE);
      TransportException missing =
          assertThrows(TransportException.class, () -> transport.subscribe(spec, Reading.ANY_LANE));
      assertTrue(missing.toString().contains("group not found"), missing::toString);
    }
  }
}
