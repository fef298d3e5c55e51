// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.message.MessageInterceptor;
import io.bowline.outbox.OutboxRelay;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Interceptors of producers and outboxes. */
class MessageInterceptorTest {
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

  private static Message order(String text) {
    return Message.to("orders").key("k").text(text);
  }

  private static MessageInterceptor appending(String suffix) {
    return message -> message.text(new String(message.body(), UTF_8) + suffix);
  }

  private void assertReceived(String... texts) {
    bowline.consumer("orders", "billing").start(message -> seen.add(message.text()));
    Patience.until("all arrive", () -> seen.size() >= texts.length, () -> seen);
    assertEquals(List.of(texts), seen);
  }

  @Test
  void aProducerInterceptsEachMessageOnceAndInOrder() {
    ReliableProducer producer =
        bowline.producer("shop").intercept(appending("1")).intercept(appending("2")).open();
    producer.send(order("a")).join();
    producer.sendAll(List.of(order("b"), order("c"))).join();
    assertReceived("a12", "b12", "c12");
  }

  @Test
  void anOutboxInterceptsAppendedAndScheduledMessagesOnce() throws Exception {
    JdbcOutbox outbox = JdbcOutbox.in(database, "shop").intercept(appending("1")).scheduling();
    outbox.inTransaction(connection -> outbox.append(connection, order("a")));
    outbox.inTransaction(connection -> outbox.schedule(connection, order("b"), Instant.EPOCH));
    OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("shop")).start();
    try (relay) {
      assertReceived("a1", "b1");
    }
  }

  @Test
  void aChangedKeyIsRefusedAndNothingOfTheCallIsSent() {
    ReliableProducer producer =
        bowline.producer("shop").intercept(message -> message.key("k")).open();
    List<Message> both = List.of(order("a"), order("b").key("other"));
    assertThrows(IllegalStateException.class, () -> producer.sendAll(both));
    producer.send(order("c")).join();
    assertReceived("c");
  }

  @Test
  void aRelayRefusesAProducerWithAnInterceptor() {
    var relay =
        OutboxRelay.of(
            JdbcOutbox.in(database, "shop"), bowline.producer("shop").intercept(appending("1")));
    assertTrue(
        assertThrows(IllegalStateException.class, relay::start)
            .toString()
            .contains("intercept on the outbox"));
  }
}
