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
import io.bowline.transport.Connected;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * One key fails for long while nothing else does. The other lanes must finish, memory must stay
 * bounded, and health must be DEGRADED, never STUCK.
 */
final class FailingKey {
  private static final String KEY = "failing";
  private static final int LANE = Lanes.of(KEY, SimulatedSystem.LANES);
  private static final String PRODUCER = "beside-failing";
  private static final Duration STUCK_AFTER = Duration.ofSeconds(4);
  private static final Duration LONGEST = Duration.ofMinutes(1);
  private static final Duration HEALTH_EVERY = Duration.ofMillis(500);

  /** Most of the size of a message is this header. */
  private static final String NOTE = "n".repeat(1_000);

  private final SimulatedSystem system;
  private final VirtualTime time;

  /** About how many messages a member can hold, by its limit of messages or of bytes. */
  private final int memory;

  private final int messages;
  private final long bytes;
  private final int span;

  /** Whether the key has more messages than a member can hold; otherwise it has one. */
  private final boolean fills;

  private final List<ReliableConsumer> members = new ArrayList<>();
  private final Set<String> ofOtherLanes = new HashSet<>();
  private final Map<String, Integer> numbers = new HashMap<>();
  private int sent;
  private int ended;
  private int running;
  private boolean allSent;
  private boolean fails = true;
  private boolean over;

  FailingKey(SimulatedSystem system) {
    this.system = system;
    this.time = system.time;
    memory = 2 * SimulatedSystem.LANES + time.random().nextInt(40);
    boolean byBytes = time.chance(0.3);
    messages = byBytes ? 1_000 : memory;
    bytes = byBytes ? (long) memory * NOTE.length() : 1 << 20;
    span = time.chance(0.3) ? 2 + time.random().nextInt(memory / 3) : 1_000;
    fills = time.chance(0.8);
  }

  void play() {
    system.ledger.episode("failing keys");
    system.broker.boundBytes(bytes);
    for (int count = 1 + time.random().nextInt(2), i = 0; i < count; i++) {
      run("patient" + i, this::consume);
    }
    run(PRODUCER, this::produce);
    system.later(HEALTH_EVERY, this::watchHealth);
    if (must(() -> allSent && ofOtherLanes.isEmpty(), "the other lanes finish while a key fails")) {
      time.run(() -> false, STUCK_AFTER.multipliedBy(2));
      checkHealth();
    }
    fails = false;
    must(system::isDrained, "all is processed when the key works again");
    must(this::areAllUp, "health is UP when the key works again");
    over = true;
    must(() -> running == 0, "all are closed after the failing key");
  }

  private boolean must(BooleanSupplier holds, String what) {
    return system.must(holds, LONGEST, what);
  }

  private interface Service {
    void live(Connected broker, SimulatedMachine on);
  }

  private void run(String name, Service service) {
    SimulatedMachine on = system.machine(name);
    Connected broker =
        system.connected(new SimulatedTransport(system.broker, on, system.faultRates), on);
    running++;
    on.start(
        () -> {
          service.live(broker, on);
          running--;
        },
        name);
  }

  private void consume(Connected broker, SimulatedMachine on) {
    try (ReliableConsumer member =
        new ConsumerBuilder(broker, SimulatedBroker.TOPIC, "group")
            .concurrency(1 + time.random().nextInt(5))
            .maxInMemory(messages, bytes)
            .maxSpan(span)
            .stuckAfter(STUCK_AFTER)
            .leaveWithin(Duration.ofMillis(500))
            .retry(Retry.forever().backoff(time.upTo(8_000).plusMillis(50), Duration.ofSeconds(10)))
            .start(message -> handle(message, on))) {
      members.add(member);
      time.await(() -> over, Duration.ofDays(1));
    }
  }

  private void handle(Received message, SimulatedMachine on) {
    on.checkAlive();
    if (time.chance(0.3)) {
      on.pass(time.upTo(20));
    }
    if (fails && message.key().filter(KEY::equals).isPresent()) {
      throw new IllegalStateException("fails for long, on purpose");
    }
    system.ledger.effect(message.id(), on.name);
    ofOtherLanes.remove(message.id());
  }

  private void produce(Connected broker, SimulatedMachine on) {
    Keys keys = new Keys(time);
    try (ReliableProducer producer = new ProducerBuilder(broker, PRODUCER).open()) {
      for (int i = 0; i < (fills ? memory + 5 : 1); i++) {
        send(producer, KEY);
      }
      on.pass(time.upTo(2_000));
      for (int i = 0; i < 2 * memory; i++) {
        send(producer, fills && time.chance(0.1) ? KEY : keys.next());
      }
      time.await(() -> ended == sent, Duration.ofDays(1));
      allSent = true;
    }
  }

  private void send(ReliableProducer producer, String key) {
    String id = PRODUCER + "-" + ++sent;
    system.ledger.sent(id, new Ledger.Sent(PRODUCER, key, numbers.merge(key, 1, Integer::sum)));
    if (Lanes.of(key, SimulatedSystem.LANES) != LANE) {
      ofOtherLanes.add(id);
    }
    var unused =
        producer
            .send(Message.to(SimulatedBroker.TOPIC).id(id).key(key).header("note", NOTE).text("a"))
            .whenComplete(
                (receipt, failure) -> {
                  system.ledger.ended(id, SimulatedProducer.outcome(failure));
                  ended++;
                });
  }

  private List<Health> health() {
    return members.stream().map(ReliableConsumer::health).toList();
  }

  private void watchHealth() {
    List<Health> all = health();
    if (all.stream().anyMatch(one -> one.status() == Status.STUCK)) {
      system.ledger.wrong("health is STUCK for a back-off: " + all);
    } else if (!over) {
      system.later(HEALTH_EVERY, this::watchHealth);
    }
  }

  private void checkHealth() {
    List<Health> all = health();
    if (areAllUp()) {
      system.ledger.wrong("health is UP while a key stands still");
    } else if (fills && all.stream().noneMatch(FailingKey::namesKeyAndLane)) {
      system.ledger.wrong("health does not name the key that its lane waits for: " + all);
    }
  }

  private static boolean namesKeyAndLane(Health health) {
    return health.reasons().stream()
        .anyMatch(one -> one.contains("'" + KEY + "'") && one.contains("lane " + LANE));
  }

  private boolean areAllUp() {
    return health().stream().allMatch(one -> one.status() == Status.UP);
  }
}
