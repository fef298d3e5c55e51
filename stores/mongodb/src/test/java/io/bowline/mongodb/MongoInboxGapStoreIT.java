// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.Gap;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.inbox.engine.InboxGapStore;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The gap store that an inbox brings. */
final class MongoInboxGapStoreIT {
  private final String topic = "orders-" + UUID.randomUUID();
  private final InMemoryBroker broker = InMemoryBroker.named(topic);
  private final Bowline bowline = Bowline.connect(broker.address());
  private final ReliableProducer producer = bowline.producer("shop").open();
  private final Set<String> handled = ConcurrentHashMap.newKeySet();
  private int sent;

  @AfterEach
  void close() {
    bowline.close();
  }

  private Handler inboxIn(String database) {
    return MongoInbox.in(TestDatabase.client(), database, "billing")
        .handler((order, _) -> handled.add(order.text()));
  }

  private static InboxGapStore gapStoreOf(Handler inbox) {
    return Objects.requireNonNull(
        Objects.requireNonNull(HandlerStores.of(inbox).database()).gapStore());
  }

  private void send() {
    producer.send(Message.to(topic).key("anna").text("" + ++sent)).join();
  }

  private ReliableConsumer handleFiveMore(ConsumerBuilder member) {
    ReliableConsumer consumer = member.start(inboxIn(TestDatabase.NAME));
    for (int i = 0; i < 5; i++) {
      send();
    }
    Patience.until("order " + sent + " is handled", () -> handled.contains("" + sent));
    return consumer;
  }

  /** A consumer of the in-memory broker must name the store. */
  private ConsumerBuilder memberWithStore() {
    return bowline
        .consumer(topic, "billing")
        .gapStore(gapStoreOf(inboxIn(TestDatabase.NAME)).store());
  }

  @Test
  void aLossIsReportedButNotWhatAMemberWithoutTheStoreHandled() {
    bowline.admin().ensure(TopicSpec.of(topic).lanes(1).groups("billing"));
    handleFiveMore(memberWithStore()).close();
    handleFiveMore(bowline.consumer(topic, "billing").withoutGapStore()).close();
    long second = Instant.now().getEpochSecond();
    Patience.until("a save has a later time", () -> Instant.now().getEpochSecond() > second);
    handleFiveMore(memberWithStore()).close();

    send();
    broker.lose(topic, order -> new String(order.body(), StandardCharsets.UTF_8).equals("16"));
    ReliableConsumer last = handleFiveMore(memberWithStore());

    Patience.until("a loss is noticed", () -> last.gaps().stream().anyMatch(gap -> gap.to() == 16));
    assertEquals(List.of(16L), last.gaps().stream().map(Gap::from).toList());
  }

  @Test
  void aMissingCollectionIsRefused() {
    String database = "test-" + UUID.randomUUID();
    MongoSchema.create(TestDatabase.client(), database);
    gapStoreOf(inboxIn(database)).checkAtStart();
    TestDatabase.client().getDatabase(database).getCollection("bowline_gap_lane").drop();

    String said =
        String.valueOf(
            assertThrows(IllegalStateException.class, gapStoreOf(inboxIn(database))::checkAtStart)
                .getMessage());

    assertTrue(said.contains("bowline_gap_lane") && said.contains("MongoSchema.create"), said);
  }
}
