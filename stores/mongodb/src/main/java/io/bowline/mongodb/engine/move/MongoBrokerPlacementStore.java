// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.move;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gt;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Projections;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import io.bowline.engine.store.RowKeyDigest;
import io.bowline.mongodb.engine.client.MongoStoreCollection;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import io.bowline.mongodb.engine.outbox.OutboxDocuments;
import io.bowline.mongodb.engine.outbox.OutboxLeaseDocuments;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacementCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.jspecify.annotations.Nullable;

/**
 * Stores placements, the records of which broker a group or outbox uses for a topic, in the
 * collection {@code bowline_placement}. Thread-safe.
 */
public final class MongoBrokerPlacementStore implements PlacementStore {
  private final MongoStoreDatabase mongo;
  private final MongoCollection<Document> placements;

  public MongoBrokerPlacementStore(MongoStoreDatabase database) {
    this.mongo = database.withRequiredCollections(MongoStoreCollection.PLACEMENTS);
    this.placements = mongo.collection(MongoStoreCollection.PLACEMENTS);
  }

  private static String ownerKey(TopicBrokerPlacement.GroupOrOutbox owner) {
    return HexFormat.of()
        .formatHex(
            RowKeyDigest.of(
                owner.isOutbox() ? "outbox" : "group", owner.name(), owner.topic().orElse("")));
  }

  private static TopicBrokerPlacement decodePlacement(Document stored) {
    return TopicBrokerPlacementCodec.read(MongoStoreDatabase.readBytes(stored, "state"));
  }

  private List<TopicBrokerPlacement> findPlacements(String description, Bson filter) {
    return mongo.runOperation(
        description,
        () ->
            placements
                .find(filter)
                .map(MongoBrokerPlacementStore::decodePlacement)
                .into(new ArrayList<>()));
  }

  @Override
  public List<TopicBrokerPlacement> read(TopicBrokerPlacement.GroupOrOutbox owner) {
    return findPlacements("Reading the broker of " + owner, eq("owner", ownerKey(owner)));
  }

  @Override
  public List<TopicBrokerPlacement> readAll() {
    return findPlacements("Reading the brokers of all topics", Filters.empty());
  }

  @Override
  public boolean compareAndSet(@Nullable TopicBrokerPlacement expected, TopicBrokerPlacement next) {
    String owner = ownerKey(next.owner());
    Bson id = eq(RowKeyDigest.of(owner, next.topic()));
    Document fields =
        new Document("owner", owner).append("state", TopicBrokerPlacementCodec.write(next));
    return mongo.runOperation(
        "Recording the broker of " + next.owner(),
        () -> {
          if (expected == null) {
            return placements
                    .updateOne(id, Updates.setOnInsert(fields), new UpdateOptions().upsert(true))
                    .getUpsertedId()
                != null;
          }
          Document found = placements.find(id).first();
          return found != null
              && decodePlacement(found).equals(expected)
              && placements
                      .updateOne(
                          and(id, eq("state", found.get("state"))), new Document("$set", fields))
                      .getMatchedCount()
                  > 0;
        });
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
                .map(row -> row.getString("messageId")));
  }

  @Override
  public Duration readLongestWait(String outbox) {
    return new OutboxDocuments(mongo, outbox, new OutboxLeaseDocuments(mongo, outbox))
        .countPending(1)
        .oldest();
  }

  @Override
  public Set<String> readOutboxTopics(String outbox) {
    return mongo.runOperation(
        "Listing the topics in outbox " + outbox,
        () -> mongo.findDistinctTexts(MongoStoreCollection.OUTBOX, "topic", eq("outbox", outbox)));
  }

  /** Two stores are equal if they use the same database. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof MongoBrokerPlacementStore documents
        && mongo.isSameDatabase(documents.mongo);
  }

  @Override
  public int hashCode() {
    return mongo.toString().hashCode();
  }
}
