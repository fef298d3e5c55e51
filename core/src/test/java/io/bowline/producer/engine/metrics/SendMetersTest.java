// SPDX-License-Identifier: Apache-2.0
package io.bowline.producer.engine.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.producer.Outcome;
import io.bowline.telemetry.Telemetry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class SendMetersTest {
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final Telemetry telemetry = Telemetry.NONE.meters(registry);
  private final SendMeters meters = new SendMeters(telemetry, "shop", false);

  private Timer sends(String topic, String outcome) {
    return registry
        .get("bowline.producer.sends")
        .tags("source", "shop", "topic", topic, "outcome", outcome)
        .timer();
  }

  @Test
  void eachOutcomeIsCountedWithItsTime() {
    TopicSendMeters orders = meters.metersOfTopic("orders");
    Map.of(Outcome.CONFIRMED, 3, Outcome.REJECTED, 2, Outcome.UNKNOWN, 1)
        .forEach((outcome, times) -> {
          for (int i = 0; i < times; i++) {
            orders.recordSend(outcome, 1_000_000);
          }
        });
    assertEquals(3, sends("orders", "confirmed").count());
    assertEquals(3, sends("orders", "confirmed").totalTime(TimeUnit.MILLISECONDS), 0.001);
    assertEquals(2, sends("orders", "rejected").count());
    assertEquals(1, sends("orders", "unknown").count());
  }

  @Test
  void retriesAndReorderingsAreCountedByTopic() {
    meters.metersOfTopic("orders").countRetry();
    meters.metersOfTopic("orders").countRetry();
    meters.metersOfTopic("orders").countReordering();
    meters.metersOfTopic("bills").countRetry();
    assertEquals(2, count("bowline.producer.retries", "orders"));
    assertEquals(1, count("bowline.producer.retries", "bills"));
    assertEquals(1, count("bowline.producer.reordered", "orders"));
    assertEquals(0, count("bowline.producer.reordered", "bills"));
  }

  private double count(String name, String topic) {
    return registry.get(name).tags("source", "shop", "topic", topic).counter().count();
  }

  @Test
  void waitsForRoomAreTimed() {
    meters.recordWindowWait(2_000_000);
    Timer waits = registry.get("bowline.producer.window.wait").tag("source", "shop").timer();
    assertEquals(1, waits.count());
    assertEquals(2, waits.totalTime(TimeUnit.MILLISECONDS), 0.001);
  }

  @Test
  void gaugesShowSendsInFlightAndTheirLimits() {
    AtomicInteger messages = new AtomicInteger(2);
    meters.registerInFlightGauges(messages::get, () -> 300);
    meters.registerWindowGauges(10, () -> 1_000);
    messages.set(7);
    assertEquals(7, gauge("bowline.producer.inflight.messages"));
    assertEquals(300, gauge("bowline.producer.inflight.bytes"));
    assertEquals(10, gauge("bowline.producer.window.messages"));
    assertEquals(1_000, gauge("bowline.producer.window.bytes"));
  }

  private double gauge(String name) {
    return registry.get(name).tag("source", "shop").gauge().value();
  }

  @Test
  void topicsAreBounded() {
    for (int i = 0; i < SendMeters.MAX_TAGGED_TOPICS + 5; i++) {
      meters.metersOfTopic("topic " + i).countRetry();
    }
    assertEquals(
        SendMeters.MAX_TAGGED_TOPICS + 1,
        registry.find("bowline.producer.retries").counters().size());
    assertEquals(5, count("bowline.producer.retries", SendMeters.OTHER_TOPICS_TAG));
    assertSame(meters.metersOfTopic("topic 3"), meters.metersOfTopic("topic 3"));
  }

  @Test
  void producersOfOneSourceAddUp() {
    SendMeters other = new SendMeters(telemetry, "shop", false);
    meters.registerInFlightGauges(() -> 2, () -> 20);
    other.registerInFlightGauges(() -> 3, () -> 30);
    meters.metersOfTopic("orders").recordSend(Outcome.CONFIRMED, 1);
    other.metersOfTopic("orders").recordSend(Outcome.CONFIRMED, 1);
    assertEquals(5, gauge("bowline.producer.inflight.messages"));
    assertEquals(2, sends("orders", "confirmed").count());
    other.close();
    assertEquals(2, gauge("bowline.producer.inflight.messages"));
    assertEquals(2, sends("orders", "confirmed").count());
  }

  @Test
  void closingLeavesNothingBehind() {
    meters.registerInFlightGauges(() -> 2, () -> 20);
    meters.registerWindowGauges(10, () -> 1_000);
    meters.metersOfTopic("orders").countRetry();
    meters.close();
    assertTrue(registry.getMeters().isEmpty());
    meters.metersOfTopic("bills").countRetry();
    assertTrue(registry.getMeters().isEmpty());
  }

  @Test
  void withoutARegistryNothingIsKept() {
    SendMeters none = new SendMeters(Telemetry.NONE, "shop", false);
    assertFalse(none.isEnabled());
    none.registerInFlightGauges(() -> 1, () -> 1);
    none.registerWindowGauges(1, () -> 1);
    none.recordWindowWait(1);
    assertSame(TopicSendMeters.NONE, none.metersOfTopic("orders"));
    none.metersOfTopic("orders").recordSend(Outcome.CONFIRMED, 1);
    none.metersOfTopic("orders").countRetry();
    none.metersOfTopic("orders").countReordering();
    none.close();
  }

  @Test
  void theSendsOfARelayAreCountedApartFromDirectOnesOfTheSameSource() {
    try (SendMeters ofRelay = new SendMeters(telemetry, "shop", true)) {
      ofRelay.metersOfTopic("orders").recordSend(Outcome.REJECTED, 1);
      meters.metersOfTopic("orders").recordSend(Outcome.CONFIRMED, 1);
      assertEquals(1, countRejected("relay"));
      assertEquals(0, countRejected("direct"));
    }
  }

  private long countRejected(String sender) {
    return registry
        .get("bowline.producer.sends")
        .tags("outcome", "rejected", "sender", sender)
        .timer()
        .count();
  }
}
