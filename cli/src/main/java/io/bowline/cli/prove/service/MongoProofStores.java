// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.prove.service;

import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Indexes;
import com.mongodb.client.model.Projections;
import com.mongodb.client.model.Sorts;
import io.bowline.consumer.BatchHandler;
import io.bowline.consumer.ConsumerBuilder;
import io.bowline.consumer.Handler;
import io.bowline.message.Received;
import io.bowline.mongodb.MongoGapStore;
import io.bowline.mongodb.MongoInbox;
import io.bowline.mongodb.MongoOutbox;
import io.bowline.mongodb.MongoSchema;
import io.bowline.outbox.OutboxStore;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import org.bson.BsonTimestamp;
import org.bson.Document;

/** The stores of a run on MongoDB, in a database of their own. There is no retry store. */
public final class MongoProofStores extends ProofStores {
  private static final int PAGE_SIZE = 10_000;
  private static final int TIMEOUT_SECONDS = 30;

  private final MongoClient client;
  private final MongoDatabase database;
  private final MongoCollection<Document> effects;

  public MongoProofStores(MongoClient client, String runId) {
    this.client = client;
    this.database =
        client
            .getDatabase("prove_" + runId)
            .withReadPreference(ReadPreference.primary())
            .withReadConcern(ReadConcern.MAJORITY)
            .withWriteConcern(WriteConcern.MAJORITY)
            .withTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    this.effects = database.getCollection("effects");
  }

  @Override
  public String description() {
    return "collections of database " + database.getName();
  }

  @Override
  public String describeStoreKinds() {
    return "outbox, inbox, gap store";
  }

  @Override
  public String readServerVersion() {
    return "MongoDB " + database.runCommand(new Document("buildInfo", 1)).getString("version");
  }

  @Override
  public void create() {
    MongoSchema.create(client, database.getName());
    effects.createIndex(Indexes.ascending("id"));
  }

  @Override
  void withOutbox(BiConsumer<OutboxStore, OutboxAppender> sender) {
    MongoOutbox outbox = MongoOutbox.in(client, database.getName(), OUTBOX_NAME);
    sender.accept(
        outbox,
        (messages, last) ->
            outbox.inTransaction(session -> {
              outbox.append(session, messages);
              return last.call();
            }));
  }

  @Override
  void withInbox(
      ConsumerBuilder consumer,
      String group,
      BatchHandler afterEffects,
      BiConsumer<Handler, BatchHandler> member) {
    MongoInbox inbox = MongoInbox.in(client, database.getName(), group);
    MongoInbox.BatchWork work =
        (messages, session) -> {
          addEffects(session, messages);
          afterEffects.handle(messages);
        };
    consumer.gapStore(MongoGapStore.in(client, database.getName()));
    member.accept(
        inbox.handler((message, session) -> work.handle(List.of(message), session)),
        inbox.batchHandler(work));
  }

  /**
   * Inserts one effect document for each message. Its empty timestamp, which the server replaces
   * with the next time of the cluster, records the order.
   */
  private void addEffects(ClientSession transaction, List<Received> messages) {
    // The insert does not use the timeout of the other operations, since the transaction has
    // its own.
    client
        .getDatabase(database.getName())
        .getCollection("effects")
        .insertMany(
            transaction,
            messages.stream()
                .map(one ->
                    new Document("id", new BsonTimestamp())
                        .append("message", ProofConsumer.messageNumber(one)))
                .toList());
  }

  @Override
  public void readEffects(AtomicLong lastReadPosition, LongConsumer messages) {
    List<Document> page;
    do {
      page =
          effects
              .find(Filters.gt("id", new BsonTimestamp(lastReadPosition.get())))
              .sort(Sorts.ascending("id"))
              .limit(PAGE_SIZE)
              .into(new ArrayList<>());
      for (Document effect : page) {
        messages.accept(effect.getLong("message"));
        lastReadPosition.set(effect.get("id", BsonTimestamp.class).getValue());
      }
    } while (!page.isEmpty());
  }

  @Override
  public void readOutbox(LongConsumer messages) {
    database
        .getCollection("bowline_outbox")
        .find()
        .projection(Projections.include("messageId"))
        .forEach(row -> messages.accept(ProofWorkload.numberOfId(row.getString("messageId"))));
  }

  @Override
  public void readRetries(LongConsumer messages) {}

  /** Drops the collections one by one, since the role {@code readWrite} may not drop a database. */
  @Override
  public void drop() {
    database
        .listCollectionNames()
        .into(new ArrayList<>())
        .forEach(name -> database.getCollection(name).drop());
  }
}
