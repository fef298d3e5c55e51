// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.producer.OutsideTransaction;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Duplicates are recognised by the event id that another outbox has put into a header. */
final class IdHeaderTest {
  private final InMemoryBroker broker = InMemoryBroker.named(UUID.randomUUID().toString());
  private final Bowline bowline = Bowline.connect(broker.address());
  private final DataSource database = TestDatabases.h2();
  private final JdbcInbox inbox = JdbcInbox.in(database, "billing").purgeByHand().open();
  private final ConsumerBuilder consumer = bowline.consumer("orders", "billing").idHeader("id");
  private final ReliableProducer producer = bowline.producer("shop").open();
  private final List<String> handled = new CopyOnWriteArrayList<>();

  IdHeaderTest() {
    JdbcSchema.of(database).create();
    bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
  }

  @AfterEach
  void close() {
    bowline.close();
    inbox.close();
  }

  enum Memory {
    INBOX,
    BATCHES,
    DEDUPE_STORE
  }

  private static Message order(String text) {
    return Message.to("orders").key("anna").text(text);
  }

  private void consume(Memory memory, Handler handler, Message... messages) {
    for (Message message : messages) {
      producer.send(message).join();
    }
    switch (memory) {
      case INBOX -> consumer.start(inbox.handler((message, _) -> handler.handle(message)));
      case BATCHES ->
          consumer.startBatches(
              10,
              inbox.batchHandler((batch, _) -> {
                for (var message : batch) {
                  handler.handle(message);
                }
              }));
      case DEDUPE_STORE -> consumer.dedupe(JdbcDedupeStore.in(database)).start(handler);
    }
    Patience.until("all is acknowledged", () -> broker.unaccepted("orders", "billing") == 0);
  }

  @ParameterizedTest
  @EnumSource
  void anEventThatWasWrittenTwiceTakesEffectOnce(Memory memory) {
    consume(
        memory,
        message -> handled.add(message.text()),
        order("first").header("id", "1"),
        order("first again").header("id", "1"),
        order("second").header("id", "2"),
        order("binary").binaryHeader("id", new byte[] {-1}),
        order("other binary").binaryHeader("id", new byte[] {-2}),
        order("binary again").binaryHeader("id", new byte[] {-1}));

    assertEquals(List.of("first", "second", "binary", "other binary"), handled);
  }

  @ParameterizedTest
  @EnumSource
  void aMessageWithoutTheHeaderIsRecognisedByItsOwnId(Memory memory) {
    consume(
        memory,
        message -> handled.add(message.text()),
        order("event").header("id", "1"),
        order("a").id("1"),
        order("a again").id("1"),
        order("b"),
        order("c").header("id", ""),
        order("d").header("id", ""));

    assertEquals(List.of("event", "a", "b", "c", "d"), handled);
  }

  @Test
  void aHandlerCannotSendACopyThatItWouldSkip() {
    JdbcOutbox outbox = JdbcOutbox.in(database, "shop");
    consume(
        Memory.INBOX,
        message -> {
          Message copy = order("copy").header("id", "1");
          assertThrows(
              IllegalArgumentException.class,
              () -> OutsideTransaction.send(() -> producer.send(copy).join()));
          assertThrows(
              IllegalArgumentException.class,
              () -> outbox.inTransaction(connection -> outbox.append(connection, copy)));
          handled.add(message.text());
        },
        order("event").header("id", "1"));

    assertEquals(List.of("event"), handled);
  }

  @Test
  void theSettingIsRefusedWithoutAStore() {
    Exception refused = assertThrows(IllegalStateException.class, () -> consumer.start(_ -> {}));

    assertTrue(refused.toString().contains("idHeader"), refused::toString);
  }
}
