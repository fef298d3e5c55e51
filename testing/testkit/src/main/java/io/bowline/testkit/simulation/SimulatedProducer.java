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

/** A service that sends its messages; after a crash the next process continues. */
final class SimulatedProducer {
  private final String name;
  private final SimulatedSystem system;
  private final Keys keys;
  private final int window;
  private final Duration deadline;
  private int left;
  private int starts;
  private int sentByThis;
  private Map<String, Integer> numbers = new HashMap<>();
  private @Nullable SimulatedMachine machine;
  private @Nullable SimulatedTransport transport;
  private @Nullable ReliableProducer producer;
  private boolean closed;

  SimulatedProducer(String name, SimulatedSystem system, int messages) {
    this.name = name;
    this.system = system;
    this.left = messages;
    this.keys = new Keys(system.time);
    this.window = 4 + system.time.random().nextInt(60);
    this.deadline = system.time.upTo(10_000);
  }

  void start() {
    SimulatedMachine fresh = system.machine(name + "#" + ++starts);
    SimulatedTransport client = new SimulatedTransport(system.broker, fresh, system.faultRates);
    numbers = new HashMap<>();
    sentByThis = 0;
    ReliableProducer opened =
        system
            .plan
            .producers()
            .apply(
                builder(client, fresh)
                    .window(window, 1 << 20)
                    .maxBlock(Duration.ZERO)
                    .deadline(Duration.ofSeconds(2).plus(deadline))
                    .order(system.faultRates.onlyCuts() ? Order.PIPELINED : Order.STRICT)
                    .retry(Retry.forever().backoff(Duration.ofMillis(10), Duration.ofSeconds(1)))
                    .open());
    machine = fresh;
    transport = client;
    producer = opened;
    fresh.start(() -> work(fresh, client, opened), name);
  }

  private ProducerBuilder builder(SimulatedTransport client, SimulatedMachine fresh) {
    ProducerBuilder builder = new ProducerBuilder(system.connected(client, fresh), name);
    return system.time.chance(0.5)
        ? builder.watermarks(system.time.upTo(500).plusMillis(10))
        : builder;
  }

  private void work(SimulatedMachine on, SimulatedTransport client, ReliableProducer through) {
    on.pass(system.time.upTo(20));
    while (left > 0) {
      if (system.time.chance(0.05)) {
        sendAll(on.name, through);
      } else {
        send(on.name, through);
      }
      int most = window + SimulatedSystem.LANES; // with a watermark for each lane
      system.broker.bounded(on.name + " has sends in flight", client.inFlight(), most);
      if (system.time.chance(0.7)) {
        on.pass(system.time.upTo(system.time.chance(0.1) ? 2_000 : 20));
      }
    }
  }

  private void send(String from, ReliableProducer through) {
    Message message = next(from);
    String id = message.id().orElseThrow();
    var unused =
        through
            .send(message)
            .whenComplete((receipt, failure) -> system.ledger.ended(id, outcome(failure)));
  }

  /** Sends a batch, which may be larger than the window. */
  private void sendAll(String from, ReliableProducer through) {
    List<Message> batch = new ArrayList<>();
    for (int size = Math.min(left, 1 + system.time.random().nextInt(16)); size > 0; size--) {
      batch.add(next(from));
    }
    batch.forEach(message -> system.ledger.inBatch(message.id().orElseThrow()));
    var unused = through.sendAll(batch).thenAccept(result -> ended(batch, result.results()));
  }

  private void ended(List<Message> batch, List<SendResult> results) {
    for (int i = 0; i < batch.size(); i++) {
      system.ledger.ended(batch.get(i).id().orElseThrow(), results.get(i).outcome());
    }
  }

  private Message next(String from) {
    left--;
    String key = system.time.chance(0.1) ? null : keys.next();
    int number = key == null ? 0 : numbers.merge(key, 1, Integer::sum);
    String id = from + "-" + ++sentByThis;
    system.ledger.sent(id, new Ledger.Sent(from, key, number));
    Message message = Message.to(SimulatedBroker.TOPIC).id(id).text("work");
    return key == null ? message : message.key(key);
  }

  static Outcome outcome(@Nullable Throwable failure) {
    if (failure == null) {
      return Outcome.CONFIRMED;
    }
    return failure instanceof SendException known ? known.outcome() : Outcome.UNKNOWN;
  }

  boolean isDone() {
    return left == 0;
  }

  /**
   * Crashes the producer's process wherever it is; another process sends the remaining messages.
   */
  void crash() {
    SimulatedMachine now = machine;
    if (now != null && now.alive && left > 0) {
      system.ledger.note(now.name, "crashes");
      system.ledger.producerCrashed(now.name);
      system.time.crash(now);
      system.later(system.time.upTo(1_000), this::start);
    }
  }

  void cut() {
    SimulatedMachine now = machine;
    SimulatedTransport client = transport;
    if (now != null && client != null && now.alive) {
      system.ledger.note(now.name, "is cut off");
      client.cut();
    }
  }

  void close() {
    SimulatedMachine now = machine;
    ReliableProducer through = producer;
    if (now != null && through != null) {
      now.start(() -> close(now, through), name);
    }
  }

  private void close(SimulatedMachine now, ReliableProducer through) {
    SendReport report = through.close(Duration.ofSeconds(1));
    long reported = report.confirmed() + report.rejected() + report.unknown();
    if (reported != sentByThis) {
      system.ledger.wrong(now.name + " sent " + sentByThis + ", but reported " + reported);
    }
    closed = true;
  }

  boolean isClosed() {
    return closed;
  }
}
