// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq.engine.route;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import apache.rocketmq.v2.Broker;
import apache.rocketmq.v2.MessageQueue;
import apache.rocketmq.v2.MessageType;
import apache.rocketmq.v2.Permission;
import io.bowline.rocketmq.engine.connect.ProxyAddress;
import io.bowline.rocketmq.engine.connect.ProxyTopicRoute;
import io.bowline.rocketmq.engine.connect.QueueLayout;
import io.bowline.rocketmq.engine.message.RocketMessageConverter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.java.impl.producer.PublishingLoadBalancer;
import org.apache.rocketmq.client.java.route.Endpoints;
import org.apache.rocketmq.client.java.route.TopicRouteData;
import org.junit.jupiter.api.Test;

/** Where lanes are sent, and when they wait. */
final class LaneQueuePlacementTest {
  private static final Duration WAIT = Duration.ofNanos(100);
  private static final List<String> GROUPS =
      IntStream.range(0, 64).mapToObj(RocketMessageConverter::messageGroupOf).toList();

  private static List<MessageQueue> queues(boolean local, MessageType type, String... masters) {
    List<MessageQueue> all = new ArrayList<>();
    for (String master : masters) {
      Endpoints proxy = new Endpoints((local ? master : "proxy") + ":8081");
      for (int id = 0; id < 8; id++) {
        all.add(
            MessageQueue.newBuilder()
                .setId(id)
                .setPermission(Permission.READ_WRITE)
                .addAcceptMessageTypes(type)
                .setBroker(Broker.newBuilder().setName(master).setEndpoints(proxy.toProtobuf()))
                .build());
      }
    }
    return all;
  }

  private static ProxyTopicRoute route(String... masters) {
    return ProxyTopicRoute.of(queues(false, MessageType.FIFO, masters));
  }

  private static LaneQueuePlacement after(
      LaneQueuePlacement before, ProxyTopicRoute route, long now) {
    return before.afterLookup(route, Optional.empty(), WAIT, now);
  }

  private static List<String> sent(LaneQueuePlacement placement) {
    return GROUPS.stream().filter(group -> placement.proxyFor(group).isPresent()).toList();
  }

  private final LaneQueuePlacement both = after(LaneQueuePlacement.UNKNOWN, route("a", "b"), 0);

  @Test
  void localProxiesGetTheLanesThatRocketMqsClientGivesThem() {
    List<MessageQueue> queues = queues(true, MessageType.FIFO, "b", "a");
    PublishingLoadBalancer client = new PublishingLoadBalancer(new TopicRouteData(queues));
    LaneQueuePlacement complete = after(LaneQueuePlacement.UNKNOWN, ProxyTopicRoute.of(queues), 0);
    assertEquals("local;b:8;a:8", complete.establishedLayout().toString());
    LaneQueuePlacement restarted =
        after(
            LaneQueuePlacement.UNKNOWN.withRecordedLayout(QueueLayout.parse("local;b:8;a:8")),
            ProxyTopicRoute.of(queues(true, MessageType.FIFO, "b")),
            0);
    for (String group : GROUPS) {
      var queue = client.takeMessageQueueByMessageGroup(group);
      var master = queue.getBroker();
      Optional<ProxyAddress> proxy = Optional.of(ProxyAddress.of(queue.toProtobuf()));
      assertEquals(proxy, complete.proxyFor(group));
      assertEquals(proxy.filter(_ -> master.getName().equals("b")), restarted.proxyFor(group));
    }
  }

  @Test
  void lanesWaitAsSoonAsTheNameServerMissesAMaster() {
    LaneQueuePlacement warned =
        both.afterLookup(route("a", "b"), Optional.of(QueueLayout.parse("a:8")), WAIT, 0);
    assertEquals(List.of("b"), warned.awaitedMasters());
    assertNotEquals(GROUPS, sent(warned));
    assertEquals(sent(after(both, route("a"), 0)), sent(warned));
  }

  @Test
  void eachAbsenceHasTheWholeWait() {
    LaneQueuePlacement back = after(after(both, route("a"), 0), route("a", "b"), 90);
    LaneQueuePlacement away = after(after(back, route("a"), 95), route("a"), 194);
    assertEquals(List.of("b"), away.awaitedMasters());
    assertFalse(away.hasMovedFrom(both));
    assertTrue(after(away, route("a"), 195).hasMovedFrom(away));
  }

  @Test
  void anAddedMasterIsUsedAndCountsAsAMove() {
    LaneQueuePlacement three = after(both, route("a", "b", "c"), 0);
    assertEquals(GROUPS, sent(three));
    assertTrue(three.hasMovedFrom(both));
  }

  @Test
  void aNormalTopicWaitsForNoMaster() {
    assertEquals(
        GROUPS, sent(after(both, ProxyTopicRoute.of(queues(false, MessageType.NORMAL, "b")), 0)));
  }
}
