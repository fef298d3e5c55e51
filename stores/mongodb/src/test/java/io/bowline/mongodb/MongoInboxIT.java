// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import static com.mongodb.client.model.Filters.eq;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.mongodb.MongoException;
import com.mongodb.TransactionOptions;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Updates;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.engine.store.InboxFailureAction;
import io.bowline.gap.GapStore;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.mongodb.engine.client.MongoFailureClassifier;
import io.bowline.testkit.EffectsOnceConformance;
import io.bowline.testkit.engine.store.ReceivedMessageFactory;
import io.bowline.testkit.servers.LocalMongo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.bson.Document;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The kit, and what is special about the transactions of MongoDB. */
final class MongoInboxIT extends EffectsOnceConformance<ClientSession> {
  private final String topic = "topic-" + UUID.randomUUID();
  private final MongoCollection<Document> effects = TestDatabase.fresh();
  private final MongoInbox inbox = inbox("billing");

  private static MongoInbox inbox(String group) {
    return MongoInbox.in(TestDatabase.client(), TestDatabase.NAME, group);
  }

  @Override
  protected Handler inboxHandler(String group, InTransaction<ClientSession> work) {
    return inbox(group).handler(work::apply);
  }

  @Override
  protected void writeEffect(ClientSession session, String name) {
    effects.insertOne(session, new Document("id", name));
  }

  @Override
  protected int committedEffects(String name) {
    return (int) effects.countDocuments(eq("id", name));
  }

  @Override
  protected OptionalLong reads() {
    return OptionalLong.of(TestDatabase.reads());
  }

  private Received messageWithId(String id) {
    return ReceivedMessageFactory.withStamp(topic, "key", id);
  }

  private void apply(Received message, ClientSession session) {
    writeEffect(session, message.id());
  }

  private List<String> applied() {
    return effects.find().map(effect -> effect.getString("id")).into(new ArrayList<>());
  }

  @Test
  void aConsumerKnowsThatItIsAnInboxWhichAllowsNoRetryStore() {
    HandlerStores stores = HandlerStores.of(inbox.handler(this::apply));
    assertTrue(stores.isInbox() && stores.placements().isPresent());
    assertFalse(stores.allowsRetryStore());
  }

  @Test
  void aHandlerThatAbortsOrCatchesAnErrorOfTheServerFails() {
    Handler aborting = inbox.handler((_, session) -> session.abortTransaction());
    assertThrows(IllegalStateException.class, () -> aborting.handle(messageWithId("1")));
    Document twice = new Document("_id", 1);
    AtomicInteger calls = new AtomicInteger();
    Handler catching =
        inbox.handler((message, session) -> {
          calls.incrementAndGet();
          apply(message, session);
          assertThrows(
              MongoException.class, () -> effects.insertMany(session, List.of(twice, twice)));
        });
    Exception failure =
        assertThrows(RuntimeException.class, () -> catching.handle(messageWithId("1")));
    assertTrue(calls.get() <= InboxFailureAction.MAX_ATTEMPTS, calls + " calls");
    assertTrue(String.valueOf(failure.getMessage()).contains("duplicate key"), failure::toString);
    assertEquals(List.of(), applied());
  }

  @Test
  void aDocumentThatAnotherTransactionHoldsPostponesTheMessage() throws Exception {
    effects.insertOne(new Document("_id", "sum").append("count", 0));
    Handler counting =
        inbox.handler(
            (_, session) -> effects.updateOne(session, eq("sum"), Updates.inc("count", 1)));
    try (ClientSession other = TestDatabase.client().startSession()) {
      other.startTransaction();
      effects.updateOne(other, eq("sum"), Updates.inc("count", 10));
      assertThrows(Postponed.class, () -> counting.handle(messageWithId("1")));
      other.commitTransaction();
    }
    counting.handle(messageWithId("1"));
    assertEquals(11, Objects.requireNonNull(effects.find().first()).getInteger("count"));
  }

  /** Like a handler that looks a price up, while the shop keeps changing the product. */
  private Handler countingAfterAnotherWrite(Runnable inSecondCall, AtomicInteger calls) {
    effects.insertOne(new Document("_id", "sum").append("count", 0));
    return inbox.handler((_, session) -> {
      effects.updateOne(eq("sum"), Updates.inc("views", 1));
      if (calls.incrementAndGet() == 2) {
        inSecondCall.run();
      }
      effects.updateOne(session, eq("sum"), Updates.inc("count", 1));
    });
  }

  private int count() {
    return Objects.requireNonNull(effects.find(eq("sum")).first()).getInteger("count");
  }

  @Test
  void aHandlerThatWritesABusyDocumentLateIsDoneOnce() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    Handler handler = countingAfterAnotherWrite(() -> {}, calls);
    assertTrue(handledLikeAConsumer(handler, messageWithId("1")));
    handler.handle(messageWithId("1"));
    assertEquals(1, count());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCopyThatIsProcessedDuringARepetitionIsStillRecognised(boolean handlerNoticesIt)
      throws Exception {
    Handler other =
        inbox("billing")
            .handler(
                (_, session) -> effects.updateOne(session, eq("sum"), Updates.inc("count", 1)));
    Runnable overtake =
        () -> {
          assertDoesNotThrow(() -> other.handle(messageWithId("1")));
          if (handlerNoticesIt) {
            throw new IllegalStateException("It is counted already");
          }
        };
    assertTrue(
        handledLikeAConsumer(
            countingAfterAnotherWrite(overtake, new AtomicInteger()), messageWithId("1")));
    assertEquals(1, count());
    assertEquals(1, inbox.duplicates());
  }

  @Test
  void aRepeatedBatchLeavesOutAMessageThatAnotherMemberProcessesMeanwhile() throws Exception {
    effects.insertOne(new Document("_id", "busy"));
    Handler other = inbox("billing").handler(this::apply);
    AtomicInteger calls = new AtomicInteger();
    BatchHandler overtaken =
        inbox.batchHandler((messages, session) -> {
          int call = calls.incrementAndGet();
          if (call == 1) { // after a conflict, the next call precedes the records
            effects.updateOne(eq("busy"), Updates.inc("views", 1));
            effects.updateOne(session, eq("busy"), Updates.inc("views", 1));
          } else if (call == 2) {
            other.handle(messageWithId("1"));
          }
          messages.forEach(one -> apply(one, session));
        });

    assertTrue(
        handledLikeAConsumer(
            first -> overtaken.handle(List.of(first, messageWithId("2"))), messageWithId("1")));

    assertEquals(List.of(1, 1), List.of(committedEffects("1"), committedEffects("2")));
  }

  @Test
  void aMessageThatAKilledMemberHasRecordedIsPostponedWithoutRepetitions() throws Exception {
    AtomicInteger transactions = new AtomicInteger();
    Handler successor =
        inbox
            .transactions(work -> {
              transactions.incrementAndGet();
              managed(WriteConcern.MAJORITY).run(work);
            })
            .handler(this::apply);
    inbox
        .handler((same, _) -> assertThrows(Postponed.class, () -> successor.handle(same)))
        .handle(messageWithId("1"));
    assertEquals(1, transactions.get());
  }

  /** Transactions that the application begins and commits. */
  private static MongoTransactions managed(WriteConcern concern) {
    return work -> {
      try (ClientSession session = TestDatabase.client().startSession()) {
        session.startTransaction(TransactionOptions.builder().writeConcern(concern).build());
        work.in(session);
        session.commitTransaction();
      }
    };
  }

  /** Its effect would be committed without the record of its message. */
  @Test
  void aHandlerThatBeginsTheApplicationsTransactionAgainFails() {
    Handler handler =
        inbox
            .transactions(managed(WriteConcern.MAJORITY))
            .handler((message, session) -> {
              session.abortTransaction();
              session.startTransaction();
              apply(message, session);
            });
    assertThrows(IllegalStateException.class, () -> handler.handle(messageWithId("1")));
    assertEquals(List.of(), applied());
  }

  @Test
  void nothingIsProcessedInATransactionWithoutMajorityConcern() {
    Handler handler = inbox.transactions(managed(WriteConcern.W1)).handler(this::apply);
    Exception refusal = assertThrows(Postponed.class, () -> handler.handle(messageWithId("1")));
    assertTrue(String.valueOf(refusal.getMessage()).contains("w=majority"), refusal::toString);
    assertEquals(List.of(), applied());
  }

  @Test
  void aBatchGetsEachNewMessageOnce() throws Exception {
    inbox.handler(this::apply).handle(messageWithId("2"));
    inbox
        .batchHandler((messages, session) -> messages.forEach(one -> apply(one, session)))
        .handle(Stream.of("3", "2", "1", "3").map(this::messageWithId).toList());
    assertEquals(List.of("2", "3", "1"), applied());
    assertEquals(2, inbox.duplicates());
  }

  @Test
  void aCloudEventThatIsPublishedAgainTakesEffectOnce() throws Exception {
    BatchHandler handler =
        inbox.batchHandler((messages, session) -> messages.forEach(one -> apply(one, session)));
    handler.handle(List.of(event("a", "first"), event("a", "second"), messageWithId("plain")));
    handler.handle(List.of(event("a", "third"), event("b", "other")));
    assertEquals(List.of("first", "plain", "other"), applied());
  }

  private Received event(String id, String nativeId) {
    Map<String, String> headers =
        Map.of("ce_specversion", "1.0", "ce_id", id, "ce_source", "/shop", "ce_type", "ordered");
    return Received.of(new Origin(topic, 0, "0", nativeId), "key", headers, new byte[0]);
  }

  @Test
  void concurrentCopiesThatShareADocumentTakeEffectOnce() throws Exception {
    effects.insertOne(new Document("_id", "sum").append("count", 0));
    Handler counting =
        inbox.handler(
            (_, session) -> effects.updateOne(session, eq("sum"), Updates.inc("count", 1)));
    List<Callable<Boolean>> copies = new ArrayList<>();
    for (int i = 0; i < 90; i++) {
      Received copy = messageWithId("m" + i / 3);
      copies.add(() -> handledLikeAConsumer(counting, copy));
    }
    ExecutorService threads = Executors.newFixedThreadPool(6);
    try {
      for (Future<Boolean> done : threads.invokeAll(copies)) {
        assertTrue(done.get());
      }
    } finally {
      threads.shutdown();
    }
    assertEquals(30, Objects.requireNonNull(effects.find().first()).getInteger("count"));
  }

  /** On a slow machine, conflicts can last for longer than the inbox repeats. */
  private static boolean handledLikeAConsumer(Handler handler, Received message) throws Exception {
    for (int attempt = 0; attempt < 20; attempt++) {
      try {
        handler.handle(message);
        return true;
      } catch (Postponed conflict) {
        assertEquals(
            InboxFailureAction.DatabaseFailureKind.CONFLICT,
            MongoFailureClassifier.classify(conflict));
      }
    }
    return false;
  }

  @Test
  void aRecordExpiresAnHourAfterTheTimeForWhichItIsRemembered() throws Exception {
    inbox.remembers(Duration.ofDays(2)).handler(this::apply).handle(messageWithId("1"));
    inbox.remembers(Duration.ofDays(1)).handler(this::apply).handle(messageWithId("1"));
    assertEquals(Duration.ofHours(49), lifetimeOfRecord());
  }

  @Test
  void laterSettingsKeepTheTimeForWhichMessagesAreRemembered() throws Exception {
    inbox
        .remembers(Duration.ofDays(30))
        .timeout(Duration.ofMinutes(1))
        .transactions(managed(WriteConcern.MAJORITY))
        .handler(this::apply)
        .handle(messageWithId("1"));
    assertEquals(Duration.ofDays(30).plusHours(1), lifetimeOfRecord());
  }

  private Duration lifetimeOfRecord() {
    Document record =
        Objects.requireNonNull(
            TestDatabase.collection("bowline_inbox").find(eq("topic", topic)).first());
    return Duration.between(
        record.getDate("doneAt").toInstant(), record.getDate("expiresAt").toInstant());
  }

  /** Without a time limit, a call would wait for as long as the server is frozen. */
  @Test
  @Tag("long")
  void whileTheServerIsFrozenCallsEndAndMessagesArePostponed() throws Exception {
    try (LocalMongo server = LocalMongo.startNew();
        MongoClient client = MongoClients.create(server.address())) {
      MongoSchema.create(client, "shop");
      AtomicInteger calls = new AtomicInteger();
      Handler handler =
          MongoInbox.in(client, "shop", "billing")
              .timeout(Duration.ofSeconds(5))
              .handler((_, _) -> calls.incrementAndGet());
      MongoOutbox outbox = MongoOutbox.in(client, "shop", "shop");
      MongoGapStore gaps = MongoGapStore.in(client, "shop");
      GapStore.GroupLane lane = new GapStore.GroupLane(topic, "billing", 0);
      handler.handle(messageWithId("1"));
      outbox.pending();
      gaps.claim(lane);
      server.pause();
      assertThrows(MongoStoreException.class, () -> gaps.claim(lane));
      assertThrows(Postponed.class, () -> handler.handle(messageWithId("2")));
      assertThrows(MongoStoreException.class, outbox::pending);
      server.resume();
      handler.handle(messageWithId("1"));
      assertEquals(1, calls.get());
    }
  }

  @Test
  void underAnotherSpellingOfItsTopicAMessageIsAppliedOnceAlsoAfterEarlierVersions()
      throws Exception {
    List<String> handled = new ArrayList<>();
    Handler handler = inbox.handler((order, _) -> handled.add(order.text()));
    String dotted = topic + ".eu";
    BiFunction<String, String, Received> earlier =
        (id, nativeId) -> ReceivedMessageFactory.withRespelledTopic(dotted, id, nativeId, true);
    BiFunction<String, String, Received> current =
        (id, nativeId) -> ReceivedMessageFactory.withRespelledTopic(dotted, id, nativeId, false);

    handler.handle(earlier.apply("before the upgrade", "N1"));
    handler.handle(current.apply("before the upgrade", "N1"));
    handler.handle(current.apply("sent twice", "N3"));
    handler.handle(current.apply("sent twice", "N4"));

    assertEquals(List.of("before the upgrade", "sent twice"), handled);
  }
}
