// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.message.Message;
import io.bowline.producer.ProducerBuilder;
import io.bowline.transport.Await;
import io.bowline.transport.ScriptedTransport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A relay uses few threads, and none of them makes one destination wait for another. */
final class RelayThreadsTest {
  /** Has one lane, which is leased to the relay under test. */
  private static final class LeasedOutbox extends EmptyOutbox {
    final List<OutboxRow> rows = new CopyOnWriteArrayList<>();
    private final AtomicLong ids = new AtomicLong();

    void commitTo(List<String> topics) {
      rows.addAll(topics.stream().map(this::newRow).toList());
    }

    private OutboxRow newRow(String topic) {
      long id = ids.incrementAndGet();
      return new OutboxRow(id, 0, Message.to(topic).key("k" + id).id("m" + id).text("x"));
    }

    @Override
    public Standing beat(String relay, Duration lease) {
      return new Standing(List.of(new LaneLease(0, relay, 1)), 1, 0);
    }

    @Override
    public List<Integer> ready(String relay) {
      return rows.isEmpty() ? List.of() : List.of(0);
    }

    @Override
    public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
      return pageOf(rows, lanes);
    }

    @Override
    public Set<LaneLease> finishMessages(Map<LaneLease, Map<Long, String>> confirmed) {
      confirmed.values().forEach(sent -> rows.removeIf(row -> sent.containsKey(row.id())));
      return Set.of();
    }
  }

  private final ScriptedTransport broker = new ScriptedTransport();
  private final ProducerBuilder producer = new ProducerBuilder(broker.connected(), "trades");

  private void blockSendsExceptTo(String healthy, CompletableFuture<?> until) {
    broker.sending(sent -> {
      if (!sent.message().topic().equals(healthy)) {
        until.join();
      }
      return CompletableFuture.completedFuture(ScriptedTransport.receipt(sent.message()));
    });
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 4})
  void destinationsThatBlockInTheClientHoldUpNoOther(int threads) {
    List<String> topics = List.of("a", "b", "c", "d", "e", "healthy");
    topics.forEach(topic -> broker.topic(topic, 1));
    LeasedOutbox outbox = new LeasedOutbox();
    CompletableFuture<Boolean> recovered = new CompletableFuture<>();
    blockSendsExceptTo("healthy", CompletableFuture.completedFuture(true));
    OutboxRelay relay = OutboxRelay.of(outbox, producer).threads(threads).start();
    try (relay) {
      outbox.commitTo(topics);
      Await.until("the producer knows all topics", outbox.rows::isEmpty);
      blockSendsExceptTo("healthy", recovered);
      try {
        outbox.commitTo(topics);
        Await.until("the healthy row of that read is deleted", () -> outbox.rows.size() == 5);
        outbox.commitTo(List.of("healthy"));
        Await.until("a later row is deleted", () -> outbox.rows.size() == 5);
      } finally {
        recovered.complete(true);
      }
      Await.until("the blocked rows are deleted", outbox.rows::isEmpty);
    }
  }

  @Test
  void anIdleRelayKeepsThreeThreads() {
    String name = UUID.randomUUID().toString();
    EmptyOutbox outbox =
        new EmptyOutbox() {
          @Override
          public String name() {
            return name;
          }
        };
    try (OutboxRelay relay = OutboxRelay.of(outbox, producer).start()) {
      Await.until("it has started", () -> relay.health().reasons().isEmpty());
      Await.until(
          "three threads are left",
          () ->
              Thread.getAllStackTraces().keySet().stream()
                      .filter(thread -> thread.getName().endsWith(name))
                      .count()
                  == 3);
      assertEquals(OutboxHealth.Status.UP, relay.health().status());
    }
  }
}
