// SPDX-License-Identifier: Apache-2.0
package io.bowline.move.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.move.engine.BrokerIdentity.MatchLevel;
import io.bowline.transport.Cluster;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class TopicBrokerPlacementTest {
  private static final String STORED =
      "1;group=billing;topic=orders;state=SETTLED;lanes=8;letters=orders.dead;system=kafka;host=k%3A9092;namespace=;name=c1;id=c1";
  private static final TopicBrokerPlacement ON_KAFKA =
      new TopicBrokerPlacement(
          TopicBrokerPlacement.GroupOrOutbox.group("billing", "orders"),
          "orders",
          TopicBrokerPlacement.MoveState.SETTLED,
          new BrokerIdentity(
              "kafka", Set.of("k:9092"), new Cluster("", Set.of("c1"), Set.of("c1"))),
          8,
          null,
          Set.of("orders.dead"));

  private static BrokerIdentity unnamedRabbit(String host, String vhost) {
    return new BrokerIdentity(
        "rabbitmq", Set.of(host), new Cluster(vhost, Set.of(), Set.of("rabbit@" + host)));
  }

  @Test
  void theStoredFormIsFixedAndIgnoresUnknownFields() {
    assertEquals(STORED, new String(TopicBrokerPlacementCodec.write(ON_KAFKA), UTF_8));
    assertEquals(ON_KAFKA, TopicBrokerPlacementCodec.read((STORED + ";later=1").getBytes(UTF_8)));
    TopicBrokerPlacement asked = ON_KAFKA.withRollCall(TopicBrokerPlacement.RollCallState.ASKED);
    assertEquals(
        STORED + ";rollcall=ASKED", new String(TopicBrokerPlacementCodec.write(asked), UTF_8));
    TopicBrokerPlacement moved = asked.movedTo(unnamedRabbit("a", "x;y=ü +%"), 3);
    assertEquals(moved, TopicBrokerPlacementCodec.read(TopicBrokerPlacementCodec.write(moved)));
  }

  @Test
  void anUnknownNodeCountsAsTheSameClusterUntilAMoveSaysOtherwise() {
    TopicBrokerPlacement onA = ON_KAFKA.movedTo(unnamedRabbit("a", ""), 8);
    BrokerIdentity b = unnamedRabbit("b", "");
    assertTrue(onA.isOn(b));
    assertFalse(onA.isOn(unnamedRabbit("a", "other")));
    assertFalse(onA.withState(TopicBrokerPlacement.MoveState.MOVING, b).isOn(b));
    assertFalse(onA.movedTo(b, 8).isOn(onA.broker()));
  }

  @Test
  void anotherNamespaceOfRocketMqIsNoOtherBroker() {
    String stored =
        "1;group=billing;topic=orders;state=SETTLED;lanes=8;system=rocketmq;host=p%3A8081;namespace=live;name=c;id=b%3A10911";
    BrokerIdentity live = TopicBrokerPlacementCodec.read(stored.getBytes(UTF_8)).broker();
    for (String namespace : List.of("live", "staging", "")) {
      assertEquals(MatchLevel.SAME_CLUSTER, live.match(rocket(namespace, Set.of("b:10911"))));
    }
    assertEquals(MatchLevel.SAME_ADDRESS, live.match(rocket("live", Set.of())));
    assertEquals(MatchLevel.UNKNOWN, live.match(rocket("staging", Set.of())));
  }

  private static BrokerIdentity rocket(String namespace, Set<String> ids) {
    return new BrokerIdentity("rocketmq", Set.of("p:8081"), new Cluster(namespace, Set.of(), ids));
  }
}
