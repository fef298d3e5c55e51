// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import io.bowline.message.Message;
import io.bowline.producer.Order;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.SendReport;
import io.bowline.transport.BrokerAddress;
import io.bowline.transport.BrokerAdmin;
import io.bowline.transport.LaneListener;
import io.bowline.transport.Outgoing;
import io.bowline.transport.Receipt;
import io.bowline.transport.Subscription;
import io.bowline.transport.SubscriptionSpec;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportConfig;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A burst to a broker that is only slow: each message must be confirmed, and stored once. The
 * broker stores one message after another, and needs twice the default confirm timeout for all. Its
 * client counts that timeout from the hand-over, so the producer has to limit its sends in flight.
 */
final class SlowBrokerScenario implements Transport {
  private static final TransportConfig CONFIG =
      TransportConfig.of(BrokerAddress.parse("memory://slow"));

  private final SimulatedSystem system;
  private final VirtualTimeScheduler time;
  private final SimulatedMachine machine;
  private final long nanosPerSend;
  private final boolean pipelined;
  private final Set<String> storedIds = new HashSet<>();
  private int duplicateCount;
  private int completedSends;
  private long busyUntilNanos;
  private boolean scenarioEnded;

  SlowBrokerScenario(SimulatedSystem system) {
    this.system = system;
    this.time = system.time;
    this.machine = system.newMachine("bursting");
    this.nanosPerSend = time.randomDurationUpTo(100).plusMillis(100).toNanos();
    this.pipelined = time.chance(0.5);
  }

  void runScenario() {
    system.ledger.recordScenarioStart("slow brokers");
    machine.start(this::sendBurstAndCheck, machine.name);
    system.expectEventually(
        () -> scenarioEnded, Duration.ofMinutes(3), "the burst to a slow broker ends");
  }

  private void sendBurstAndCheck() {
    long count = 2 * CONFIG.confirmTimeout().toNanos() / nanosPerSend;
    RandomKeyGenerator keys = new RandomKeyGenerator(time);
    boolean ownKeys = time.chance(0.5);
    ReliableProducer producer =
        new ProducerBuilder(new Connected(this, CONFIG, _ -> {}).machine(machine), machine.name)
            .order(pipelined ? Order.PIPELINED : Order.STRICT)
            .open();
    for (int i = 0; i < count; i++) {
      String key = ownKeys ? "k" + i : keys.next();
      Message message = Message.to("bulk").id("bulk-" + i).key(key).text("work");
      var _ = producer.send(message).whenComplete((_, _) -> completedSends++);
    }
    time.await(() -> completedSends == count, Duration.ofDays(1));
    SendReport report = producer.close(Duration.ofSeconds(1));
    if (report.confirmed() != count) {
      system.ledger.recordViolation(
          "%d sends are UNKNOWN and %d REJECTED while the broker is only slow"
              .formatted(report.unknown(), report.rejected()));
    }
    if (duplicateCount > 0) {
      system.ledger.recordViolation(
          duplicateCount + " messages are sent again while the broker is only slow");
    }
    scenarioEnded = true;
  }

  @Override
  public CompletableFuture<Receipt> send(Outgoing message) {
    CompletableFuture<Receipt> answer = new CompletableFuture<>();
    busyUntilNanos = Math.max(busyUntilNanos, time.nowNanos()) + nanosPerSend;
    Duration wait = Duration.ofNanos(busyUntilNanos - time.nowNanos());
    system.ledger.logEvent(machine.name, "hands over " + message.messageId() + ", to wait " + wait);
    duplicateCount += storedIds.add(message.messageId()) ? 0 : 1;
    Receipt receipt = new Receipt(message.messageId(), message.topic(), message.lane(), "?");
    time.schedule(machine, wait, () -> answer.complete(receipt));
    boolean hasty = system.broker.hasFlaw(SimulatedTransportFlaw.TIMES_OUT_WHILE_IT_ANSWERS);
    Duration timeout = hasty ? Duration.ofNanos(2 * nanosPerSend) : CONFIG.confirmTimeout();
    if (wait.compareTo(timeout) > 0) {
      TransportException late = new TransportException(Verdict.UNKNOWN, "no confirm in time");
      time.schedule(machine, timeout, () -> answer.completeExceptionally(late));
    }
    return answer;
  }

  @Override
  public boolean keepsPipelinedOrder() {
    return pipelined;
  }

  @Override
  public int lanes(String topic) {
    return SimulatedSystem.LANES;
  }

  @Override
  public Subscription subscribe(SubscriptionSpec spec, LaneListener laneListener) {
    throw new UnsupportedOperationException("The burst to a slow broker is not read");
  }

  @Override
  public BrokerAdmin admin() {
    throw new UnsupportedOperationException("A slow broker has every topic");
  }

  @Override
  public void close() {}
}
