// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoException;
import com.mongodb.TransactionOptions;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.mongodb.MongoInbox.MessageWork;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.bson.BsonReader;
import org.bson.BsonWriter;
import org.bson.Document;
import org.bson.codecs.Codec;
import org.bson.codecs.DecoderContext;
import org.bson.codecs.EncoderContext;
import org.bson.codecs.configuration.CodecRegistries;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** What a service or its tests do wrong, or in an unusual way. */
final class MongoMistakesIT {
  private final String name = "mistakes-" + UUID.randomUUID();
  private final MongoDatabase database = TestDatabase.client().getDatabase(name);
  private final MongoOutbox outbox = MongoOutbox.in(TestDatabase.client(), name, "shop");

  MongoMistakesIT() {
    MongoSchema.create(TestDatabase.client(), name);
  }

  @AfterEach
  void drop() {
    database.drop();
  }

  private void append(Message message) throws Exception {
    outbox.inTransaction(session -> outbox.append(session, message));
  }

  @Test
  void anOutboxWhoseDatabaseWasDroppedGetsItsIndexesBack() throws Exception {
    append(Message.to("orders"));
    database.drop();
    append(Message.to("orders"));
    assertEquals(1, outbox.pending().rows());
  }

  /** The large lists lose a conflict at their first key, so that the server need not write them. */
  @Test
  void aTransactionOfManyKeysIsReportedButNotASessionThatCommitsInParts() {
    MongoOutbox numbered = MongoOutbox.in(TestDatabase.client(), name, name).keySequences("shop");
    List<Message> most =
        IntStream.range(0, 10_000).mapToObj(key -> Message.to("orders").key("c" + key)).toList();
    Message oneMore = Message.to("orders").key("anna");
    Logger log = (Logger) LoggerFactory.getLogger("io.bowline.warnings.large-transaction");
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.start();
    log.addAppender(logged);
    try (ClientSession holder = TestDatabase.client().startSession();
        ClientSession job = TestDatabase.client().startSession()) {
      TransactionOptions majority =
          TransactionOptions.builder().writeConcern(WriteConcern.MAJORITY).build();
      holder.startTransaction(majority);
      numbered.append(holder, most.getFirst());

      job.startTransaction(majority);
      numbered.append(job, oneMore);
      job.commitTransaction();
      job.startTransaction(majority);
      assertThrows(MongoException.class, () -> numbered.append(job, most));
      job.abortTransaction();
      assertEquals(List.of(), logged.list);

      job.startTransaction(majority);
      numbered.append(job, oneMore);
      assertThrows(MongoException.class, () -> numbered.append(job, most));
      assertEquals(1, logged.list.size());
    } finally {
      log.detachAppender(logged);
    }
  }

  @Test
  void theTransactionOfAnOutboxJoinsThatOfTheHandlerAndSoDoesADirectSend() {
    AtomicInteger calls = new AtomicInteger();
    InMemoryBroker broker = InMemoryBroker.named(name);
    try (Bowline bowline = Bowline.connect(broker.address())) {
      bowline.admin().ensure(TopicSpec.of("orders").groups("billing"));
      var producer = bowline.producer("shop").open();
      Message order = Message.to("orders").key("anna").text("1");
      bowline.admin().ensure(TopicSpec.of("notices"));
      MessageWork billing =
          (_, _) -> {
            append(Message.to("invoices"));
            producer.send(Message.to("notices")).join();
            if (calls.incrementAndGet() == 1) {
              throw new IllegalStateException("out of stock");
            }
          };
      ReliableConsumer consumer =
          bowline
              .consumer("orders", "billing")
              .start(MongoInbox.in(TestDatabase.client(), name, "billing").handler(billing));
      producer.send(order).join();
      Patience.until("it is repeated", () -> calls.get() == 2, bowline::health);
      consumer.close();
    }
    assertEquals(1, broker.stored("notices").size());
    assertEquals(1, outbox.pending().rows());
  }

  @Test
  void aSecondGroupKeepsItsMessagesIfALambdaHidesTheSharedInbox() {
    AtomicInteger calls = new AtomicInteger();
    MongoInbox inbox = MongoInbox.in(TestDatabase.client(), name, "billing");
    Handler hiding = message -> inbox.handler((_, _) -> calls.incrementAndGet()).handle(message);
    try (Bowline bowline = Bowline.connect("memory://" + name)) {
      bowline.admin().ensure(TopicSpec.of("orders").groups("billing", "mailing"));
      bowline.consumer("orders", "billing").start(hiding);
      bowline.producer("shop").open().send(Message.to("orders")).join();
      Patience.until("the first group has it", () -> calls.get() > 0);

      ReliableConsumer second = bowline.consumer("orders", "mailing").start(hiding);

      Patience.until(
          "the second has tried",
          () -> inbox.duplicates() > 0 || second.health().reason().contains("postponing"),
          second::health);
      assertEquals(0, second.close(Patience.limit()).settled());
    }
  }

  @Test
  void anIdOrAKeyThatIsCutInsideAnEmojiIsRefused() throws Exception {
    String whole = "good \ud83d\ude00";
    String cut = whole.substring(0, whole.length() - 1);
    for (Message message : List.of(Message.to("orders").id(cut), Message.to("orders").key(cut))) {
      Exception refusal = assertThrows(IllegalArgumentException.class, () -> append(message));
      assertTrue(refusal.toString().contains("surrogate pair at index 5"), refusal::toString);
    }
    append(Message.to("orders").id(whole).key(whole));
    assertEquals(1, outbox.pending().rows());
  }

  @Test
  void workThatCatchesAFailedWriteIsGivenUpSoonWithTheReason() {
    AtomicInteger calls = new AtomicInteger();
    Document twice = new Document("_id", 1);
    var orders = TestDatabase.fresh();
    MongoException failure =
        assertThrows(
            MongoException.class,
            () ->
                outbox.inTransaction(session -> {
                  calls.incrementAndGet();
                  return assertThrows(
                      MongoException.class,
                      () -> orders.insertMany(session, List.of(twice, twice)));
                }));
    assertEquals(5, calls.get());
    assertTrue(failure.toString().contains("duplicate key"), failure::toString);
    assertFalse(failure.hasErrorLabel(MongoException.TRANSIENT_TRANSACTION_ERROR_LABEL));
  }

  /** A codec of the application for a type that the server's answers contain. */
  private static final class OwnCodec implements Codec<Document> {
    @Override
    public Document decode(BsonReader reader, DecoderContext context) {
      throw new UnsupportedOperationException("only for the application's documents");
    }

    @Override
    public void encode(BsonWriter writer, Document value, EncoderContext context) {
      throw new UnsupportedOperationException("only for the application's documents");
    }

    @Override
    public Class<Document> getEncoderClass() {
      return Document.class;
    }
  }

  @Test
  void theCodecsOfTheApplicationAreNotUsedForTheServersAnswers() {
    var codecs =
        CodecRegistries.fromRegistries(
            CodecRegistries.fromCodecs(new OwnCodec()),
            MongoClientSettings.getDefaultCodecRegistry());
    try (MongoClient client =
        MongoClients.create(TestDatabase.settings().codecRegistry(codecs).build())) {
      assertEquals(
          Duration.ofSeconds(60),
          new MongoStoreDatabase(client, name).queryTransactionLifetimeLimit());
    }
  }
}
