// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.message.Message;
import io.bowline.producer.Order;
import io.bowline.producer.Outcome;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendException;
import io.bowline.producer.SendReport;
import io.bowline.producer.SendResult;
import io.bowline.retry.Retry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A simulated service that sends a fixed number of messages. After a crash, a new simulated process
 * sends the rest.
 */
final class SimulatedProducer {
  private final String name;
  private final SimulatedSystem system;
  private final RandomKeyGenerator keyGenerator;
  private final int windowMessages;
  private final Duration extraSendDeadline;
  private int messagesLeft;
  private int startCount;
  private int sentByCurrentProcess;
  private Map<String, Integer> lastNumberByKey = new HashMap<>();
  private @Nullable SimulatedMachine machine;
  private @Nullable SimulatedTransport transport;
  private @Nullable ReliableProducer producer;
  private boolean closed;

  SimulatedProducer(String name, SimulatedSystem system, int messages) {
    this.name = name;
    this.system = system;
    this.messagesLeft = messages;
    this.keyGenerator = new RandomKeyGenerator(system.time);
    this.windowMessages = 4 + system.time.random().nextInt(60);
    this.extraSendDeadline = system.time.randomDurationUpTo(10_000);
  }

  void start() {
    SimulatedMachine fresh = system.newMachine(name + "#" + ++startCount);
    SimulatedTransport client = new SimulatedTransport(system.broker, fresh, system.faultRates);
    lastNumberByKey = new HashMap<>();
    sentByCurrentProcess = 0;
    ReliableProducer opened =
        system
            .settings
            .producers()
            .apply(
                producerBuilder(client, fresh)
                    .window(windowMessages, 1 << 20)
                    .maxBlock(Duration.ZERO)
                    .deadline(Duration.ofSeconds(2).plus(extraSendDeadline))
                    .order(
                        system.faultRates.sendsFailOnlyByDisconnect()
                            ? Order.PIPELINED
                            : Order.STRICT)
                    .retry(Retry.forever().backoff(Duration.ofMillis(10), Duration.ofSeconds(1)))
                    .open());
    machine = fresh;
    transport = client;
    producer = opened;
    fresh.start(() -> sendRemaining(fresh, client, opened), name);
  }

  private ProducerBuilder producerBuilder(SimulatedTransport client, SimulatedMachine process) {
    ProducerBuilder builder = new ProducerBuilder(system.toConnected(client, process), name);
    return system.time.chance(0.5)
        ? builder.watermarks(system.time.randomDurationUpTo(500).plusMillis(10))
        : builder;
  }

  private void sendRemaining(
      SimulatedMachine process, SimulatedTransport client, ReliableProducer sender) {
    process.sleepInVirtualTime(system.time.randomDurationUpTo(20));
    while (messagesLeft > 0) {
      if (system.time.chance(0.05)) {
        sendBatch(process.name, sender);
      } else {
        sendOne(process.name, sender);
      }
      // Each lane may also have a watermark in flight.
      int most = windowMessages + SimulatedSystem.LANES;
      system.broker.recordViolationIfAbove(
          process.name + " has sends in flight", client.inFlightCount(), most);
      if (system.time.chance(0.7)) {
        process.sleepInVirtualTime(
            system.time.randomDurationUpTo(system.time.chance(0.1) ? 2_000 : 20));
      }
    }
  }

  private void sendOne(String processName, ReliableProducer sender) {
    Message message = nextMessage(processName);
    String id = message.id().orElseThrow();
    var _ =
        sender
            .send(message)
            .whenComplete((_, failure) -> system.ledger.recordOutcome(id, toOutcome(failure)));
  }

  /** Sends a batch, which may be larger than the window. */
  private void sendBatch(String processName, ReliableProducer sender) {
    List<Message> batch = new ArrayList<>();
    for (int size = Math.min(messagesLeft, 1 + system.time.random().nextInt(16));
        size > 0;
        size--) {
      batch.add(nextMessage(processName));
    }
    batch.forEach(message -> system.ledger.recordSentInBatch(message.id().orElseThrow()));
    var _ = sender.sendAll(batch).thenAccept(result -> recordOutcomes(batch, result.results()));
  }

  private void recordOutcomes(List<Message> batch, List<SendResult> results) {
    for (int i = 0; i < batch.size(); i++) {
      system.ledger.recordOutcome(batch.get(i).id().orElseThrow(), results.get(i).outcome());
    }
  }

  private Message nextMessage(String processName) {
    messagesLeft--;
    String key = system.time.chance(0.1) ? null : keyGenerator.next();
    int number = key == null ? 0 : lastNumberByKey.merge(key, 1, Integer::sum);
    String id = processName + "-" + ++sentByCurrentProcess;
    system.ledger.recordSent(id, new SimulationLedger.SentMessage(processName, key, number));
    Message message = Message.to(SimulatedBroker.TOPIC).id(id).text("work");
    return key == null ? message : message.key(key);
  }

  static Outcome toOutcome(@Nullable Throwable failure) {
    if (failure == null) {
      return Outcome.CONFIRMED;
    }
    return failure instanceof SendException known ? known.outcome() : Outcome.UNKNOWN;
  }

  boolean hasSentAllMessages() {
    return messagesLeft == 0;
  }

  /**
   * Crashes the producer's process wherever it is; another process sends the remaining messages.
   */
  void crash() {
    SimulatedMachine now = machine;
    if (now != null && now.alive && messagesLeft > 0) {
      system.ledger.logEvent(now.name, "crashes");
      system.ledger.onProducerCrashed(now.name);
      system.time.crash(now);
      system.schedule(system.time.randomDurationUpTo(1_000), this::start);
    }
  }

  void cutConnection() {
    SimulatedMachine now = machine;
    SimulatedTransport client = transport;
    if (now != null && client != null && now.alive) {
      system.ledger.logEvent(now.name, "is cut off");
      client.cutConnection();
    }
  }

  void close() {
    SimulatedMachine now = machine;
    ReliableProducer through = producer;
    if (now != null && through != null) {
      now.start(() -> closeAndCheckReport(now, through), name);
    }
  }

  private void closeAndCheckReport(SimulatedMachine process, ReliableProducer sender) {
    SendReport report = sender.close(Duration.ofSeconds(1));
    long reported = report.confirmed() + report.rejected() + report.unknown();
    if (reported != sentByCurrentProcess) {
      system.ledger.recordViolation(
          process.name + " sent " + sentByCurrentProcess + ", but reported " + reported);
    }
    closed = true;
  }

  boolean isClosed() {
    return closed;
  }
}
