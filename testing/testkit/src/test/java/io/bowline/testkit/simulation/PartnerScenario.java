// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.consumer.CircuitBreaker;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.transport.Connected;
import io.bowline.transport.Outgoing;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** A consumer with a default breaker passes a backlog of valid orders to a partner that fails. */
final class PartnerScenario {
  record Result(int handled, int deadLetters, String health) {}

  private final VirtualTimeScheduler time;
  private final SimulationLedger ledger;
  private final SimulatedBroker broker;
  private final SimulatedMachine service;
  private final int orders;
  private int handled;
  private int deadLetters;

  PartnerScenario(long seed, int orders, int bodyBytes) {
    this.orders = orders;
    time = new VirtualTimeScheduler(seed);
    ledger = new SimulationLedger(time);
    service = createMachine("service");
    broker = new SimulatedBroker(time, createMachine("broker"), ledger, BrokerFlaw.NONE);
    broker.createTopic(SimulatedBroker.TOPIC, 1);
    broker.createTopic(SimulatedBroker.DEAD_LETTER_TOPIC, 1);
    byte[] body = new byte[bodyBytes];
    for (int i = 0; i < orders; i++) {
      ledger.recordSent("" + i, new SimulationLedger.SentMessage("shop", "k" + i, i));
      broker.store(new Outgoing("" + i, SimulatedBroker.TOPIC, 0, "k" + i, Map.of(), body), false);
    }
    ledger.setMessageStoredListener(letter -> deadLetters += letter.key() == null ? 0 : 1);
  }

  private SimulatedMachine createMachine(String name) {
    return new SimulatedMachine(
        name, time, failure -> ledger.recordViolation("a thread ended by " + failure));
  }

  /**
   * Runs until every order has ended, or for this long.
   *
   * @param accepts whether the partner accepts a call at this time since the start
   */
  Result play(
      Duration longest, UnaryOperator<ConsumerBuilder> settings, Predicate<Duration> accepts) {
    SimulatedFaultRates network = new SimulatedFaultRates(time);
    network.endFaults();
    Connected connected =
        new Connected(
                new SimulatedTransport(broker, service, network),
                ProtectionScenario.CONFIG,
                opened -> {})
            .machine(service);
    ConsumerBuilder builder =
        new ConsumerBuilder(connected, SimulatedBroker.TOPIC, "group")
            .deadLetters(SimulatedBroker.DEAD_LETTER_TOPIC)
            .circuitBreaker(CircuitBreaker.after(10));
    List<ReliableConsumer> started = new ArrayList<>();
    try {
      service.start(
          () -> started.add(settings.apply(builder).start(order -> callPartner(accepts))), "start");
      time.runUntil(() -> handled + deadLetters >= orders, longest);
      return new Result(handled, deadLetters, started.get(0).health().reason());
    } finally {
      time.crash(service);
      time.crash(broker.machine());
    }
  }

  private void callPartner(Predicate<Duration> accepts) throws ConnectException {
    service.sleepInVirtualTime(time.randomDurationUpTo(200));
    if (!accepts.test(Duration.ofNanos(time.nowNanos()))) {
      throw new ConnectException("on purpose");
    }
    handled++;
  }
}
