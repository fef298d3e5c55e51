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
import io.bowline.move.engine.GroupPause;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacementCodec;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.jspecify.annotations.Nullable;

/**
 * Stores placements, the records of which broker a group or outbox uses for a topic, in the
 * collection {@code bowline_placement}. A group's pause is a document of its own there.
 * Thread-safe.
 */
public final class MongoBrokerPlacementStore implements PlacementStore {
  private static final String PAUSE_FIELD = "pause";

  /**
   * The state of a pause's document. 2.0.0 decodes the state of every document, and has no use for
   * an outbox without a topic on a broker of no known system.
   */
  private static final String STATE_OF_PAUSE =
      "1;outbox=bowline-pause;topic=;state=ANYWHERE;lanes=0;system=none;namespace=";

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

  private static String pauseKey(String group) {
    return HexFormat.of().formatHex(RowKeyDigest.of(PAUSE_FIELD, group));
  }

  private static GroupPause decodePause(Document stored) {
    return TopicBrokerPlacementCodec.readPause(MongoStoreDatabase.readBytes(stored, PAUSE_FIELD));
  }

  private GroupRecords find(String description, Bson filter) {
    Map<Boolean, List<Document>> byIsPause =
        mongo
            .runOperation(description, () -> placements.find(filter).into(new ArrayList<>()))
            .stream()
            .collect(Collectors.partitioningBy(one -> one.containsKey(PAUSE_FIELD)));
    return new GroupRecords(
        byIsPause.getOrDefault(false, List.of()).stream()
            .map(MongoBrokerPlacementStore::decodePlacement)
            .toList(),
        byIsPause.getOrDefault(true, List.of()).stream()
            .map(MongoBrokerPlacementStore::decodePause)
            .toList());
  }

  @Override
  public GroupRecords readGroups(List<TopicBrokerPlacement.GroupOrOutbox> groups) {
    return find(
        "Reading the broker of " + (groups.size() == 1 ? groups.getFirst() : "several groups"),
        Filters.in(
            "owner",
            groups.stream()
                .flatMap(one -> Stream.of(ownerKey(one), pauseKey(one.name())))
                .toList()));
  }

  @Override
  public List<GroupPause> readAllPauses() {
    return find("Reading the pauses of groups", Filters.exists(PAUSE_FIELD)).pauses();
  }

  @Override
  public boolean compareAndSetPause(
      String group, @Nullable GroupPause expected, @Nullable GroupPause next) {
    Bson byId = eq(RowKeyDigest.of(PAUSE_FIELD, group));
    return mongo.runOperation(
        "Changing the pause of group " + group,
        () -> {
          Document found = placements.find(byId).first();
          if (!Objects.equals(expected, found == null ? null : decodePause(found))) {
            return false;
          }
          if (found == null) {
            return next == null || insertIfAbsent(byId, toDocument(next));
          }
          Bson unchanged = and(byId, eq(PAUSE_FIELD, found.get(PAUSE_FIELD)));
          return next == null
              ? placements.deleteOne(unchanged).getDeletedCount() > 0
              : placements
                      .updateOne(unchanged, new Document("$set", toDocument(next)))
                      .getMatchedCount()
                  > 0;
        });
  }

  private static Document toDocument(GroupPause pause) {
    return new Document("owner", pauseKey(pause.group()))
        .append("state", STATE_OF_PAUSE.getBytes(StandardCharsets.UTF_8))
        .append(PAUSE_FIELD, TopicBrokerPlacementCodec.write(pause));
  }

  private boolean insertIfAbsent(Bson byId, Document fields) {
    return placements
            .updateOne(byId, Updates.setOnInsert(fields), new UpdateOptions().upsert(true))
            .getUpsertedId()
        != null;
  }

  @Override
  public List<TopicBrokerPlacement> read(TopicBrokerPlacement.GroupOrOutbox owner) {
    return find("Reading the broker of " + owner, eq("owner", ownerKey(owner))).placements();
  }

  @Override
  public List<TopicBrokerPlacement> readAll() {
    return find("Reading the brokers of all topics", Filters.empty()).placements();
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
            return insertIfAbsent(byId, fields);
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
