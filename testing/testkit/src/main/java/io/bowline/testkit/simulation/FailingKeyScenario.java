// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * A simulated scenario in which one key keeps failing while nothing else does. The other lanes must
 * finish, memory must stay bounded, and health must be DEGRADED, never STUCK.
 */
final class FailingKeyScenario {
  private static final String FAILING_KEY = "failing";
  private static final int FAILING_LANE = Lanes.of(FAILING_KEY, SimulatedSystem.LANES);
  private static final String PRODUCER_NAME = "beside-failing";
  private static final Duration STUCK_AFTER = Duration.ofSeconds(4);
  private static final Duration STEP_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration HEALTH_CHECK_INTERVAL = Duration.ofMillis(500);

  /** The value of a padding header, which makes up most of the size of each message. */
  private static final String PADDING_HEADER_VALUE = "n".repeat(1_000);

  private final SimulatedSystem system;
  private final VirtualTimeScheduler time;

  /** About how many messages a member can hold, by its limit of messages or of bytes. */
  private final int messagesFittingInMemory;

  private final int maxMessagesInMemory;
  private final long maxBytesInMemory;
  private final int maxUnacknowledgedOffsetSpan;

  /** Whether the key has more messages than a member can hold; otherwise it has one. */
  private final boolean keyFillsMemory;

  private final List<ReliableConsumer> members = new ArrayList<>();
  private final Set<String> pendingIdsOfOtherLanes = new HashSet<>();
  private final Map<String, Integer> lastNumberByKey = new HashMap<>();
  private int sentCount;
  private int completedSends;
  private int runningServices;
  private boolean allSent;
  private boolean keyIsFailing = true;
  private boolean scenarioEnded;

  FailingKeyScenario(SimulatedSystem system) {
    this.system = system;
    this.time = system.time;
    messagesFittingInMemory = 2 * SimulatedSystem.LANES + time.random().nextInt(40);
    boolean byBytes = time.chance(0.3);
    maxMessagesInMemory = byBytes ? 1_000 : messagesFittingInMemory;
    maxBytesInMemory =
        byBytes ? (long) messagesFittingInMemory * PADDING_HEADER_VALUE.length() : 1 << 20;
    maxUnacknowledgedOffsetSpan =
        time.chance(0.3) ? 2 + time.random().nextInt(messagesFittingInMemory / 3) : 1_000;
    keyFillsMemory = time.chance(0.8);
  }

  void runScenario() {
    system.ledger.recordScenarioStart("failing keys");
    system.broker.setMaxUnsettledBytesPerMember(maxBytesInMemory);
    for (int count = 1 + time.random().nextInt(2), i = 0; i < count; i++) {
      startService("patient" + i, this::runConsumer);
    }
    startService(PRODUCER_NAME, this::runProducer);
    system.schedule(HEALTH_CHECK_INTERVAL, this::checkNotStuckPeriodically);
    if (expectEventually(
        () -> allSent && pendingIdsOfOtherLanes.isEmpty(),
        "the other lanes finish while a key fails")) {
      time.runUntil(() -> false, STUCK_AFTER.multipliedBy(2));
      checkHealthShowsFailingKey();
    }
    keyIsFailing = false;
    expectEventually(system::isDrained, "all is processed when the key works again");
    expectEventually(this::areAllUp, "health is UP when the key works again");
    scenarioEnded = true;
    expectEventually(() -> runningServices == 0, "all are closed after the failing key");
  }

  private boolean expectEventually(BooleanSupplier condition, String description) {
    return system.expectEventually(condition, STEP_TIMEOUT, description);
  }

  private interface ServiceTask {
    void run(Connected broker, SimulatedMachine machine);
  }

  private void startService(String name, ServiceTask service) {
    SimulatedMachine on = system.newMachine(name);
    Connected broker =
        system.toConnected(new SimulatedTransport(system.broker, on, system.faultRates), on);
    runningServices++;
    on.start(
        () -> {
          service.run(broker, on);
          runningServices--;
        },
        name);
  }

  private void runConsumer(Connected broker, SimulatedMachine machine) {
    try (ReliableConsumer member =
        new ConsumerBuilder(broker, SimulatedBroker.TOPIC, "group")
            .concurrency(1 + time.random().nextInt(5))
            .maxInMemory(maxMessagesInMemory, maxBytesInMemory)
            .maxSpan(maxUnacknowledgedOffsetSpan)
            .stuckAfter(STUCK_AFTER)
            .leaveWithin(Duration.ofMillis(500))
            .retry(
                Retry.forever()
                    .backoff(time.randomDurationUpTo(8_000).plusMillis(50), Duration.ofSeconds(10)))
            .start(message -> handleMessage(message, machine))) {
      members.add(member);
      time.await(() -> scenarioEnded, Duration.ofDays(1));
    }
  }

  private void handleMessage(Received message, SimulatedMachine machine) {
    machine.throwIfCrashed();
    if (time.chance(0.3)) {
      machine.sleepInVirtualTime(time.randomDurationUpTo(20));
    }
    if (keyIsFailing && message.key().filter(FAILING_KEY::equals).isPresent()) {
      throw new IllegalStateException("fails for long, on purpose");
    }
    system.ledger.recordEffect(message.id(), machine.name);
    pendingIdsOfOtherLanes.remove(message.id());
  }

  private void runProducer(Connected broker, SimulatedMachine machine) {
    RandomKeyGenerator keys = new RandomKeyGenerator(time);
    try (ReliableProducer producer = new ProducerBuilder(broker, PRODUCER_NAME).open()) {
      for (int i = 0; i < (keyFillsMemory ? messagesFittingInMemory + 5 : 1); i++) {
        sendAndRecord(producer, FAILING_KEY);
      }
      machine.sleepInVirtualTime(time.randomDurationUpTo(2_000));
      for (int i = 0; i < 2 * messagesFittingInMemory; i++) {
        sendAndRecord(producer, keyFillsMemory && time.chance(0.1) ? FAILING_KEY : keys.next());
      }
      time.await(() -> completedSends == sentCount, Duration.ofDays(1));
      allSent = true;
    }
  }

  private void sendAndRecord(ReliableProducer producer, String key) {
    String id = PRODUCER_NAME + "-" + ++sentCount;
    system.ledger.recordSent(
        id,
        new SimulationLedger.SentMessage(
            PRODUCER_NAME, key, lastNumberByKey.merge(key, 1, Integer::sum)));
    if (Lanes.of(key, SimulatedSystem.LANES) != FAILING_LANE) {
      pendingIdsOfOtherLanes.add(id);
    }
    var _ =
        producer
            .send(
                Message.to(SimulatedBroker.TOPIC)
                    .id(id)
                    .key(key)
                    .header("note", PADDING_HEADER_VALUE)
                    .text("a"))
            .whenComplete((_, failure) -> {
              system.ledger.recordOutcome(id, SimulatedProducer.toOutcome(failure));
              completedSends++;
            });
  }

  private List<Health> healthOfMembers() {
    return members.stream().map(ReliableConsumer::health).toList();
  }

  private void checkNotStuckPeriodically() {
    List<Health> all = healthOfMembers();
    if (all.stream().anyMatch(one -> one.status() == Status.STUCK)) {
      system.ledger.recordViolation("health is STUCK for a back-off: " + all);
    } else if (!scenarioEnded) {
      system.schedule(HEALTH_CHECK_INTERVAL, this::checkNotStuckPeriodically);
    }
  }

  private void checkHealthShowsFailingKey() {
    List<Health> all = healthOfMembers();
    if (areAllUp()) {
      system.ledger.recordViolation("health is UP while a key stands still");
    } else if (keyFillsMemory
        && all.stream().noneMatch(FailingKeyScenario::mentionsFailingKeyAndLane)) {
      system.ledger.recordViolation("health does not name the key that its lane waits for: " + all);
    }
  }

  private static boolean mentionsFailingKeyAndLane(Health health) {
    return health.reasons().stream()
        .anyMatch(
            one -> one.contains("'" + FAILING_KEY + "'") && one.contains("lane " + FAILING_LANE));
  }

  private boolean areAllUp() {
    return healthOfMembers().stream().allMatch(one -> one.status() == Status.UP);
  }
}
