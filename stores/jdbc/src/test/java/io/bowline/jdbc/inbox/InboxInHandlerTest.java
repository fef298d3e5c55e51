// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.Handler;
import io.bowline.consumer.HandlerInterceptor;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.OutsideTransaction;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What is checked while a handler with an inbox runs. */
class InboxInHandlerTest {
  private final DataSource database = TestDatabases.h2();
  private final Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID());
  private final List<String> seen = new CopyOnWriteArrayList<>();

  @BeforeEach
  void create() {
    JdbcSchema.of(database).create();
    bowline.admin().ensure(TopicSpec.of("orders").lanes(1));
  }

  @AfterEach
  void close() {
    bowline.close();
  }

  private JdbcInbox inbox() {
    return JdbcInbox.in(database, "billing").purgeByHand().open();
  }

  private void sendAndAwait(int events) {
    bowline.producer("shop").open().send(Message.to("orders").id("first").text("a")).join();
    Patience.until("it is handled", () -> seen.size() >= events, () -> seen);
  }

  @Test
  void anInterceptedInboxRefusesASecondGroup() {
    Handler handler = inbox().handler((_, _) -> {});
    bowline.consumer("orders", "billing").intercept(HandlerInterceptor.mdc()).start(handler);
    var second = bowline.consumer("orders", "mailing").intercept(HandlerInterceptor.mdc());
    assertThrows(IllegalStateException.class, () -> second.start(handler));
  }

  @Test
  void aSecondGroupKeepsItsMessagesIfALambdaHidesTheSharedInbox() {
    JdbcInbox inbox = inbox();
    Handler hiding = message -> inbox.handler((same, _) -> seen.add(same.id())).handle(message);
    ReliableConsumer first = bowline.consumer("orders", "billing").start(hiding);
    sendAndAwait(1);
    ReliableConsumer second = bowline.consumer("orders", "mailing").start(hiding);
    Patience.until(
        "it has tried",
        () -> inbox.duplicates() > 0 || second.health().reason().contains("postponing"),
        second::health);
    assertEquals(0, second.close(Patience.limit()).settled());
    first.close();
    bowline.consumer("orders", "renamed").start(hiding);
    Patience.until(
        "the inbox is free for another group", () -> inbox.duplicates() == 1, inbox::duplicates);
  }

  @Test
  void aSecondGroupKeepsItsBatchesIfALambdaHidesTheSharedInbox() {
    JdbcInbox inbox = inbox();
    BatchHandler hiding =
        batch -> inbox.batchHandler((same, _) -> seen.add(same.getFirst().id())).handle(batch);
    bowline.consumer("orders", "billing").startBatches(10, hiding);
    sendAndAwait(1);
    ReliableConsumer second = bowline.consumer("orders", "mailing").startBatches(10, hiding);
    Patience.until(
        "it has tried",
        () -> inbox.duplicates() > 0 || second.health().reason().contains("postponing"),
        second::health);
    assertEquals(0, second.close(Patience.limit()).settled());
  }

  @Test
  void aCopyThatTheInboxWouldSkipIsRefusedAndOneWithANewIdIsHandled() {
    JdbcOutbox outbox = JdbcOutbox.in(database, "later").scheduling();
    bowline.admin().ensure(TopicSpec.of("audit").lanes(1));
    InboxHandler putsOff =
        (message, connection) -> {
          if (message.id().equals("first")) {
            Message copy = Message.copyOf(message, "orders");
            var beforeRefusal = connection.setSavepoint();
            var refused =
                assertThrows(
                    IllegalArgumentException.class,
                    () -> outbox.schedule(connection, copy, Instant.EPOCH));
            assertTrue(refused.toString().contains("Give it a new id"));
            connection.rollback(beforeRefusal);
            outbox.append(connection, Message.copyOf(message, "audit"));
            outbox.schedule(connection, copy.id("second"), Instant.EPOCH);
          }
          seen.add(message.id());
        };
    bowline.consumer("orders", "billing").start(inbox().handler(putsOff));
    OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("billing")).start();
    try (relay) {
      sendAndAwait(2);
    }
    assertEquals(List.of("first", "second"), seen);
  }

  @Test
  void aProducerRefusesSuchACopyUnlessItGoesToAnotherBroker() {
    try (Bowline mirror = Bowline.connect("memory://" + UUID.randomUUID())) {
      mirror.admin().ensure(TopicSpec.of("orders").lanes(1));
      var here = bowline.producer("billing").open();
      InboxHandler putsOff =
          (message, _) -> {
            if (message.id().equals("first")) {
              Message copy = Message.copyOf(message, "orders");
              assertThrows(
                  IllegalArgumentException.class,
                  () -> OutsideTransaction.send(() -> here.send(copy).join()));
              assertThrows(
                  IllegalArgumentException.class,
                  () -> OutsideTransaction.send(() -> here.sendAll(List.of(copy)).join()));
              OutsideTransaction.send(() -> mirror.producer("billing").open().send(copy).join());
              OutsideTransaction.send(() -> here.send(copy.id("second")).join());
            }
            seen.add(message.id());
          };
      bowline.consumer("orders", "billing").start(inbox().handler(putsOff));
      sendAndAwait(2);
    }
    assertEquals(Set.of("first", "second"), Set.copyOf(seen));
  }
}
