// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.outbox.OutboxHealth;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.producer.ProducerBuilder;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A relay whose threads are stuck in its store reports that. */
final class BlockedRelayTest {
  private final SimulatedSystem system = new SimulatedSystem(Simulation.of(1));
  private final VirtualTimeScheduler time = system.time;
  private final SimulatedMachine machine = system.newMachine("relay");
  private final InMemoryOutboxStore outbox =
      new InMemoryOutboxStore("trades", system.newMachine("the database").newClock());
  private volatile boolean hangs = true;

  @AfterEach
  void end() {
    time.crash(machine);
  }

  private OutboxRelay startWithHanging(String method) {
    OutboxStore hanging =
        Proxies.replacing(
            OutboxStore.class,
            outbox,
            method,
            (_, original) -> {
              if (hangs) {
                machine.sleepInVirtualTime(Duration.ofHours(1));
              }
              return original.call();
            });
    SimulatedTransport client = new SimulatedTransport(system.broker, machine, system.faultRates);
    return OutboxRelay.of(
            hanging, new ProducerBuilder(system.toConnected(client, machine), "trades"))
        .threads(1)
        .start();
  }

  private void appendAndPass(String id, Duration span) {
    outbox.append(List.of(Message.to(SimulatedBroker.TOPIC).key("anna").id(id).text("order")));
    pass(span);
  }

  private void pass(Duration span) {
    long end = time.nowNanos() + span.toNanos();
    assertTrue(time.runUntil(() -> time.nowNanos() >= end, span.multipliedBy(2)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"finishMessages", "readFrom"})
  void itIsDegradedOnceItsMessagesAreOld(String hanging) {
    system.faultRates.endFaults();
    OutboxRelay relay = startWithHanging(hanging);
    appendAndPass("1", Duration.ofSeconds(5));

    appendAndPass("2", Duration.ofMinutes(2));

    OutboxHealth health = relay.health();
    assertEquals(OutboxHealth.Status.DEGRADED, health.status(), health::toString);
    assertEquals(2, health.pending().rows());
  }

  /** A simulated timer cannot wait, so the count throws instead; it has no result either way. */
  @ParameterizedTest
  @CsvSource({"beat, does not renew", "pending, has not counted"})
  void itIsDegradedWhileItsRenewalOrCountHangsThoughNothingWaits(String hanging, String reason) {
    system.faultRates.endFaults();
    hangs = false;
    OutboxRelay relay = startWithHanging(hanging);
    appendAndPass("1", Duration.ofMinutes(2));
    assertEquals(OutboxHealth.Status.UP, relay.health().status());

    hangs = true;
    pass(Duration.ofSeconds(70));

    OutboxHealth health = relay.health();
    assertEquals(OutboxHealth.Status.DEGRADED, health.status(), health::toString);
    assertTrue(health.reasons().toString().contains(reason), health::toString);
  }
}
