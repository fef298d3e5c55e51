// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.Order;
import io.bowline.producer.ProducerBuilder;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Each mistake is logged, and the nearest right program is not. */
final class PlainJavaMistakesTest {
  private final String topic = "topic-" + UUID.randomUUID();
  private final Message message = Message.to(topic).key("anna");
  private final DataSource database =
      new DriverManagerDataSource("jdbc:h2:mem:" + topic + ";DB_CLOSE_DELAY=-1");
  private final JdbcOutbox outbox = JdbcOutbox.in(database, topic);
  @AutoClose private final Warnings warnings = new Warnings("io.bowline.warnings");
  @AutoClose private final Bowline bowline = Bowline.connect("memory://" + topic);

  @BeforeEach
  void createTablesAndTopic() {
    JdbcSchema.of(database).create();
    bowline.admin().ensure(TopicSpec.of(topic).groups("billing"));
  }

  private Received received(String nativeId, Map<String, String> headers) {
    return Received.of(new Received.Origin(topic, 0, "7", nativeId), null, headers, new byte[0]);
  }

  @Test
  void aDirectSendInAHandlerIsLoggedIfItsInboxRollsBack() throws Exception {
    ReliableProducer producer = bowline.producer("shop").open();
    try (JdbcInbox inbox = JdbcInbox.in(database, "billing").open()) {
      Handler handler =
          inbox.handler(
              (order, connection) -> {
                producer.send(message).join();
                if (order.id().equals("bad")) {
                  throw new IllegalStateException("out of stock");
                }
              });
      handler.handle(received("good", Map.of()));
      assertFalse(warnings.contain(topic));
      assertThrows(IllegalStateException.class, () -> handler.handle(received("bad", Map.of())));
      assertTrue(warnings.contain("direct send to topic " + topic));
    }
  }

  @Test
  void aDirectBatchIsLoggedIfTheTransactionOfAnOutboxRollsBack() throws Exception {
    ReliableProducer producer = bowline.producer("shop").open();
    outbox.inTransaction(connection -> producer.sendAll(List.of(message)).join());
    rollBackAfter(connection -> outbox.append(connection, message));
    assertFalse(warnings.contain(topic));
    rollBackAfter(connection -> producer.sendAll(List.of(message)).join());
    Patience.until("it is logged", () -> warnings.contain("direct send to topic " + topic));
  }

  private void rollBackAfter(OutboxWork<?> work) {
    assertThrows(
        ArithmeticException.class,
        () ->
            outbox.inTransaction(
                connection -> {
                  work.in(connection);
                  throw new ArithmeticException("out of stock");
                }));
  }

  @Test
  void aRelayNamesTheSettingsThatItIgnores() {
    ProducerBuilder producer = bowline.producer("shop").order(Order.STRICT).window(100);
    OutboxRelay.of(outbox, producer).start().close();
    assertFalse(warnings.contain(topic));
    producer
        .order(Order.PIPELINED)
        .ids(() -> "id")
        .retry(Retry.forever())
        .deadline(Duration.ofHours(1));
    OutboxRelay.of(outbox, producer).start().close();
    assertTrue(warnings.contain("[deadline, ids, order, retry]"));
  }
}
