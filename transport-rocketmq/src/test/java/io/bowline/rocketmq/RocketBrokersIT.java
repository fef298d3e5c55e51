// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.rocketmq.engine.broker.OrderedGroupSetup;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketReplica;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.rocketmq.common.MixAll;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cluster whose brokers join and leave. */
@Tag("long")
final class RocketBrokersIT {
  private static final int LANES = 16;
  private static final String OTHER = "broker-b";
  private static final SubscriptionSpec SPEC = new SubscriptionSpec("orders", "billing", 10);

  private final LocalRocket first = LocalRocket.startNew();
  private final Operator operator = new Operator(first.address());
  private final Transport transport =
      new RocketTransportProvider().open(Patience.config(first.address()));

  @AfterEach
  void close() {
    transport.close();
    operator.close();
    first.close();
  }

  private Map<Long, String> members() {
    try {
      var other = operator.tools.examineBrokerClusterInfo().getBrokerAddrTable().get(OTHER);
      return other == null ? Map.of() : other.getBrokerAddrs();
    } catch (Exception e) {
      throw new IllegalStateException("The name server does not answer", e);
    }
  }

  private void awaitMembers(String what, Predicate<Map<Long, String>> wanted) {
    Patience.until(what, () -> wanted.test(members()), this::members);
  }

  private void ensure() {
    transport.admin().ensure(TopicSpec.of("orders").lanes(LANES).groups("billing"));
  }

  @Test
  void aGroupIsPutInOrderAtABrokerThatJoinedLaterAndCreatedItByItself() throws Exception {
    ensure();
    try (LocalRocketReplica joined = LocalRocketReplica.another(first, OTHER)) {
      awaitMembers("the broker is registered", found -> !found.isEmpty());
      String there = members().get(MixAll.MASTER_ID);
      SubscriptionGroupConfig byItself = new SubscriptionGroupConfig();
      byItself.setGroupName("billing");
      operator.tools.createAndUpdateSubscriptionGroupConfig(there, byItself);
      transport.subscribe(SPEC, Reading.ANY_LANE).close();
      SubscriptionGroupConfig found =
          operator.tools.examineSubscriptionGroupConfig(there, "billing");
      assertTrue(OrderedGroupSetup.isOrderedWithoutRetryLimit(found), found::toString);
      joined.kill();
    }
  }

  @Test
  void aConsumerStartsWhileABrokerHasOnlyAReplicaLeft() {
    try (LocalRocketReplica master = LocalRocketReplica.another(first, OTHER)) {
      awaitMembers("the broker is registered", found -> !found.isEmpty());
      ensure();
      try (LocalRocketReplica replica = LocalRocketReplica.ofAnother(first, OTHER)) {
        awaitMembers("its replica is registered", found -> found.size() == 2);
        master.kill();
        awaitMembers("only the replica is left", found -> !found.containsKey(MixAll.MASTER_ID));
        try (Subscription reader = transport.subscribe(SPEC, Reading.ANY_LANE)) {
          Patience.until(
              "a message is stored at the other broker",
              () -> IntStream.range(0, LANES).anyMatch(this::isStored));
          List<Delivery> got = Reading.receive(reader, some -> !some.isEmpty());
          assertEquals("hello", Reading.text(got.getFirst()));
        }
        replica.kill();
      }
    }
  }

  private boolean isStored(int lane) {
    Outgoing message = new Outgoing("id", "orders", lane, "k", Map.of(), "hello".getBytes(UTF_8));
    return transport.send(message).handle((_, failure) -> failure == null).join();
  }
}
