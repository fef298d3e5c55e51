// SPDX-License-Identifier: Apache-2.0
package io.bowline.outbox.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.engine.machine.Machine;
import io.bowline.message.Message;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.outbox.EmptyOutbox;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LanePages;
import io.bowline.outbox.LaneSeek;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.OutboxStore;
import io.bowline.outbox.Parked;
import io.bowline.outbox.Pending;
import io.bowline.outbox.Standing;
import io.bowline.outbox.engine.lane.OneLaneOutbox;
import io.bowline.producer.ProducerBuilder;
import io.bowline.report.SentMark.SentChain;
import io.bowline.transport.Await;
import io.bowline.transport.Receipt;
import io.bowline.transport.ScriptedTransport;
import io.bowline.transport.SendCallback;
import io.bowline.transport.Transport;
import io.bowline.transport.TransportException;
import io.bowline.transport.Verdict;
import io.bowline.transport.engine.Connected;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A relay with its own threads, whose outbox begins with one message. */
final class RelayEngineTest {
  private static final Message MESSAGE = Message.to("orders").key("k").id("m1");

  private final ScriptedTransport broker = new ScriptedTransport().topic("orders", 1).identified();
  private final List<OutboxRow> rows =
      new CopyOnWriteArrayList<>(List.of(new OutboxRow(1, 0, MESSAGE)));
  private final AtomicInteger refusals = new AtomicInteger(3);
  private @Nullable OutboxRelay started;

  /** Leases its lane to any relay. */
  private class OneRow extends EmptyOutbox {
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
      return pageOf(List.copyOf(rows), lanes);
    }

    @Override
    public Set<LaneLease> finishMessages(Map<LaneLease, Map<Long, String>> confirmed) {
      confirmed.values().forEach(sent -> rows.removeIf(row -> sent.containsKey(row.id())));
      return Set.of();
    }
  }

  private OutboxRelay start(OutboxStore store) {
    started = OutboxRelay.of(store, new ProducerBuilder(broker.connected(), "trades")).start();
    return started;
  }

  @AfterEach
  void close() {
    if (started != null) {
      started.close(Duration.ZERO);
    }
  }

  @Test
  void aClosingThatGivesUpAMessageSaysSoAndKeepsItsRow() throws InterruptedException {
    OutboxRelay relay = start(new OneRow());
    broker.nextSend();
    assertFalse(relay.close(Duration.ZERO));
    assertEquals(1, rows.size());
  }

  @Test
  void aClosingWithdrawsTheMessageThatItGivesUpFromTheTransport() throws InterruptedException {
    List<SendCallback> attempts = new CopyOnWriteArrayList<>();
    List<Boolean> withdrawnAtDrop = new CopyOnWriteArrayList<>();
    InvocationHandler calls =
        (_, method, arguments) -> {
          if (method.getName().equals("handOver")
              && ((SendCallback) arguments[1]).isWithdrawable()) {
            attempts.add((SendCallback) arguments[1]);
          } else if (method.getName().equals("dropWithdrawnSends")) {
            attempts.forEach(attempt -> withdrawnAtDrop.add(attempt.isWithdrawn()));
          }
          return method.invoke(broker, arguments);
        };
    Transport watched =
        (Transport)
            Proxy.newProxyInstance(
                Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, calls);
    Connected connected = new Connected(watched, broker.connected(Await.limit()).config(), _ -> {});
    started = OutboxRelay.of(new OneRow(), new ProducerBuilder(connected, "trades")).start();
    broker.nextSend().fail(Verdict.NOT_STORED);
    broker.nextSend();
    assertFalse(attempts.get(1).isWithdrawn());

    started.close(Duration.ZERO);
    assertEquals(List.of(true, true), withdrawnAtDrop);
  }

  @Test
  void aFailedSendAndAFailedDeletionAreRetriedWithoutFurtherTraffic() throws InterruptedException {
    AtomicBoolean available = new AtomicBoolean();
    start(
        new OneRow() {
          @Override
          public Set<LaneLease> finishMessages(Map<LaneLease, Map<Long, String>> confirmed) {
            if (!available.getAndSet(true)) {
              throw new IllegalStateException("the database is unavailable");
            }
            return super.finishMessages(confirmed);
          }
        });
    for (int i = 0; i < 3; i++) {
      broker.nextSend().fail(Verdict.REFUSED);
    }
    broker.nextSend().confirm();
    Await.until("the row is deleted", rows::isEmpty);
    assertEquals(0, broker.sendsWaiting());
  }

  @ParameterizedTest
  @ValueSource(strings = {"outbox-lane", "outbox-sender"})
  void aRowIsSentAndDeletedThoughItsThreadCannotBeStartedAtFirst(String pool)
      throws InterruptedException {
    Connected connected = broker.connected().machine(withoutThreadsFor(pool));
    started = OutboxRelay.of(new OneRow(), new ProducerBuilder(connected, "trades")).start();
    broker.nextSend().confirm();
    Await.until("the row is deleted", rows::isEmpty);
  }

  private Machine withoutThreadsFor(String pool) {
    InvocationHandler calls =
        (_, method, arguments) -> {
          if (method.getName().equals("pool")) {
            ThreadFactory real = (ThreadFactory) arguments[1];
            arguments[1] = (ThreadFactory) work -> refuseIfOf(pool, real.newThread(work));
          }
          try {
            return method.invoke(Machine.REAL, arguments);
          } catch (InvocationTargetException failure) {
            throw Objects.requireNonNull(failure.getCause());
          }
        };
    return (Machine)
        Proxy.newProxyInstance(
            Machine.class.getClassLoader(), new Class<?>[] {Machine.class}, calls);
  }

  private Thread refuseIfOf(String pool, Thread thread) {
    if (thread.getName().contains(pool) && refusals.getAndDecrement() > 0) {
      throw new OutOfMemoryError("unable to create native thread");
    }
    return thread;
  }

  @Test
  void aRowThatLacksItsNumberIsParkedAndNotSent() throws InterruptedException {
    rows.set(0, new OutboxRow(1, 1, MESSAGE));
    List<String> reasons = new CopyOnWriteArrayList<>();
    start(
        new OneRow() {
          @Override
          public boolean numbered() {
            return true;
          }

          @Override
          public boolean park(LaneLease lease, OutboxRow row, String reason) {
            rows.clear();
            return reasons.add(reason);
          }
        });
    broker.nextSend().confirm();
    Await.until("the row is deleted", rows::isEmpty);
    rows.add(new OutboxRow(2, 0, MESSAGE.id("m2")));
    Await.until("it is parked", () -> !reasons.isEmpty());
    assertTrue(reasons.getFirst().contains("it has no sequence number"), reasons::toString);
    assertEquals(0, broker.sendsWaiting());
  }

  @Test
  void healthNamesAKeyWhoseMessagesMakeTheOutboxOld() {
    AtomicLong lastId = new AtomicLong(1);
    ScheduledExecutorService confirms = Executors.newSingleThreadScheduledExecutor();
    broker.sending(sent -> {
      long id = lastId.incrementAndGet();
      rows.add(new OutboxRow(id, 0, MESSAGE.id("m" + id))); // the key never catches up
      Receipt receipt = ScriptedTransport.receipt(sent.message());
      var _ = confirms.schedule(() -> sent.answer().complete(receipt), 10, TimeUnit.MILLISECONDS);
      return sent.answer();
    });
    for (long id = lastId.incrementAndGet(); id < 50; id = lastId.incrementAndGet()) {
      rows.add(new OutboxRow(id, 0, MESSAGE.id("m" + id)));
    }
    try {
      OutboxRelay relay =
          start(
              new OneRow() {
                @Override
                public Pending pending() {
                  return new Pending(rows.size(), Duration.ofHours(1), 0);
                }
              });
      Await.until(
          "the key is named",
          () -> relay.health().reasons().toString().contains("Key 'k' of topic orders has many"));
      relay.close(Duration.ZERO);
    } finally {
      confirms.shutdownNow();
    }
  }

  @Test
  void healthReportsThatRowsCannotBeRead() {
    OutboxRelay relay =
        start(
            new OneRow() {
              @Override
              public LanePages readFrom(List<LaneSeek> lanes, long bytes) {
                throw new IllegalStateException("the table is damaged");
              }
            });
    Await.until(
        "it is reported", () -> relay.health().reasons().toString().contains("could not be read"));
  }

  @Test
  void theBrokerOfATopicIsRecordedBeforeItsFirstMessage() throws InterruptedException {
    PlacementStore placements = new OneLaneOutbox.Placements();
    final class Placed extends OneRow implements PlacementStore.Source {
      @Override
      public Optional<PlacementStore> placements() {
        return Optional.of(placements);
      }
    }
    start(new Placed());
    broker.nextSend();
    assertTrue(
        placements.readAll().stream().map(TopicBrokerPlacement::topic).anyMatch("orders"::equals));
  }

  @Test
  void theNumberOfAKeptMessageIsRecordedBeforeItsRowIsDeleted() throws InterruptedException {
    List<String> recorded = new CopyOnWriteArrayList<>();
    OutboxStore keeping =
        new OneRow() {
          @Override
          public boolean keepsSent() {
            return true;
          }

          @Override
          public void recordNumbers(Map<SentChain, Map<Long, String>> confirmed) {
            recorded.add(confirmed.values() + " with " + rows.size() + " row");
          }
        };
    start(keeping);
    broker.nextSend().confirm();
    Await.until("the row is deleted", rows::isEmpty);
    assertEquals(List.of("[{1=m1}] with 1 row"), recorded);
  }

  @Test
  void aKeyWithoutARouteIsParkedAndProbed() throws InterruptedException {
    List<Parked> parked = new CopyOnWriteArrayList<>();
    OutboxStore parking =
        new OneRow() {
          @Override
          public boolean park(LaneLease lease, OutboxRow row, String reason) {
            rows.clear();
            return parked.add(new Parked("token", "orders", "k", "m1", reason, Instant.EPOCH));
          }

          @Override
          public Pending pending() {
            Await.until("the first count can see the key", () -> !parked.isEmpty());
            return new Pending(0, Duration.ZERO, 1);
          }

          @Override
          public List<Parked> parked(int most) {
            return parked;
          }

          @Override
          public Optional<Parked> findParked(String token) {
            return Optional.of(parked.getFirst());
          }

          @Override
          public boolean unpark(String token) {
            return rows.add(new OutboxRow(2, 0, MESSAGE));
          }
        };
    start(parking);
    broker.nextSend().answer().completeExceptionally(TransportException.unroutable("no queue"));
    assertEquals("m1", broker.nextSend().message().messageId());
  }

  @Test
  void healthNamesLanesThatCannotBeTaken() {
    OutboxStore locked =
        new EmptyOutbox() {
          @Override
          public Standing beat(String relay, Duration lease) {
            return new Standing(List.of(), 1, 1);
          }

          @Override
          public Optional<String> lockedLanes() {
            return Optional.of("Lane 0 is locked");
          }
        };
    OutboxRelay relay = start(locked);
    Await.until(
        "it is reported",
        () -> {
          relay.retryNow(); // renews the leases
          return relay.health().reasons().contains("Lane 0 is locked");
        });
  }
}
