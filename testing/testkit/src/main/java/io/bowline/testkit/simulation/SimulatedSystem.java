// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.gap.GapStore;
import io.bowline.gap.InMemoryGapStore;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Producers, a group, a broker and their faults. First all messages are sent while faults occur;
 * then the faults end, and all confirmed messages must be processed. Some simulations continue with
 * a final scenario that has a single fault: a failing key or a slow broker.
 */
final class SimulatedSystem {
  static final int LANES = 3;
  private static final Duration PHASE_TIMEOUT = Duration.ofMinutes(10);

  /** How long the simulation waits for messages that the broker stores late. */
  private static final Duration WAIT_FOR_LATE_STORED_MESSAGES = Duration.ofSeconds(5);

  private static final TransportConfig CONFIG =
      TransportConfig.of(BrokerAddress.parse("memory://simulation"))
          .confirmTimeout(Duration.ofSeconds(2));

  final VirtualTimeScheduler time;
  final SimulationLedger ledger;
  final SimulatedFaultRates faultRates;
  final SimulatedBroker broker;
  final Simulation settings;

  /** The gap store of the group; null in about half of the simulations. */
  final @Nullable GapStore gapStore;

  private final SimulatedMachine simulatorMachine;
  private final List<SimulatedMachine> machines = new ArrayList<>();
  private final List<SimulatedProducer> producers = new ArrayList<>();
  private final List<SimulatedConsumer> consumers = new ArrayList<>();

  SimulatedSystem(Simulation settings) {
    this.settings = settings;
    time = new VirtualTimeScheduler(settings.seed());
    ledger = new SimulationLedger(time);
    faultRates = new SimulatedFaultRates(time);
    simulatorMachine = newMachine("the simulation");
    broker = new SimulatedBroker(time, simulatorMachine, ledger, settings.flaw());
    broker.createTopic(SimulatedBroker.TOPIC, LANES);
    broker.createTopic(SimulatedBroker.DEAD_LETTER_TOPIC, 1);
    gapStore = time.chance(0.5) ? new InMemoryGapStore() : null;
    int messages = 20 + time.random().nextInt(40);
    for (int i = 0; i <= time.random().nextInt(2); i++) {
      producers.add(new SimulatedProducer("p" + i, this, messages));
    }
    for (int i = 0; i <= time.random().nextInt(3); i++) {
      consumers.add(new SimulatedConsumer("c" + i, this));
    }
  }

  SimulatedMachine newMachine(String name) {
    SimulatedMachine made =
        new SimulatedMachine(
            name, time, failure -> ledger.recordViolation(name + ": a thread ended by " + failure));
    machines.add(made);
    return made;
  }

  Connected toConnected(Transport transport, SimulatedMachine machine) {
    return new Connected(transport, CONFIG, _ -> {}).machine(machine);
  }

  /** Schedules a task of the simulation itself, which runs even if producers or consumers crash. */
  void schedule(Duration delay, Runnable task) {
    time.schedule(simulatorMachine, delay, task);
  }

  SimulationResult run() {
    return run(SimulatedTransportFlaw.NONE);
  }

  /**
   * Runs the simulation, and gives the transport this deliberate fault during the final scenario (a
   * failing key or a slow broker).
   */
  SimulationResult run(SimulatedTransportFlaw flaw) {
    producers.forEach(one -> schedule(time.randomDurationUpTo(100), one::start));
    consumers.forEach(one -> schedule(time.randomDurationUpTo(100), one::start));
    schedule(time.randomDurationUpTo(500), this::injectFaultAndScheduleNext);
    expectEventually(this::isAllSent, "the producers send all they have");
    faultRates.endFaults();
    ledger.logEvent("the simulation", "is calm");
    expectEventually(this::isDrained, "all is processed");
    time.runUntil(() -> false, WAIT_FOR_LATE_STORED_MESSAGES);
    expectEventually(this::isDrained, "all that came late is processed");
    producers.forEach(SimulatedProducer::close);
    consumers.forEach(SimulatedConsumer::close);
    expectEventually(this::areAllClientsClosed, "all are closed");
    if (!ledger.hasViolations()) {
      broker.setTransportFlaw(flaw);
      runRandomFinalScenario();
    }
    return checkGuaranteesAndStop();
  }

  /** Checks the ledger, and ends all simulated threads. */
  SimulationResult checkGuaranteesAndStop() {
    ledger.checkGuarantees();
    machines.forEach(time::crash); // so that no thread is left behind
    return ledger.toResult(settings.seed());
  }

  private void runRandomFinalScenario() {
    // All remaining processes are ended here. Some may still run, since a crash during a
    // restart starts two processes, of which only the later one was closed.
    for (SimulatedMachine machine : machines) {
      if (machine != simulatorMachine) {
        time.crash(machine);
        broker.dropMembersOf(machine);
      }
    }
    switch (time.random().nextInt(3)) {
      case 0 -> new FailingKeyScenario(this).runScenario();
      case 1 -> new SlowBrokerScenario(this).runScenario();
      default -> {}
    }
  }

  private void expectEventually(BooleanSupplier condition, String description) {
    expectEventually(condition, PHASE_TIMEOUT, description);
  }

  /**
   * Runs the simulation until the condition is true. If that takes too long, it records a violation
   * and returns false.
   */
  boolean expectEventually(BooleanSupplier condition, Duration timeout, String description) {
    boolean held = time.runUntil(condition, timeout);
    if (!held) {
      ledger.recordViolation(
          "it does not come about that " + description + ", " + broker.unacceptedCount() + " left");
    }
    return held;
  }

  private boolean isAllSent() {
    return producers.stream().allMatch(SimulatedProducer::hasSentAllMessages);
  }

  boolean isDrained() {
    return broker.unacceptedCount() == 0 && ledger.haveAllSendsEnded();
  }

  private boolean areAllClientsClosed() {
    return producers.stream().allMatch(SimulatedProducer::isClosed)
        && consumers.stream().allMatch(SimulatedConsumer::isClosed);
  }

  private void injectFaultAndScheduleNext() {
    if (faultRates.haveFaultsEnded()) {
      return;
    }
    SimulatedProducer producer = producers.get(time.random().nextInt(producers.size()));
    SimulatedConsumer consumer = consumers.get(time.random().nextInt(consumers.size()));
    switch (time.random().nextInt(9)) {
      case 0 -> producer.crash();
      case 1, 2 -> consumer.crash();
      case 3 -> consumer.restart();
      case 4 -> broker.dropRandomMember();
      case 5 -> broker.breakRandomSubscription();
      case 6 -> {
        producer.cutConnection();
        consumer.cutConnection();
      }
      case 7 -> faultRates.slowDown(time.randomDurationUpTo(2_000));
      default -> {
        producers.forEach(SimulatedProducer::cutConnection);
        consumers.forEach(SimulatedConsumer::cutConnection);
        broker.restart(time.randomDurationUpTo(1_500));
      }
    }
    schedule(time.randomDurationUpTo(800), this::injectFaultAndScheduleNext);
  }
}
