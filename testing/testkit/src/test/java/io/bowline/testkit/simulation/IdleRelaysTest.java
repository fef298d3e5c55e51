// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxStore;
import io.bowline.producer.ProducerBuilder;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Relays that share an idle outbox renew less often, and take over as soon as busy ones. */
final class IdleRelaysTest {
  private static final Duration LEASE = Duration.ofSeconds(10);

  private final SimulatedSystem system = new SimulatedSystem(Simulation.of(1));
  private final VirtualTimeScheduler time = system.time;
  private final InMemoryOutboxStore outbox =
      new InMemoryOutboxStore("trades", system.newMachine("the database").newClock());
  private final List<SimulatedMachine> machines = new ArrayList<>();
  private int renewals;
  private @Nullable SimulatedMachine lastRenewer;

  private OutboxRelay start() {
    SimulatedMachine machine = system.newMachine("relay#" + machines.size());
    machines.add(machine);
    OutboxStore counted =
        Proxies.replacing(
            OutboxStore.class,
            outbox,
            "beat",
            (values, _) -> {
              renewals++;
              lastRenewer = machine;
              return outbox.beat((String) values[0], LEASE);
            });
    SimulatedTransport client = new SimulatedTransport(system.broker, machine, system.faultRates);
    return OutboxRelay.of(
            counted, new ProducerBuilder(system.toConnected(client, machine), "trades"))
        .lease(LEASE)
        .start();
  }

  private void pass(Duration span) {
    long end = time.nowNanos() + span.toNanos();
    assertTrue(time.runUntil(() -> time.nowNanos() >= end, span.plus(LEASE)));
  }

  @AfterEach
  void end() {
    machines.forEach(time::crash);
  }

  /** The relays start so many seconds apart, and one crashes just after it has renewed. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void anIdleRelayRenewsEveryThirdTimeAndTakesOverWithinALease(int seconds) {
    system.faultRates.endFaults();
    OutboxRelay survivor = start();
    pass(Duration.ofSeconds(seconds));
    OutboxRelay crashing = start();
    pass(Duration.ofSeconds(70));
    assertEquals(List.of(4, 4), List.of(survivor.lanes(), crashing.lanes()));

    renewals = 0;
    pass(Duration.ofSeconds(30));
    assertTrue(renewals >= 18 && renewals <= 22, renewals + " renewals of two relays in 30 s");

    lastRenewer = null;
    assertTrue(time.runUntil(() -> machines.get(1).equals(lastRenewer), LEASE));
    time.crash(machines.get(1));
    assertTrue(time.runUntil(() -> survivor.lanes() == outbox.lanes(), Duration.ofMillis(11_100)));
  }
}
