// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import static com.mongodb.client.model.Filters.eq;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Updates;
import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.store.ReceivedMessageFactory;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.testkit.servers.LocalMongo;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lasting conflicts of an inbox, on a server that ends transactions after a few seconds. */
@Tag("long")
final class MongoConflictsIT {
  private static LocalMongo server;
  private static MongoClient client;

  private final String name = "case-" + UUID.randomUUID();
  private final MongoCollection<Document> sums;
  private final MongoInbox inbox;
  private final Received message = ReceivedMessageFactory.withStamp(name, "key", "1");

  MongoConflictsIT() {
    inbox = MongoInbox.in(client, "shop", "billing");
    sums = client.getDatabase("shop").getCollection("sums");
    sums.insertOne(new Document("_id", name).append("count", 0));
  }

  @BeforeAll
  static void start() {
    server = LocalMongo.startNew();
    client = MongoClients.create(server.address());
    MongoSchema.create(client, "shop");
  }

  @AfterAll
  static void stop() {
    if (client != null) {
      client.close();
      server.close();
    }
  }

  private static void transactionsLive(int seconds) {
    client
        .getDatabase("admin")
        .runCommand(
            new Document("setParameter", 1).append("transactionLifetimeLimitSeconds", seconds));
  }

  private void count(ClientSession session) {
    sums.updateOne(session, eq(name), Updates.inc("count", 1));
  }

  private int sum() {
    return Objects.requireNonNull(sums.find(eq(name)).first()).getInteger("count");
  }

  @Test
  void aHandlerThatConflictsWithItselfEndsInTheDeadLettersAndItsKeyContinues() {
    transactionsLive(4);
    Handler handler =
        inbox.handler((message, session) -> {
          count(session);
          if (message.text().equals("nested")) {
            try (ClientSession second = client.startSession()) {
              second.startTransaction();
              count(second);
            }
          }
        });
    InMemoryBroker broker = InMemoryBroker.named(name);
    try (Bowline bowline = Bowline.connect(broker.address())) {
      bowline.admin().ensure(TopicSpec.of("orders").lanes(1).groups("billing"));
      bowline.admin().ensure(TopicSpec.of("dead").lanes(1));
      bowline
          .consumer("orders", "billing")
          .retry(Retry.attempts(1))
          .deadLetters("dead")
          .start(handler);
      var producer = bowline.producer("shop").open();
      producer.send(Message.to("orders").key("anna").text("nested")).join();
      producer.send(Message.to("orders").key("anna").text("plain")).join();

      Patience.until("the next message is processed", () -> sum() == 1);

      assertEquals(1, broker.stored("dead").size());
      String headers = broker.stored("dead").getFirst().headers().toString();
      assertTrue(headers.contains("REQUIRES_NEW"), headers);
    }
  }

  @Test
  void theTransactionOfAKilledProcessOnlyPostponesAMessage() {
    transactionsLive(12);
    Handler handler = inbox.handler((_, session) -> count(session));
    try (ClientSession abandoned = client.startSession()) {
      abandoned.startTransaction();
      count(abandoned);
      Patience.until("the server ends the transaction", () -> isProcessedBy(handler));
    }
    assertEquals(1, sum());
  }

  /** False if it is postponed. */
  private boolean isProcessedBy(Handler handler) {
    try {
      handler.handle(message);
      return true;
    } catch (Postponed _) {
      return false;
    } catch (Exception failure) {
      throw new AssertionError("It has used up an attempt", failure);
    }
  }

  /** That write waits until the server ends the transaction, which is after the inbox's timeout. */
  @Test
  void aWriteWithoutTheSessionThatWaitsForTheTransactionFailsTheHandler() {
    transactionsLive(3);
    Handler handler =
        inbox
            .timeout(Duration.ofSeconds(2))
            .handler((_, session) -> {
              count(session);
              sums.updateOne(eq(name), Updates.inc("calls", 1));
            });

    Exception failure = assertThrows(MongoStoreException.class, () -> handler.handle(message));

    assertTrue(
        String.valueOf(failure.getMessage()).contains("without the session"), failure::toString);
    assertEquals(0, sum());
  }
}
