// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.message.Message;
import io.bowline.producer.ProducerBuilder;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.child.IgnoringListener;
import io.bowline.transport.Connected;
import io.bowline.transport.Growable;
import io.bowline.transport.HeaderCodec;
import io.bowline.transport.LanePausing;
import io.bowline.transport.LossFacts;
import io.bowline.transport.Prefetching;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.TopicSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.Transports;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Transports and callers that know no capabilities work with those that do. */
final class ReleasedTransportTest {
  private static final TopicSpec TOPIC = TopicSpec.of("orders").lanes(3);
  private static final SubscriptionSpec SPEC = new SubscriptionSpec("orders", "audit", 10);

  @Test
  void aReleasedTransportKeepsItsAbilities() {
    ReleasedTransport released = new ReleasedTransport();
    try (Transport transport = released.connect(released.config())) {
      transport.admin().ensure(TOPIC);
      assertTrue(transport.capability(Growable.class).isPresent());
      assertEquals(Optional.empty(), transport.capability(HeaderCodec.class));
      try (Subscription member = transport.subscribe(SPEC, new IgnoringListener())) {
        assertEquals(3, member.capability(LanePausing.class).orElseThrow().laneCount());
        LossFacts facts = member.capability(LossFacts.class).orElseThrow();
        assertEquals(Duration.ofSeconds(1), facts.maxLateness());
        assertFalse(facts.isCompacted());
        assertEquals(Optional.empty(), member.capability(Prefetching.class));
      }

      Connected broker = new Connected(transport, released.config(), opened -> {});
      List<String> handled = new CopyOnWriteArrayList<>();
      try (var producer = new ProducerBuilder(broker, "shop").open()) {
        producer.send(Message.to("orders").key("k").text("old")).join();
        try (var consumer =
            new ConsumerBuilder(broker, "orders", "billing")
                .fromNewest()
                .start(message -> handled.add(message.text()))) {
          producer.send(Message.to("orders").key("k").text("new")).join();
          Patience.until("it is handled", () -> handled.contains("new"), consumer::health);
        }
      }
      assertEquals(List.of("new"), handled);
    }
  }

  @Test
  @SuppressWarnings("deprecation")
  void releasedMethodsAnswerFromCapabilities() {
    try (Transport transport = Transports.open(Patience.config("memory://released-caller"))) {
      transport.admin().ensure(TOPIC);
      assertTrue(transport.growable().isPresent());
      assertTrue(transport.startGroup(SPEC, Optional.empty()));
      assertEquals("7", transport.decodeHeaderValue(transport.encodeHeaderValue(7)));
      try (Subscription member = transport.subscribe(SPEC, new IgnoringListener())) {
        assertEquals(3, member.pausableLanes());
        assertEquals(Duration.ofSeconds(1), member.lateness());
        assertFalse(member.prefetches());
      }
    }
  }
}
