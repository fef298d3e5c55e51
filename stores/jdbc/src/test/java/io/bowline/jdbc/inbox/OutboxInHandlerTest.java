// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.startup.HandlerCompatibilityCheck;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.OutboxWork;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.Warnings;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** The transaction of an outbox joins that of the handler's inbox, if they share a database. */
final class OutboxInHandlerTest {
  private static final Message INVOICE = Message.to("invoices").text("1");
  private static final ThreadLocal<Connection> MANAGED_CONNECTION = new ThreadLocal<>();

  private final DataSource database = TestDatabases.h2();
  private final Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID());
  private final String name = "billing-" + UUID.randomUUID();
  private final JdbcOutbox outbox = JdbcOutbox.in(database, name);
  private final JdbcInboxBuilder inbox = JdbcInbox.in(database, "billing").purgeByHand();

  /** Joins the transaction of the calling thread, as the manager of a framework does. */
  private final ManagedTransactions manager =
      (_, work) -> {
        if (MANAGED_CONNECTION.get() != null) {
          work.in(MANAGED_CONNECTION.get());
          return;
        }
        try (Connection connection = database.getConnection()) {
          connection.setAutoCommit(false);
          MANAGED_CONNECTION.set(connection);
          work.in(connection);
          connection.commit();
        } finally {
          MANAGED_CONNECTION.remove();
        }
      };

  @BeforeEach
  void create() {
    JdbcSchema.of(database).create();
    bowline.admin().ensure(TopicSpec.of("orders").lanes(1).groups("billing"));
  }

  @AfterEach
  void close() {
    bowline.close();
  }

  /** Handles two orders, each of which must append a message. */
  private long countWarnings(Handler handler) throws Exception {
    JdbcOutbox orders = JdbcOutbox.in(database, "shop").keySequences("shop");
    Message order = Message.to("orders").key("anna").text("1");
    orders.inTransaction(connection -> orders.append(connection, List.of(order, order)));
    OutboxRelay.of(orders, bowline.producer("shop")).start();
    try (Warnings warnings = new Warnings(HandlerCompatibilityCheck.class);
        ReliableConsumer consumer = bowline.consumer("orders", "billing").start(handler)) {
      Patience.until("both are billed", () -> outbox.pending().rows() == 2, consumer::health);
      return warnings.count("calls inTransaction of outbox " + name);
    }
  }

  private static InboxHandler sendingByInTransaction(JdbcOutbox outbox) {
    return (_, _) -> outbox.inTransaction(own -> outbox.append(own, INVOICE));
  }

  /** Handles one order, whose first call fails after its work, and counts what was appended. */
  private long countAppends(Function<InboxHandler, Handler> wrap, InboxHandler work)
      throws Exception {
    JdbcOutbox orders = JdbcOutbox.in(database, "shop").keySequences("shop");
    orders.inTransaction(own -> orders.append(own, Message.to("orders").key("anna")));
    OutboxRelay.of(orders, bowline.producer("shop")).start();
    AtomicInteger calls = new AtomicInteger();
    Handler handler =
        wrap.apply((order, connection) -> {
          work.handle(order, connection);
          if (calls.incrementAndGet() == 1) {
            throw new IllegalStateException("out of stock");
          }
        });
    try (ReliableConsumer consumer = bowline.consumer("orders", "billing").start(handler)) {
      Patience.until("it is repeated", () -> calls.get() == 2, consumer::health);
    }
    return outbox.pending().rows();
  }

  @Test
  void theWorkIsRolledBackWithAnInbox() throws Exception {
    assertEquals(1, countAppends(inbox.open()::handler, sendingByInTransaction(outbox)));
  }

  @Test
  void theWorkIsRolledBackWithAVersionGuard() throws Exception {
    JdbcVersionGuard guard = JdbcVersionGuard.in(database, "billing").open();
    assertEquals(1, countAppends(guard::handler, sendingByInTransaction(outbox)));
  }

  @Test
  void workThatThrowsIsUndoneAlthoughTheHandlerCatchesThat() throws Exception {
    OutboxWork<?> failing =
        own -> {
          outbox.append(own, INVOICE);
          throw new ArithmeticException("no price");
        };
    InboxHandler work =
        (_, connection) -> {
          outbox.append(connection, INVOICE);
          assertThrows(ArithmeticException.class, () -> outbox.inTransaction(failing));
        };
    assertEquals(1, countAppends(inbox.open()::handler, work));
  }

  @Test
  void aManagerThatOnlyTheOutboxHasPostponesTheMessage() {
    Handler handler = inbox.open().handler(sendingByInTransaction(outbox.transactions(manager)));
    Received order =
        Received.of(new Received.Origin("orders", 0, "7", name), null, Map.of(), new byte[0]);
    assertThrows(Postponed.class, () -> handler.handle(order));
    assertEquals(0, outbox.pending().rows());
  }

  @Test
  void anotherDataSourceIsReportedOnce() throws Exception {
    JdbcOutbox other = JdbcOutbox.in(new DelegatingDataSource(database), name);
    assertEquals(1, countWarnings(inbox.open().handler(sendingByInTransaction(other))));
  }

  @Test
  void joiningTheTransactionOfTheInboxIsNotReported() throws Exception {
    InboxHandler work = sendingByInTransaction(outbox.transactions(manager));
    assertEquals(0, countWarnings(inbox.transactions(manager).open().handler(work)));
  }

  @Test
  void anAppendOnTheConnectionOfTheHandlerIsNotReported() throws Exception {
    InboxHandler work = (_, connection) -> outbox.append(connection, INVOICE);
    assertEquals(0, countWarnings(inbox.open().handler(work)));
  }

  @Test
  void aHandlerWithoutAnInboxIsNotReported() throws Exception {
    assertEquals(0, countWarnings(_ -> outbox.inTransaction(own -> outbox.append(own, INVOICE))));
  }
}
