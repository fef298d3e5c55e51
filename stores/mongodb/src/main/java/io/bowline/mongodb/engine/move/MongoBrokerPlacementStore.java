// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.move;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import io.bowline.engine.store.DatabaseInspector;
import io.bowline.engine.store.RowKeyDigest;
import io.bowline.mongodb.engine.client.MongoStoreCollection;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import io.bowline.mongodb.engine.outbox.MongoDatabaseInspector;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacementCodec;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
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
    String ownerKey = ownerKey(next.owner());
    Bson byId = eq(RowKeyDigest.of(ownerKey, next.topic()));
    Document fields =
        new Document("owner", ownerKey).append("state", TopicBrokerPlacementCodec.write(next));
    return mongo.runOperation(
        "Recording the broker of " + next.owner(),
        () -> {
          if (expected == null) {
            return placements
                    .updateOne(byId, Updates.setOnInsert(fields), new UpdateOptions().upsert(true))
                    .getUpsertedId()
                != null;
          }
          Document found = placements.find(byId).first();
          return found != null
              && decodePlacement(found).equals(expected)
              && placements
                      .updateOne(
                          and(byId, eq("state", found.get("state"))), new Document("$set", fields))
                      .getMatchedCount()
                  > 0;
        });
  }

  @Override
  public DatabaseInspector inspector() {
    return new MongoDatabaseInspector(mongo);
  }

  /** Two stores are equal if they use the same database. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof MongoBrokerPlacementStore store && mongo.isSameDatabase(store.mongo);
  }

  @Override
  public int hashCode() {
    return mongo.toString().hashCode();
  }
}
