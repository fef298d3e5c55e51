// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.client;

import static com.mongodb.client.model.Filters.lt;

import com.mongodb.MongoCommandException;
import com.mongodb.client.MongoDatabase;
import com.mongodb.client.model.IndexModel;
import com.mongodb.client.model.IndexOptions;
import com.mongodb.client.model.Indexes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Bowline's collections, each with the indexes that it needs. */
public enum MongoStoreCollection {
  OUTBOX(
      "bowline_outbox",
      ascendingIndex(MongoStoreCollection.LANE_INDEX, "outbox", "lane", "id", "messageId"),
      new IndexModel(
          Indexes.ascending("outbox", "line", "id"),
          new IndexOptions()
              .name(MongoStoreCollection.PARKED_ROWS_INDEX)
              .partialFilterExpression(lt("lane", 0)))),
  LANES("bowline_outbox_lane", ascendingIndex("by_outbox", "outbox")),
  RELAYS("bowline_outbox_relay", ttlIndex("aliveUntil", Duration.ofMinutes(10))),
  PARKED("bowline_outbox_parked", ascendingIndex("by_age", "outbox", "parkedAt")),
  KEY_SEQUENCES("bowline_key_sequence"),
  INBOX("bowline_inbox", ttlIndex("expiresAt", Duration.ZERO)),
  GAP_LANES("bowline_gap_lane", ascendingIndex("by_group", "group")),
  GAP_CHAINS("bowline_gap_chain", ascendingIndex("by_lane", "lane", "open")),
  PLACEMENTS("bowline_placement", ascendingIndex("by_owner", "owner"));

  /**
   * The index by which a relay reads the outbox's lanes. It includes the message ids, so rows that
   * the relay already has in memory are recognized without fetching their documents.
   */
  public static final String LANE_INDEX = "by_lane";

  /** The index of the outbox that has only the messages of parked keys. */
  public static final String PARKED_ROWS_INDEX = "parked_by_key";

  private static final int NAMESPACE_EXISTS_CODE = 48;

  private final String collectionName;

  @SuppressWarnings("ImmutableEnumChecker") // nothing changes the models
  private final List<IndexModel> indexes;

  MongoStoreCollection(String collectionName, IndexModel... indexes) {
    this.collectionName = collectionName;
    this.indexes = List.of(indexes);
  }

  private static IndexModel ascendingIndex(String name, String... fields) {
    return new IndexModel(Indexes.ascending(fields), new IndexOptions().name(name));
  }

  private static IndexModel ttlIndex(String field, Duration expireAfter) {
    return new IndexModel(
        Indexes.ascending(field),
        new IndexOptions().name("expiry").expireAfter(expireAfter.toSeconds(), TimeUnit.SECONDS));
  }

  public String collectionName() {
    return collectionName;
  }

  /** Creates the collection and its indexes, if they are missing. */
  void createIfMissing(MongoDatabase database) {
    try {
      database.createCollection(collectionName);
    } catch (MongoCommandException failure) {
      if (failure.getErrorCode() != NAMESPACE_EXISTS_CODE) {
        throw failure;
      }
    }
    if (!indexes.isEmpty()) {
      database.getCollection(collectionName).createIndexes(indexes);
    }
  }

  /** Whether the collection and its indexes exist. */
  boolean existsIn(MongoDatabase database) {
    List<String> names =
        database
            .getCollection(collectionName)
            .listIndexes()
            .map(index -> index.getString("name"))
            .into(new ArrayList<>());
    return !names.isEmpty()
        && indexes.stream().allMatch(index -> names.contains(index.getOptions().getName()));
  }
}
