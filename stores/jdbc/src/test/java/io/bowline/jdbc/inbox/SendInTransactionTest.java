// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static java.util.Collections.nCopies;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.OutboxWork;
import io.bowline.jdbc.Warnings;
import io.bowline.message.Message;
import io.bowline.producer.OutsideTransaction;
import io.bowline.producer.ReliableProducer;
import io.bowline.producer.engine.caller.UncommittedSends;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A direct send in a transaction of an inbox or an outbox leaves with its commit. */
final class SendInTransactionTest {
  private static final TopicSpec ORDERS =
      TopicSpec.of("orders").lanes(1).groups("billing").deadLetters("orders.dead");
  private static final Message INVOICE = Message.to("invoices").text("1");

  private final String name = "direct-" + UUID.randomUUID();
  private final DataSource database =
      new DriverManagerDataSource("jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1");
  private final InMemoryBroker broker = InMemoryBroker.named(name);
  @AutoClose private final Bowline bowline = Bowline.connect(broker.address());
  private final ReliableProducer producer = bowline.producer("shop").open();
  private final JdbcOutbox outbox = JdbcOutbox.in(database, "shop");

  @BeforeEach
  void createTablesAndTopics() {
    JdbcSchema.of(database).create();
    bowline.admin().ensure(ORDERS);
    bowline.admin().ensure(TopicSpec.of("invoices").groups("mail"));
  }

  private ReliableConsumer handleOneOrder(InboxHandler handler) {
    producer.send(Message.to("orders").key("anna")).join();
    return bowline
        .consumer(ORDERS, "billing")
        .retry(Retry.attempts(3))
        .start(JdbcInbox.in(database, "billing").purgeByHand().open().handler(handler));
  }

  private void rollBackAfter(OutboxWork<?> work) {
    assertThrows(
        TimeoutException.class,
        () ->
            outbox.inTransaction(connection -> {
              work.in(connection);
              throw new TimeoutException("planned");
            }));
  }

  @Test
  void onlyAnExplicitSendSurvivesARollback() {
    rollBackAfter(_ -> producer.send(INVOICE).join());
    rollBackAfter(_ -> OutsideTransaction.send(() -> producer.send(INVOICE).join()));
    producer.close();
    assertEquals(1, broker.stored("invoices").size());
  }

  @Test
  void aDurableProducerWritesItsFileAtTheCommit(@TempDir Path folder) throws Exception {
    broker.kill();
    try (DurableProducer durable =
        DurableProducer.at(folder.resolve("sent"), "till")
            .open(() -> Bowline.connect(broker.address()))) {
      rollBackAfter(_ -> durable.send(INVOICE));
      assertEquals(0, durable.pending().rows());
      outbox.inTransaction(_ -> durable.send(INVOICE));
      assertEquals(1, durable.pending().rows());
      broker.start();
      Patience.until("it is sent", () -> broker.stored("invoices").size() == 1);
    }
  }

  @Test
  void theRetryOfAHandlerSendsNothingTwice() {
    handleOneOrder((order, _) -> {
      producer.send(INVOICE).join();
      if (order.attempt() == 1) {
        throw new IllegalArgumentException("planned");
      }
    });
    Patience.until("it is settled", () -> broker.unaccepted("orders", "billing") == 0);
    assertEquals(1, broker.stored("invoices").size());
  }

  @Test
  void aTransactionThatHoldsTooMuchFailsAndNamesTheOutbox() {
    Message large = INVOICE.body(new byte[3 << 20]);
    for (List<Message> all : List.of(nCopies(1_001, INVOICE), nCopies(6, large))) {
      OutboxWork<?> work = _ -> producer.sendAll(all).join();
      String error =
          assertThrows(IllegalStateException.class, () -> outbox.inTransaction(work)).toString();
      assertTrue(error.matches(".*topic invoices.*outbox.*"), error);
    }
    assertEquals(List.of(), broker.stored("invoices"));
  }

  /** An outbox whose first commits fail with this SQL state. */
  private JdbcOutbox outboxWithFailingCommits(int count, String sqlState) {
    AtomicInteger failuresLeft = new AtomicInteger(count);
    DataSource failing =
        new DelegatingDataSource(database) {
          @Override
          public Connection getConnection() throws SQLException {
            Connection real = database.getConnection();
            InvocationHandler calls =
                (_, method, arguments) -> {
                  if (method.getName().equals("commit")
                      && !broker.stored("invoices").isEmpty()
                      && failuresLeft.getAndDecrement() > 0) {
                    throw new SQLException("planned", sqlState);
                  }
                  try {
                    return method.invoke(real, arguments);
                  } catch (InvocationTargetException failure) {
                    throw failure.getTargetException();
                  }
                };
            return (Connection)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {Connection.class}, calls);
          }
        };
    return JdbcOutbox.in(failing, "shop");
  }

  @Test
  void anEqualMessageKeepsItsIdWhenAConflictRepeatsTheTransaction() throws Exception {
    List<String> ids = new ArrayList<>();
    try (Warnings log = new Warnings(UncommittedSends.class)) {
      outboxWithFailingCommits(1, "40001")
          .inTransaction(_ -> {
            ids.add(producer.send(INVOICE).join().messageId());
            return ids.add(producer.send(INVOICE).join().messageId());
          });
      assertEquals(0, log.count("invoices"));
    }
    assertEquals(List.of(ids.get(0), ids.get(1), ids.get(0), ids.get(1)), ids);
    assertNotEquals(ids.get(0), ids.get(1));
  }

  @Test
  void aMessageWhoseCommitHasFailedIsLogged() {
    JdbcOutbox failing = outboxWithFailingCommits(1, "23000");
    try (Warnings log = new Warnings(UncommittedSends.class)) {
      assertThrows(
          SQLException.class,
          () -> failing.inTransaction(_ -> producer.send(INVOICE.id("late")).join()));
      assertEquals(1, log.count("late of invoices"));
    }
  }

  @Test
  void anInboxDoesNotCommitBeforeAnExplicitSendIsConfirmed() {
    broker.limitMessages(50_000);
    handleOneOrder((order, _) -> {
      Message invoice = order.attempt() == 1 ? INVOICE.body(new byte[60_000]) : INVOICE;
      var _ = OutsideTransaction.send(() -> producer.send(invoice));
    });
    Patience.until("it is settled", () -> broker.unaccepted("orders", "billing") == 0);
    assertEquals(1, broker.stored("invoices").size());
  }
}
