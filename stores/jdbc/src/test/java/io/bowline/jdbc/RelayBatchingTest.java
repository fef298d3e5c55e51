// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static io.bowline.testkit.engine.store.RelayCalls.deleteRows;
import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRelayBuilder;
import io.bowline.outbox.OutboxStore;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A relay reads and deletes for all lanes together, and no lane waits for ever because of that. */
final class RelayBatchingTest {
  private final InMemoryBroker broker = InMemoryBroker.named("batching-" + UUID.randomUUID());
  private final DataSource database = TestDatabases.h2();
  private final JdbcOutbox outbox = JdbcOutbox.in(database, "trades");
  private final Bowline bowline = Bowline.connect(broker.address() + "?limits=rabbitmq");

  private interface Action {
    void run(String method) throws Exception;
  }

  @BeforeEach
  void create() {
    JdbcSchema.of(database).create();
    bowline.admin().ensure(TopicSpec.of("orders").groups("archive"));
    bowline.admin().ensure(TopicSpec.of("scans").groups("archive"));
  }

  @AfterEach
  void close() {
    bowline.close();
  }

  /** A relay whose store runs an action before each call. */
  private OutboxRelayBuilder relay(Action before) {
    Object store =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {OutboxStore.class},
            (_, called, arguments) -> {
              before.run(called.getName());
              return called.invoke(outbox, arguments);
            });
    return OutboxRelay.of((OutboxStore) store, bowline.producer("trades"));
  }

  private void append(List<Message> messages) throws Exception {
    outbox.inTransaction(connection -> outbox.append(connection, messages));
  }

  @Test
  void aMessageLargerThanOneReadIsNotHeldUpBySteadyTraffic() throws Exception {
    List<Message> small =
        IntStream.range(0, 16).mapToObj(i -> Message.to("orders").key("k" + i).text("x")).toList();
    Action traffic =
        method -> {
          if (method.equals("readFrom")) {
            append(small);
          }
        };
    try (OutboxRelay relay = relay(traffic).start()) {
      Patience.until("traffic flows", () -> broker.stored("orders").size() > 200);
      append(List.of(Message.to("scans").key("scan").body(new byte[5 << 20])));
      Patience.until("it is sent", () -> broker.stored("scans").size() == 1);
      assertEquals(outbox.lanes(), relay.lanes());
    }
  }

  /** The only thread of the lanes is blocked from before the loss until after the new lease. */
  @Test
  void aLaneThatIsLostAndLeasedAgainForgetsItsRows() throws Exception {
    CountDownLatch blocked = new CountDownLatch(1);
    CountDownLatch leasedAgain = new CountDownLatch(1);
    Action blocking =
        method -> {
          if (method.equals("finishMessages")) {
            blocked.countDown();
            leasedAgain.await();
          }
        };
    append(Stream.of("1", "2", "3", "4").map(RelayBatchingTest::order).toList());
    try (OutboxRelay relay = relay(blocking).threads(1).start()) {
      try {
        Patience.until("it deletes", () -> blocked.getCount() == 0);
        outbox.releaseAllLaneLeases();
        for (LaneLease lease : outbox.take("other", outbox.lanes(), Duration.ofHours(1))) {
          deleteRows(outbox, lease, readLane(outbox, lease, 9, 999));
        }
        Patience.until("it has lost its lanes", () -> relay.lanes() == 0);
        outbox.leave("other");
        Patience.until("it has them again", () -> relay.lanes() == outbox.lanes());
      } finally {
        leasedAgain.countDown();
      }
      append(List.of(order("5")));
      Patience.until("all is sent", () -> outbox.pending().rows() == 0);
    }
    assertEquals(
        List.of("1", "2", "5"),
        broker.stored("orders").stream().map(one -> one.messageId()).toList());
  }

  private static Message order(String id) {
    return Message.to("orders").key("k").id(id).text("x");
  }

  /** No renewal succeeds meanwhile, since that would prompt the lane too. */
  @Test
  void closingRepeatsADeletionThatHasJustFailed() throws Exception {
    AtomicBoolean down = new AtomicBoolean(true);
    Action failing =
        method -> {
          if (method.equals(down.get() ? "finishMessages" : "beat")) {
            throw new IllegalStateException("a test");
          }
        };
    append(List.of(Message.to("orders").key("k").text("x")));
    OutboxRelay relay = relay(failing).lease(Duration.ofSeconds(30)).start();
    Patience.until("it fails", () -> relay.health().reasons().toString().contains("IllegalState"));
    down.set(false);

    assertTrue(relay.close(Duration.ofSeconds(20)), "it gave up waiting");
    assertEquals(0, outbox.pending().rows());
  }
}
