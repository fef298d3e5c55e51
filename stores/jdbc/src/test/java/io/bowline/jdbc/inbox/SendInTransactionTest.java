// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.OutboxWork;
import io.bowline.message.Message;
import io.bowline.producer.OutsideTransaction;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A direct send in a transaction of an inbox or an outbox is refused, unless it is meant. */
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

  private void assertRefused(OutboxWork<?> work) {
    String error =
        assertThrows(IllegalStateException.class, () -> outbox.inTransaction(work)).toString();
    assertTrue(error.matches(".*topic invoices.*outbox.*OutsideTransaction.send.*"), error);
  }

  @Test
  void onlyAnExplicitSendLeavesTheTransactionOfAnOutbox() throws Exception {
    assertRefused(connection -> producer.send(INVOICE).join());
    assertRefused(connection -> producer.sendAll(List.of(INVOICE)).join());
    outbox.inTransaction(
        connection -> OutsideTransaction.send(() -> producer.send(INVOICE).join()));
    assertRefused(connection -> producer.send(INVOICE).join());
    producer.close();
    assertEquals(1, broker.stored("invoices").size());
  }

  @Test
  void aDurableProducerIsRefusedToo(@TempDir Path folder) throws Exception {
    try (DurableProducer durable =
        DurableProducer.at(folder.resolve("sent"), "till")
            .open(() -> Bowline.connect(broker.address()))) {
      assertRefused(connection -> durable.send(INVOICE));
      outbox.inTransaction(connection -> OutsideTransaction.send(() -> durable.send(INVOICE)));
      Patience.until("it is sent", () -> broker.stored("invoices").size() == 1);
    }
  }

  @ParameterizedTest(name = "swallowed: {0}")
  @ValueSource(booleans = {false, true})
  void aRefusalInAHandlerKeepsItsMessageWhateverTheHandlerMakesOfIt(boolean swallows) {
    AtomicInteger calls = new AtomicInteger();
    ReliableConsumer consumer =
        handleOneOrder((order, connection) -> {
          calls.incrementAndGet();
          try {
            producer.send(INVOICE).join();
          } catch (RuntimeException failure) {
            if (!swallows) {
              throw new Unprocessable("no invoice");
            }
          }
        });
    Patience.until(
        "the call is repeated, or the message has gone",
        () -> calls.get() > 3 || broker.unaccepted("orders", "billing") == 0);
    consumer.close();
    assertEquals(1, broker.unaccepted("orders", "billing"));
    assertEquals(List.of(), broker.stored("invoices"));
  }

  @Test
  void anInboxDoesNotCommitBeforeAnExplicitSendIsConfirmed() {
    broker.limitMessages(50_000);
    handleOneOrder((order, connection) -> {
      Message invoice = order.attempt() == 1 ? INVOICE.body(new byte[60_000]) : INVOICE;
      var _ = OutsideTransaction.send(() -> producer.send(invoice));
    });
    Patience.until("it is settled", () -> broker.unaccepted("orders", "billing") == 0);
    assertEquals(1, broker.stored("invoices").size());
  }
}
