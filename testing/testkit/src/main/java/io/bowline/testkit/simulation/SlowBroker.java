// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.message.Message;
import io.bowline.producer.Order;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendReport;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.Connected;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A burst to a broker that is only slow: each message must be confirmed, and stored once. The
 * broker stores one message after another, and needs twice the default confirm timeout for all. Its
 * client counts that timeout from the hand-over, so the producer has to limit its sends in flight.
 */
final class SlowBroker implements Transport {
  private static final TransportConfig CONFIG =
      TransportConfig.of(BrokerAddress.parse("memory://slow"));

  private final SimulatedSystem system;
  private final VirtualTime time;
  private final SimulatedMachine machine;
  private final long nanosPerSend;
  private final boolean pipelines;
  private final Set<String> stored = new HashSet<>();
  private int copies;
  private int ended;
  private long busyUntil;
  private boolean over;

  SlowBroker(SimulatedSystem system) {
    this.system = system;
    this.time = system.time;
    this.machine = system.machine("bursting");
    this.nanosPerSend = time.upTo(100).plusMillis(100).toNanos();
    this.pipelines = time.chance(0.5);
  }

  void play() {
    system.ledger.episode("slow brokers");
    machine.start(this::burst, machine.name);
    system.must(() -> over, Duration.ofMinutes(3), "the burst to a slow broker ends");
  }

  private void burst() {
    long count = 2 * CONFIG.confirmTimeout().toNanos() / nanosPerSend;
    Keys keys = new Keys(time);
    boolean ownKeys = time.chance(0.5);
    ReliableProducer producer =
        new ProducerBuilder(
                new Connected(this, CONFIG, opened -> {}).machine(machine), machine.name)
            .order(pipelines ? Order.PIPELINED : Order.STRICT)
            .open();
    for (int i = 0; i < count; i++) {
      String key = ownKeys ? "k" + i : keys.next();
      Message message = Message.to("bulk").id("bulk-" + i).key(key).text("work");
      var unused = producer.send(message).whenComplete((receipt, failure) -> ended++);
    }
    time.await(() -> ended == count, Duration.ofDays(1));
    SendReport report = producer.close(Duration.ofSeconds(1));
    if (report.confirmed() != count) {
      system.ledger.wrong(
          "%d sends are UNKNOWN and %d REJECTED while the broker is only slow"
              .formatted(report.unknown(), report.rejected()));
    }
    if (copies > 0) {
      system.ledger.wrong(copies + " messages are sent again while the broker is only slow");
    }
    over = true;
  }

  @Override
  public CompletableFuture<Receipt> send(Outgoing message) {
    CompletableFuture<Receipt> answer = new CompletableFuture<>();
    busyUntil = Math.max(busyUntil, time.nanos()) + nanosPerSend;
    Duration wait = Duration.ofNanos(busyUntil - time.nanos());
    system.ledger.note(machine.name, "hands over " + message.messageId() + ", to wait " + wait);
    copies += stored.add(message.messageId()) ? 0 : 1;
    Receipt receipt = new Receipt(message.messageId(), message.topic(), message.lane(), "?");
    time.after(machine, wait, () -> answer.complete(receipt));
    boolean hasty = system.broker.has(IsolationFlaw.TIMES_OUT_WHILE_IT_ANSWERS);
    Duration timeout = hasty ? Duration.ofNanos(2 * nanosPerSend) : CONFIG.confirmTimeout();
    if (wait.compareTo(timeout) > 0) {
      TransportException late = new TransportException(Verdict.UNKNOWN, "no confirm in time");
      time.after(machine, timeout, () -> answer.completeExceptionally(late));
    }
    return answer;
  }

  @Override
  public boolean keepsPipelinedOrder() {
    return pipelines;
  }

  @Override
  public int lanes(String topic) {
    return SimulatedSystem.LANES;
  }

  @Override
  public Subscription subscribe(SubscriptionSpec spec, LaneListener lanes) {
    throw new UnsupportedOperationException("The burst to a slow broker is not read");
  }

  @Override
  public BrokerAdmin admin() {
    throw new UnsupportedOperationException("A slow broker has every topic");
  }

  @Override
  public void close() {}
}
