// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.retrystore.StoredKey;
import io.bowline.retrystore.StoredKeys;
import io.bowline.testkit.simulation.FaultyRetryStore.Flaw;
import io.bowline.testkit.simulation.RetryLedger.Call;
import io.bowline.testkit.simulation.RetryLedger.Copy;
import io.bowline.testkit.simulation.RetryLedger.Seen;
import io.bowline.testkit.simulation.RetryLedger.Sent;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Real consumers with a retry store. First, messages arrive while keys, members and the store fail;
 * then the faults end, and broker and store must become empty. Second, only one key fails, and no
 * other may wait for it.
 */
final class RetryScenario {
  static final String GROUP = "group";

  // The bodies of a message at the broker, in the store, and after an edit.
  static final String SENT = "sent";
  static final String STORED = "stored";
  private static final String EDITED = "edited";

  private static final int PLENTY = 1_000;
  private static final Duration BEYOND_A_LEASE = ofSeconds(35);
  private static final TransportConfig CONFIG =
      TransportConfig.of(BrokerAddress.parse("memory://simulation"));

  final VirtualTimeScheduler time;
  final RetryLedger ledger;
  final RetryBroker broker;
  final SimulatedMachine ground;
  private final long seed;
  private final FaultyRetryStore store;
  private final List<Instance> instances = new ArrayList<>();
  private final boolean parks;
  private final boolean someDrain;
  private final int batch;
  private final boolean acrossKeys;
  private final int memory;
  private int maxKeys;
  private int maxMessages;

  /** Until when messages fail, by their ids. */
  private final Map<String, Long> failing = new HashMap<>();

  /** The ids of messages that fail until an operator edits them or fixes the cause. */
  private final Set<String> poison = new HashSet<>();

  private boolean calm;
  private boolean closing;

  RetryScenario(long seed, Flaw flaw) {
    this.seed = seed;
    // The first numbers of neighbouring seeds are similar.
    time = new VirtualTimeScheduler(seed * 0x9E3779B97F4A7C15L);
    ledger = new RetryLedger(time);
    ground = machine("the simulation");
    broker = new RetryBroker(time, ledger);
    store = new FaultyRetryStore(this, flaw);
    parks = time.chance(0.5);
    someDrain = time.chance(0.3);
    batch = time.chance(0.6) ? between(2, 6) : 1;
    acrossKeys = batch > 1 && time.chance(0.5);
    memory = between(8, 40);
    maxKeys = time.chance(0.15) ? between(1, 3) : PLENTY;
    maxMessages = time.chance(0.15) ? between(2, 12) : PLENTY;
  }

  private int between(int least, int most) {
    return least + time.random().nextInt(most - least + 1);
  }

  private SimulatedMachine machine(String name) {
    return new SimulatedMachine(
        name, time, failure -> ledger.wrong(name + ": a thread ended by " + failure));
  }

  void later(Duration delay, Runnable task) {
    time.schedule(ground, delay, task);
  }

  /** Randomly returns true with this probability, until the faults end. */
  boolean mishap(double probability) {
    return !calm && time.chance(probability);
  }

  SimulationResult play() {
    ledger.note(ground, "has %s, batches of %d, parking %s".formatted(broker.kind, batch, parks));
    try {
      if (survivesFaults() && closes() && isolatesOneKey() && closes()) {
        ledger.audit();
      }
      return ledger.result(seed);
    } finally {
      instances.forEach(instance -> time.crash(instance.machine)); // leaves no thread behind
    }
  }

  /** Continues until the condition is true; false if that takes longer, or a promise is broken. */
  private boolean must(BooleanSupplier holds, Duration longest, String what) {
    if (!time.runUntil(() -> ledger.hasWrongs() || holds.getAsBoolean(), longest)) {
      ledger.wrong("not within " + longest + ": " + what + "; " + store.keys.summary());
    }
    return !ledger.hasWrongs();
  }

  private boolean survivesFaults() {
    for (int i = between(2, 3); i > 0; i--) {
      later(time.randomDurationUpTo(1_000), this::start);
    }
    later(time.randomDurationUpTo(1_000), this::disturbAny);
    later(time.randomDurationUpTo(1_000), this::operate);
    // Each key lives for a short time, so that many end during the faults.
    for (int i = 0, count = between(60, 100); i < count; i++) {
      String key = time.chance(0.07) ? null : "k" + (i / 6 + time.random().nextInt(3));
      Sent message = send(key);
      if (time.chance(0.15)) {
        failing.put(message.id(), time.nowNanos() + time.randomDurationUpTo(6_000).toNanos());
      }
      if (time.chance(0.04)) {
        poison.add(message.id());
      }
      time.runUntil(() -> false, time.randomDurationUpTo(time.chance(0.5) ? 500 : 1));
    }
    time.runUntil(() -> false, ofSeconds(4));
    calm = true;
    ledger.note(ground, "is calm");
    return must(this::isDrained, ofMinutes(5), "the broker and the store are empty");
  }

  private Sent send(@Nullable String key) {
    int lane = Math.floorMod(key == null ? between(0, 9) : key.hashCode(), RetryBroker.LANES);
    Sent message = ledger.send(key, lane);
    broker.add(message);
    return message;
  }

  private boolean isDrained() {
    return broker.isEmpty() && !store.isAway() && store.keys.summary().messages() == 0;
  }

  /** A member that is still frozen may store duplicates, which the next members then drain. */
  private boolean closes() {
    closing = true;
    instances.forEach(instance -> instance.leaving = true);
    instances.forEach(instance -> thaw(instance.machine));
    return must(
        () -> instances.stream().allMatch(Instance::isGone),
        ofSeconds(20),
        "all consumers are closed, and no thread is left");
  }

  private boolean isolatesOneKey() {
    ledger.note(ground, "continues with one failing key");
    maxKeys = PLENTY;
    maxMessages = PLENTY;
    failing.put(send("blocked").id(), Long.MAX_VALUE);
    for (int i = between(1, 2); i > 0; i--) {
      instances.add(new Instance(false, Retry.forever()));
    }
    List<Sent> healthy = new ArrayList<>();
    for (int i = 0; i < memory + 10; i++) {
      send("blocked");
      if (i % 4 == 0) {
        healthy.add(send("healthy" + i % 3));
      }
    }
    must(
        () -> broker.isEmpty() && healthy.stream().allMatch(Sent::isDone),
        ofSeconds(20),
        "healthy keys finish and all is acknowledged while one key fails");
    failing.clear();
    return must(this::isDrained, ofMinutes(2), "the key recovers");
  }

  private void start() {
    if (!closing) {
      instances.add(new Instance(someDrain && time.chance(0.4), Retry.attempts(between(4, 9))));
    }
  }

  private void disturbAny() {
    if (!calm) {
      List<Instance> alive = instances.stream().filter(Instance::isAtWork).toList();
      if (alive.isEmpty() || time.chance(0.2)) {
        store.goAway(time.chance(0.1) ? BEYOND_A_LEASE : time.randomDurationUpTo(2_000));
      } else {
        disturb(alive.get(time.random().nextInt(alive.size())).machine);
      }
      later(time.randomDurationUpTo(5_000), this::disturbAny);
    }
  }

  /** Crashes, restarts, pauses or freezes a member, or takes its lanes. */
  void disturb(SimulatedMachine member) {
    Instance instance = instance(member);
    if (!instance.isAtWork()) {
      return;
    }
    switch (time.random().nextInt(6)) {
      case 0 -> {
        ledger.note(member, "crashes");
        time.crash(member);
        later(time.randomDurationUpTo(1_000), () -> broker.drop(member));
        later(time.randomDurationUpTo(1_000), this::start);
      }
      case 1 -> {
        instance.leaving = true;
        later(time.randomDurationUpTo(300), this::start);
      }
      case 2 -> broker.drop(member);
      case 3 -> freeze(member, time.randomDurationUpTo(3_000).plusSeconds(1));
      case 4 -> instance.pause(time.randomDurationUpTo(3_000));
      default -> { // another instance replaces it
        freeze(member, BEYOND_A_LEASE);
        later(BEYOND_A_LEASE.plusSeconds(5), () -> instance.leaving = true);
        later(time.randomDurationUpTo(1_000), this::start);
      }
    }
  }

  private Instance instance(SimulatedMachine member) {
    return instances.stream().filter(one -> one.machine == member).findAny().orElseThrow();
  }

  private void freeze(SimulatedMachine member, Duration span) {
    ledger.note(member, "freezes");
    time.freeze(member);
    later(time.randomDurationUpTo(1_000), () -> broker.drop(member));
    later(span, () -> thaw(member));
  }

  /** Another member has leased a key of this one: the worst moment for it to wake. */
  void mayThaw(SimulatedMachine member) {
    if (time.isFrozen(member) && time.chance(0.7)) {
      later(time.randomDurationUpTo(20), () -> thaw(member));
    }
  }

  private void thaw(SimulatedMachine member) {
    if (time.isFrozen(member)) {
      ledger.note(member, "wakes");
      instance(member).thawed = time.nowNanos();
      time.thaw(member);
    }
  }

  boolean hasJustThawed(SimulatedMachine member) {
    long thawed = instance(member).thawed;
    return thawed > 0 && time.nowNanos() - thawed < ofSeconds(2).toNanos();
  }

  /** The operator attends to the parked keys, and sometimes hurries a waiting one. */
  private void operate() {
    StoredKeys keys = store.keys;
    for (StoredKey parked : keys.parked(PLENTY)) {
      String key = parked.key().orElseThrow();
      String id = parked.messageId();
      int choice = time.random().nextInt(4);
      ledger.note("operator", List.of("skips ", "edits ", "fixes ", "retries ").get(choice) + id);
      if (choice == 0) {
        ledger.copy(keys.messages(key, 1).getFirst().message().headers()).sent().skipped = true;
        ledger.count(Seen.OPERATOR_SKIPS, keys.skip(key, id));
      } else if (choice == 1) {
        ledger.count(Seen.OPERATOR_EDITS, keys.edit(key, id, EDITED.getBytes(UTF_8)));
      } else {
        poison.removeIf(one -> choice == 2 && one.equals(id));
        ledger.count(Seen.OPERATOR_RETRIES, keys.retry(key));
      }
    }
    if (mishap(0.2)) {
      keys.waiting(1).forEach(waiting -> waiting.key().ifPresent(keys::retry));
    }
    StoredKeys.Summary now = keys.summary();
    ledger.count(Seen.STORE_FULL, now.keys() >= maxKeys || now.messages() >= maxMessages);
    later(time.randomDurationUpTo(2_000), this::operate);
  }

  /** A member of the group, from its start to its end. */
  private final class Instance {
    final SimulatedMachine machine = machine("c" + instances.size());
    private final FaultyRetryStore.Client client = store.new Client(machine);
    private final boolean drains;
    boolean leaving;
    long thawed;
    private @Nullable ReliableConsumer consumer;
    private boolean closed;

    Instance(boolean drains, Retry retry) {
      this.drains = drains;
      Connected connected = new Connected(broker.client(machine), CONFIG, _ -> {}).machine(machine);
      ConsumerBuilder builder =
          new ConsumerBuilder(connected, SimulatedBroker.TOPIC, GROUP)
              .concurrency(between(1, 4))
              .maxInMemory(memory, 64 << 20)
              .leaveWithin(time.randomDurationUpTo(500).plusMillis(1))
              .retry(retry.backoff(ofMillis(100), ofSeconds(3)))
              .deadLetters(SimulatedBroker.DEAD_LETTER_TOPIC)
              .retryStore(client, time.randomDurationUpTo(400))
              .maxStored(maxKeys, maxMessages);
      if (parks) {
        // A draining member parks in memory, where the operator would never make room.
        builder.parkKey(!drains && time.chance(0.2) ? 1 : PLENTY);
      }
      if (time.chance(0.2)) { // so that messages also wait at the gate
        builder.rateLimit(between(20, 200));
      }
      if (drains) {
        builder.drainRetryStore(client);
      }
      machine.start(() -> live(builder), machine.name);
    }

    private void live(ConsumerBuilder builder) {
      while (consumer == null) {
        try {
          consumer = join(builder);
        } catch (FaultyRetryStore.Failure _) {
          machine.sleepInVirtualTime(time.randomDurationUpTo(500));
        }
      }
      time.await(() -> leaving, Duration.ofDays(1));
      ledger.note(machine, "closes");
      consumer.close(time.randomDurationUpTo(2_000));
      closed = true;
    }

    private ReliableConsumer join(ConsumerBuilder builder) {
      if (acrossKeys) {
        return builder.startBatchesAcrossKeys(batch, this::handle);
      }
      return batch == 1
          ? builder.start(message -> handle(List.of(message)))
          : builder.startBatches(batch, this::handle);
    }

    void pause(Duration span) {
      if (consumer != null) {
        ledger.note(machine, "pauses for " + span);
        consumer.pause();
        time.schedule(machine, span, consumer::resume);
      }
    }

    boolean isAtWork() {
      return machine.alive && !leaving && !time.isFrozen(machine);
    }

    boolean isGone() {
      return !machine.alive || (closed && !time.hasWaitingThreads(machine));
    }

    private void handle(List<Received> messages) {
      machine.throwIfCrashed();
      boolean stored = !messages.getFirst().text().equals(SENT);
      List<Copy> copies = messages.stream().map(one -> ledger.copy(one.headers())).toList();
      List<Call> calls = copies.stream().map(copy -> call(copy, stored)).toList();
      ledger.note(machine, "begins " + copies + (stored ? " from the store" : ""));
      ledger.count(Seen.BATCH_FROM_THE_STORE, stored && messages.size() > 1);
      ledger.count(
          Seen.BATCH_ACROSS_KEYS, messages.stream().map(Received::key).distinct().count() > 1);
      ledger.count(Seen.DRAINING_MEMBER_RUNS_A_KEY, stored && drains);
      ledger.began(calls);
      try {
        machine.sleepInVirtualTime(time.randomDurationUpTo(mishap(0.05) ? 2_000 : 30));
        ledger.count(
            Seen.PAUSE_DURING_A_STORED_CALL, stored && consumer != null && consumer.isPaused());
        messages.forEach(message -> failAsPlanned(message, stored));
        if (stored && mishap(0.2)) { // it may meet the removal of the last row
          send(copies.getFirst().sent().key);
          machine.sleepInVirtualTime(time.randomDurationUpTo(5));
        }
        ledger.note(machine, "has done " + copies);
        calls.forEach(ledger::succeeded);
        if (stored) {
          copies.forEach(client::succeeded);
        }
        if (stored && mishap(0.05)) {
          later(Duration.ZERO, () -> disturb(machine));
        }
      } finally {
        ledger.ended(calls);
      }
    }

    private Call call(Copy copy, boolean stored) {
      return new Call(
          machine, copy.sent(), stored ? client.begins(copy) : () -> broker.holds(machine, copy));
    }

    private void failAsPlanned(Received message, boolean stored) {
      if (poison.contains(message.id()) && !message.text().equals(EDITED)) {
        throw new Unprocessable("never succeeds, on purpose");
      }
      boolean fails = time.nowNanos() < failing.getOrDefault(message.id(), 0L);
      if (fails && message.id().hashCode() % 3 == 0) {
        ledger.count(Seen.POSTPONED_IN_THE_STORE, stored);
        throw new Postponed("on purpose");
      }
      if (fails || mishap(message.key().isEmpty() ? 0.5 : 0.1)) {
        throw new IllegalStateException("fails on purpose");
      }
    }
  }
}
