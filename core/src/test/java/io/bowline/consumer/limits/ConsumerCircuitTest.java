// SPDX-License-Identifier: Apache-2.0
package io.bowline.consumer.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ConsumerFixture;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.retry.Retry;
import io.bowline.telemetry.Telemetry;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedSubscription;
import io.bowline.transport.engine.Connected;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A dependency that fails costs no message its attempts. */
class ConsumerCircuitTest {
  private final ConsumerFixture fixture = new ConsumerFixture();
  private final AtomicBoolean down = new AtomicBoolean(true);
  private final AtomicInteger calls = new AtomicInteger();
  private final AtomicInteger highest = new AtomicInteger();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void attemptsAreNotSpentWhileItIsOpenAndAllIsHandledAfterwards() throws InterruptedException {
    fixture
        .builder
        .deadLetters("dead")
        .concurrency(4)
        .retry(Retry.attempts(5).backoff(Duration.ofMillis(1), Duration.ofMillis(1)))
        .circuitBreaker(
            // fewer than attempts: so no message can die before it opens
            CircuitBreaker.after(4).backoff(Duration.ofMillis(1), Duration.ofMillis(4)));
    try (ReliableConsumer consumer =
        fixture.builder.start(message -> {
          calls.incrementAndGet();
          highest.accumulateAndGet(message.attempt(), Math::max);
          if (down.get()) {
            throw new IllegalStateException("the database is down");
          }
        })) {
      ScriptedSubscription member = fixture.broker.nextSubscription();
      for (int i = 0; i < 20; i++) {
        member.deliver(i % 4 == 0 ? null : "k" + i % 4, "" + i);
      }
      Await.until(
          "it is held back",
          () ->
              consumer.health().status() == Status.DEGRADED
                  && consumer.health().reason().contains("messages have been held back"));
      Await.until("there were many probes", () -> calls.get() > 100);
      down.set(false);
      Await.until("all are accepted", () -> member.accepted().size() == 20);
      assertEquals(0, fixture.broker.sendsWaiting(), "none was dead-lettered");
      assertTrue(highest.get() <= 5, () -> "attempt " + highest);
      Await.until("it is well", () -> consumer.health().status() == Status.UP);
    }
  }

  @Test
  void aGaugeShowsTheOpenCircuitUnlessTheConsumerIsPaused() throws InterruptedException {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    Connected measured = fixture.broker.connected().telemetry(Telemetry.NONE.meters(registry));
    Duration pause = Duration.ofMillis(5);
    try (ReliableConsumer consumer =
        new ConsumerBuilder(measured, "orders", "billing")
            .retry(Retry.forever().backoff(pause, pause))
            .circuitBreaker(CircuitBreaker.after(2).backoff(pause, pause))
            .start(_ -> {
              if (down.get()) {
                throw new IOException("the tax service is down");
              }
            })) {
      Gauge open = registry.get("bowline.consumer.circuit.open").gauge();
      assertEquals(0, open.value());
      ScriptedSubscription member = fixture.broker.nextSubscription();
      member.deliver("anna", "1");
      member.deliver("ben", "2");
      Await.until("it is open", () -> open.value() == 1);

      consumer.pause();
      assertEquals(0, open.value());
      consumer.resume();
      assertEquals(1, open.value());

      down.set(false);
      Await.until("both are accepted", () -> member.accepted().size() == 2);
      assertEquals(0, open.value());
    }
  }
}
