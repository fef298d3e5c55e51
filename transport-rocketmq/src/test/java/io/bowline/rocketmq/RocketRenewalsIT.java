// SPDX-License-Identifier: Apache-2.0
package io.bowline.rocketmq;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.LocalRocket;
import io.bowline.testkit.servers.LocalRocketSetup;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.Delivery;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Messages of an unordered group that are held for longer than their lease. */
final class RocketRenewalsIT {
  private static final Duration LEASE = Duration.ofSeconds(9);

  /** The broker looks for expired leases every few seconds. */
  private static final Duration REDELIVERED_AFTER = LEASE.plusSeconds(8);

  private final String topic = "renewals-" + UUID.randomUUID().toString().substring(0, 8);
  private final String group = topic + "-work";

  @Test
  void renewedMessagesAreDeliveredOnceByAProxyInLocalMode() throws Exception {
    renewedMessagesAreDeliveredOnce(Servers.rocketmq().address());
  }

  @Test
  @Tag("long")
  void renewedMessagesAreDeliveredOnceByAProxyInClusterMode() throws Exception {
    try (LocalRocket server = LocalRocket.startNew(LocalRocketSetup.plain().cluster())) {
      renewedMessagesAreDeliveredOnce(server.address());
    }
  }

  private void renewedMessagesAreDeliveredOnce(String address) throws Exception {
    Map<String, String> options = Map.of("invisible", LEASE.toSeconds() + "s", "await", "1s");
    try (Operator operator = new Operator(address);
        Transport transport =
            new RocketTransportProvider().open(Patience.config(address).properties(options))) {
      new ClassicRocket(operator.tools, operator.master).group(group, false, 16);
      transport.admin().ensure(TopicSpec.of(topic).lanes(1));
      for (int i = 0; i < 3; i++) { // one batch: only its first message is at its start
        transport.send(new Outgoing("m" + i, topic, 0, "k" + i, Map.of(), new byte[1])).join();
      }
      try (Subscription member =
          transport.subscribe(new SubscriptionSpec(topic, group, 100), Reading.ANY_LANE)) {
        List<Delivery> held = new ArrayList<>();
        Patience.until(
            "all were received",
            () -> held.addAll(member.poll(10, Duration.ofMillis(100))) && held.size() >= 3);
        nothingArrives(member, LEASE.dividedBy(2));
        held.forEach(each -> assertTrue(member.accept(each)));
        nothingArrives(member, REDELIVERED_AFTER);
      }
    }
  }

  private static void nothingArrives(Subscription member, Duration during) {
    for (long end = System.nanoTime() + during.toNanos(); end - System.nanoTime() > 0; ) {
      assertEquals(List.of(), member.poll(10, Duration.ofMillis(200)));
    }
  }
}
