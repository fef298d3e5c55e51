// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.ProducerBuilder;
import io.bowline.testkit.memory.InMemoryOutboxStore;
import io.bowline.transport.Transport;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** How long the last relay sends at its close, if its broker takes ten messages a second. */
final class ClosingRelayTest {
  private final SimulatedSystem system = new SimulatedSystem(Simulation.of(1));
  private final VirtualTimeScheduler time = system.time;
  private final SimulatedMachine machine = system.newMachine("job");
  private final InMemoryOutboxStore outbox =
      new InMemoryOutboxStore("invoices", system.newMachine("the database").newClock());
  private final AtomicInteger sendsUntilSilence = new AtomicInteger(Integer.MAX_VALUE);

  @AfterEach
  void end() {
    time.crash(machine);
  }

  private Transport slowBroker() {
    system.faultRates.endFaults();
    SimulatedTransport client = new SimulatedTransport(system.broker, machine, system.faultRates);
    return Proxies.replacing(
        Transport.class,
        Proxies.replacing(Transport.class, client, "keepsPipelinedOrder", (_, _) -> false),
        "handOver",
        (_, original) -> {
          if (sendsUntilSilence.getAndDecrement() > 0) {
            time.schedule(machine, Duration.ofMillis(100), new FutureTask<>(original));
          }
          return true;
        });
  }

  /** Returns how long the close has taken, in virtual time. */
  private Duration runJob(int messages, Consumer<OutboxRelay> close) {
    outbox.append(
        IntStream.range(0, messages)
            .mapToObj(n -> Message.to(SimulatedBroker.TOPIC).key("anna").id("" + n).text("due"))
            .toList());
    ProducerBuilder producer =
        new ProducerBuilder(system.toConnected(slowBroker(), machine), "invoices");
    OutboxRelay relay = OutboxRelay.of(outbox, producer).start();
    long begun = time.nowNanos();
    CompletableFuture<Long> ended = new CompletableFuture<>();
    machine.start(
        () -> {
          close.accept(relay);
          ended.complete(time.nowNanos());
        },
        "closing");
    assertTrue(time.runUntil(ended::isDone, Duration.ofMinutes(5)));
    return Duration.ofNanos(ended.join() - begun);
  }

  @Test
  void itGoesOnWhileMessagesAreConfirmed() {
    runJob(150, OutboxRelay::close);
    assertEquals(0, outbox.pending().rows());
  }

  @Test
  void itEndsBeforeAPlatformKillsItThoughItIsStillSending() {
    assertTrue(runJob(1_000, OutboxRelay::close).toSeconds() <= 26);
    assertTrue(outbox.pending().rows() > 0);
  }

  @Test
  void itEndsTenSecondsAfterItsLastConfirm() {
    sendsUntilSilence.set(10);
    assertTrue(runJob(100, OutboxRelay::close).toSeconds() <= 13);
  }

  @Test
  void itUsesTheTimeThatItIsGivenAndNoMore() {
    Duration took = runJob(1_000, relay -> relay.close(Duration.ofSeconds(60)));
    assertTrue(took.toSeconds() >= 55 && took.toSeconds() <= 60, took::toString);
  }
}
