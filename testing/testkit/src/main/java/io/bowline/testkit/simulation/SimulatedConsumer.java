// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.transport.TransportException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A simulated service that consumes as a member of the group. After a crash or restart, a new
 * simulated process replaces it.
 */
final class SimulatedConsumer {
  /** A call that had its thread before a change of the concurrency starts within this time. */
  private static final Duration CHANGE_APPLIES_WITHIN = Duration.ofMillis(100);

  private final String name;
  private final SimulatedSystem system;
  private final int concurrency;
  private final int maxInMemory;
  private int startCount;
  private @Nullable SimulatedMachine machine;
  private @Nullable SimulatedTransport transport;
  private @Nullable ReliableConsumer consumer;
  private boolean closed;

  SimulatedConsumer(String name, SimulatedSystem system) {
    this.name = name;
    this.system = system;
    this.concurrency = 1 + system.time.random().nextInt(5);
    this.maxInMemory = 2 + system.time.random().nextInt(30);
  }

  void start() {
    SimulatedMachine fresh = system.newMachine(name + "#" + ++startCount);
    SimulatedTransport client = new SimulatedTransport(system.broker, fresh, system.faultRates);
    machine = fresh;
    transport = client;
    consumer = null;
    fresh.start(() -> joinWithRetries(fresh, client), name);
  }

  private void joinWithRetries(SimulatedMachine process, SimulatedTransport client) {
    FlakyHandler handling = new FlakyHandler(process);
    while (consumer == null) {
      try {
        consumer = consumerBuilder(process, client).start(handling::handle);
        handling.scheduleLimitChange(consumer);
      } catch (TransportException _) {
        process.sleepInVirtualTime(system.time.randomDurationUpTo(500));
      }
    }
  }

  private ConsumerBuilder consumerBuilder(SimulatedMachine process, SimulatedTransport client) {
    ConsumerBuilder builder =
        new ConsumerBuilder(
                system.toConnected(system.settings.members().apply(client), process),
                SimulatedBroker.TOPIC,
                "group")
            .concurrency(concurrency)
            .maxInMemory(maxInMemory, 1 << 20)
            .leaveWithin(Duration.ofMillis(500))
            .retry(Retry.attempts(4).backoff(Duration.ofMillis(10), Duration.ofMillis(500)))
            .deadLetters(SimulatedBroker.DEAD_LETTER_TOPIC)
            .onGap(gap -> system.ledger.onGapReported(process.name, gap, system.gapStore != null));
    return system.gapStore == null ? builder : builder.gapStore(system.gapStore);
  }

  /** The handler of one process: sometimes slow, sometimes failing, before or after its effect. */
  private final class FlakyHandler {
    private final SimulatedMachine process;
    private final Set<String> keysInProgress = new HashSet<>();
    private int runningHandlers;
    private int allowedHandlers = concurrency;

    FlakyHandler(SimulatedMachine process) {
      this.process = process;
    }

    void scheduleLimitChange(ReliableConsumer member) {
      Duration delay =
          system.time.randomDurationUpTo(1_000).plus(CHANGE_APPLIES_WITHIN.multipliedBy(2));
      system.time.schedule(process, delay, () -> changeLimits(member));
    }

    /** Draws new limits as long as faults occur; the last ones stay. */
    private void changeLimits(ReliableConsumer member) {
      if (system.faultRates.haveFaultsEnded()) {
        return;
      }
      int calls = 1 + system.time.random().nextInt(8);
      allowedHandlers = Math.max(allowedHandlers, calls);
      member.setConcurrency(calls);
      system.time.schedule(process, CHANGE_APPLIES_WITHIN, () -> allowedHandlers = calls);
      if (system.time.chance(0.3)) {
        member.setRateLimit(5 + system.time.random().nextInt(100));
      } else {
        member.removeRateLimit();
      }
      system.ledger.logEvent(
          process.name, "has concurrency " + calls + " and rate limit " + member.rateLimit());
      scheduleLimitChange(member);
    }

    void handle(Received message) {
      process.throwIfCrashed();
      String key = message.key().orElse(null);
      runningHandlers++;
      system.broker.recordViolationIfAbove(
          process.name + " runs handlers", runningHandlers, allowedHandlers);
      if (key != null && !keysInProgress.add(key)) {
        system.ledger.recordViolation(process.name + " runs two handlers of key " + key);
      }
      try {
        simulateWork(message);
      } finally {
        runningHandlers--;
        keysInProgress.remove(key);
      }
    }

    private void simulateWork(Received message) {
      VirtualTimeScheduler time = system.time;
      system.ledger.logEvent(
          process.name, "begins " + message.id() + ", attempt " + message.attempt());
      if (time.chance(0.6)) {
        process.sleepInVirtualTime(time.randomDurationUpTo(time.chance(0.05) ? 2_000 : 30));
      }
      if (!system.faultRates.haveFaultsEnded() && time.chance(0.1)) {
        throw new IllegalStateException("failed before its effect, on purpose");
      }
      if (message.id().hashCode() % 23 == 0) {
        throw new Unprocessable("never succeeds, on purpose");
      }
      system.ledger.recordEffect(message.id(), process.name);
      if (time.chance(0.2)) {
        process.sleepInVirtualTime(time.randomDurationUpTo(20));
      }
      if (!system.faultRates.haveFaultsEnded() && time.chance(0.05)) {
        throw new IllegalStateException("failed after its effect, on purpose");
      }
    }
  }

  /** Crashes the consumer's process wherever it is; the broker notices that later. */
  void crash() {
    SimulatedMachine now = machine;
    if (now != null && now.alive) {
      system.ledger.logEvent(now.name, "crashes");
      system.time.crash(now);
      system.schedule(
          system.time.randomDurationUpTo(3_000), () -> system.broker.dropMembersOf(now));
      system.schedule(system.time.randomDurationUpTo(2_000), this::start);
    }
  }

  void cutConnection() {
    SimulatedTransport client = transport;
    if (client != null) {
      client.cutConnection();
    }
  }

  /** Closes the consumer gracefully, and starts a new process after a random delay. */
  void restart() {
    leaveGroup(() -> system.schedule(system.time.randomDurationUpTo(500), this::start));
  }

  void close() {
    if (consumer == null) {
      closed = true;
    }
    leaveGroup(() -> closed = true);
  }

  private void leaveGroup(Runnable afterClose) {
    SimulatedMachine now = machine;
    ReliableConsumer member = consumer;
    if (now != null && member != null && now.alive) {
      consumer = null;
      Duration longest = system.time.randomDurationUpTo(1_000);
      now.start(
          () -> {
            system.ledger.logEvent(now.name, "closes: " + member.close(longest));
            afterClose.run();
          },
          name);
    }
  }

  boolean isClosed() {
    return closed;
  }
}
