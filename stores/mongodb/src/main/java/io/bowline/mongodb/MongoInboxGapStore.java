// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import static com.mongodb.client.model.Filters.eq;

import com.mongodb.MongoException;
import com.mongodb.client.model.Sorts;
import com.mongodb.client.model.Updates;
import io.bowline.engine.Threads;
import io.bowline.gap.GapStore;
import io.bowline.inbox.engine.InboxGapStore;
import io.bowline.mongodb.engine.client.MongoStoreCollection;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import io.bowline.mongodb.engine.inbox.InboxDocuments;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.bson.conversions.Bson;

/** The gap store that a {@link MongoInbox} brings. Thread-safe. */
final class MongoInboxGapStore implements InboxGapStore {
  /** How long a consumer's start waits for the check of the collections: 5 s. */
  private static final Duration START_CHECK_TIMEOUT = Duration.ofSeconds(5);

  private static final int UNAUTHORIZED_CODE = 13;

  private final MongoStoreDatabase mongo;
  private final MongoGapStore store;
  private final InboxDocuments records;

  MongoInboxGapStore(MongoStoreDatabase database, InboxDocuments records) {
    this.mongo =
        database.withRequiredCollections(
            MongoStoreCollection.GAP_LANES, MongoStoreCollection.GAP_CHAINS);
    this.store = new MongoGapStore(mongo);
    this.records = records;
  }

  @Override
  public GapStore store() {
    return store;
  }

  @Override
  public boolean isSameAs(GapStore other) {
    return other instanceof MongoGapStore named && named.isIn(mongo);
  }

  @Override
  public void checkAtStart() {
    Optional<IllegalStateException> refusal =
        Threads.runCheckWithTimeout(
            "bowline-database-check", START_CHECK_TIMEOUT, this::findRefusal);
    if (refusal.isPresent()) {
      throw refusal.get();
    }
  }

  private Optional<IllegalStateException> findRefusal() {
    try {
      mongo.checkSetupIfDue();
      List.of(MongoStoreCollection.GAP_LANES, MongoStoreCollection.GAP_CHAINS)
          .forEach(this::useEachRight);
      return Optional.empty();
    } catch (MongoStoreDatabase.Refusal missing) {
      return Optional.of(toRefusal(String.valueOf(missing.getMessage()), missing));
    } catch (MongoException failure) {
      return failure.getCode() == UNAUTHORIZED_CODE
          ? Optional.of(
              toRefusal(
                  "Grant the user the actions find, insert, update, remove and listIndexes on the"
                      + " collections bowline_gap_lane and bowline_gap_chain of "
                      + mongo,
                  failure))
          : Optional.empty();
    }
  }

  /** Changes nothing, and so cannot check the right to insert. */
  private void useEachRight(MongoStoreCollection schema) {
    Bson none = eq("_id", false);
    mongo.collection(schema).find(none).first();
    mongo.collection(schema).updateOne(none, Updates.inc("saves", 0L));
    mongo.collection(schema).deleteOne(none);
  }

  private static IllegalStateException toRefusal(String advice, RuntimeException cause) {
    return new IllegalStateException(
        "The inbox is not started: it cannot use its gap store. %s. %s"
            .formatted(advice, HOW_TO_TURN_OFF),
        cause);
  }

  @Override
  public boolean hasUnsavedMessages(GapStore.GroupLane lane) {
    return mongo.runOperation(
        "Comparing the inbox with " + lane,
        () -> records.hasUnsavedMessages(lane.topic(), readLastSave(lane)));
  }

  /** The time of a lane's last save, rounded down to seconds. */
  private Instant readLastSave(GapStore.GroupLane lane) {
    Document newest =
        mongo
            .collection(MongoStoreCollection.GAP_CHAINS)
            .find(eq("lane", MongoGapStore.laneId(lane)))
            .sort(Sorts.descending("saved"))
            .first();
    return newest == null
        ? Instant.EPOCH
        : Instant.ofEpochSecond(newest.get("saved", BsonTimestamp.class).getTime());
  }
}
