// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.outbox;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gt;

import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Projections;
import io.bowline.engine.store.DatabaseInspector;
import io.bowline.mongodb.engine.client.MongoStoreCollection;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.Document;
import org.bson.conversions.Bson;

/** Reads the outboxes and the inboxes in one database, which has no retry store. Thread-safe. */
public final class MongoDatabaseInspector implements DatabaseInspector {
  private final MongoStoreDatabase mongo;

  public MongoDatabaseInspector(MongoStoreDatabase mongo) {
    this.mongo = mongo;
  }

  @Override
  public Map<String, Long> countRelaysByOutbox() {
    return mongo.runOperation(
        "Counting the relays of outboxes",
        () -> {
          Bson alive = gt("aliveUntil", Date.from(Instant.ofEpochMilli(mongo.queryNowMillis())));
          Map<String, Long> relays = new HashMap<>();
          for (String outbox :
              mongo.findDistinctTexts(MongoStoreCollection.LANES, "outbox", Filters.empty())) {
            relays.put(
                outbox,
                mongo
                    .collection(MongoStoreCollection.RELAYS)
                    .countDocuments(and(eq("outbox", outbox), alive)));
          }
          return relays;
        });
  }

  @Override
  public Optional<String> findMessageLargerThan(String outbox, String topic, long bytes) {
    Bson large =
        Filters.expr(new Document("$gt", List.of(new Document("$binarySize", "$message"), bytes)));
    Bson filter = and(eq("outbox", outbox), gt("lane", -1), eq("topic", topic), large);
    return mongo.runOperation(
        "Checking the sizes in outbox " + outbox,
        () ->
            Optional.ofNullable(
                    mongo
                        .collection(MongoStoreCollection.OUTBOX)
                        .find(filter)
                        .projection(Projections.include("messageId"))
                        .first())
                .map(document -> document.getString("messageId")));
  }

  @Override
  public Duration readLongestWait(String outbox) {
    return new OutboxDocuments(mongo, outbox, new OutboxLeaseDocuments(mongo, outbox))
        .countPending(1)
        .oldest();
  }

  @Override
  public boolean hasProcessedMessagesOf(String topic) {
    return mongo.runOperation(
        "Looking for a processed message of topic " + topic,
        () ->
            mongo.collection(MongoStoreCollection.INBOX).find(eq("topic", topic)).first() != null);
  }

  @Override
  public Set<String> readOutboxTopics(String outbox) {
    return mongo.runOperation(
        "Listing the topics in outbox " + outbox,
        () -> mongo.findDistinctTexts(MongoStoreCollection.OUTBOX, "topic", eq("outbox", outbox)));
  }
}
