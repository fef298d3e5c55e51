// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.Message;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.producer.ProducerBuilder;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.engine.Connected;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A relay with the in-memory broker leaves the outbox of a real broker as it is, since whatever it
 * sent would be lost when its process ends.
 */
final class RelayInMemoryHoldTest {
  private final ScriptedTransport real = new ScriptedTransport().topic("orders", 1).identified();
  private final ScriptedTransport memory = new ScriptedTransport().topic("orders", 1);
  private final Placements placements = new Placements();
  private final List<OutboxRelay> relays = new ArrayList<>();

  private static final class Placements implements PlacementStore {
    final AtomicInteger reads = new AtomicInteger();
    volatile List<TopicBrokerPlacement> all = List.of();
    volatile boolean ofDurableFile;

    @Override
    public List<TopicBrokerPlacement> read(TopicBrokerPlacement.GroupOrOutbox owner) {
      reads.incrementAndGet();
      return all;
    }

    @Override
    public List<TopicBrokerPlacement> readAll() {
      return all;
    }

    @Override
    public boolean compareAndSet(
        @Nullable TopicBrokerPlacement expected, TopicBrokerPlacement next) {
      all = List.of(next);
      return true;
    }

    @Override
    public boolean servesAnyRealBroker() {
      return ofDurableFile;
    }
  }

  /** One message waits, and a scheduled one is due. */
  private final class WaitingOutbox extends EmptyOutbox implements PlacementStore.Source {
    final AtomicInteger releases = new AtomicInteger();

    @Override
    public Standing beat(String relay, Duration lease) {
      return new Standing(List.of(new LaneLease(0, relay, 1)), 1, 0);
    }

    @Override
    public List<Integer> ready(String relay) {
      return List.of(0);
    }

    @Override
    public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
      return pageOf(List.of(new OutboxRow(1, 0, Message.to("orders").key("k").id("m1"))), lanes);
    }

    @Override
    public Duration overdue() {
      return Duration.ofSeconds(1);
    }

    @Override
    public int releaseDue() {
      releases.incrementAndGet();
      return 0;
    }

    @Override
    public Optional<PlacementStore> placements() {
      return Optional.of(placements);
    }
  }

  @AfterEach
  void close() {
    relays.forEach(relay -> relay.close(Duration.ZERO));
  }

  private OutboxRelay start(OutboxStore outbox, Connected broker) {
    OutboxRelay relay = OutboxRelay.of(outbox, new ProducerBuilder(broker, "shop")).start();
    relays.add(relay);
    return relay;
  }

  private void sendToRealBroker() throws InterruptedException {
    OutboxRelay relay = start(new WaitingOutbox(), real.connected());
    real.nextSend();
    relay.close(Duration.ZERO);
  }

  private void awaitFurtherChecksOrASend() {
    int reads = placements.reads.get();
    Await.until(
        "it has read the record again, or has sent",
        () -> placements.reads.get() > reads + 1 || memory.sendsWaiting() > 0);
  }

  @ParameterizedTest(name = "of a durable producer: {0}")
  @ValueSource(booleans = {false, true})
  void itTakesNothingFromTheOutboxOfARealBrokerEvenIfAChangeIsAccepted(boolean ofDurableFile)
      throws InterruptedException {
    placements.ofDurableFile = ofDurableFile;
    sendToRealBroker();
    List<TopicBrokerPlacement> recorded = placements.all;
    Connected broker = memory.connectedInMemory();
    broker.state().acceptChange(true);
    WaitingOutbox outbox = new WaitingOutbox();

    OutboxRelay relay = start(outbox, broker);
    String brokers = "on scripted://test, and this instance uses memory://test";
    Await.until(
        "health names both brokers, or it has sent",
        () -> relay.health().toString().contains(brokers) || memory.sendsWaiting() > 0);
    awaitFurtherChecksOrASend();

    assertEquals(0, memory.sendsWaiting(), "messages sent");
    assertEquals(0, outbox.releases.get(), "releases of scheduled messages");
    assertEquals(recorded, placements.all);
  }

  @Test
  void itServesAnOutboxThatNoRealBrokerHasUsedAndRecordsNothing() throws InterruptedException {
    WaitingOutbox outbox = new WaitingOutbox();

    start(outbox, memory.connectedInMemory());

    assertEquals("m1", memory.nextSend().message().messageId());
    Await.until("it releases scheduled messages", () -> outbox.releases.get() > 0);
    assertTrue(placements.all.isEmpty(), placements.all::toString);
  }
}
