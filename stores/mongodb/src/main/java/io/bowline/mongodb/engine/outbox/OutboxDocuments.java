// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.outbox;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.in;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.CountOptions;
import com.mongodb.client.model.DeleteManyModel;
import com.mongodb.client.model.DeleteOptions;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Projections;
import com.mongodb.client.model.Sorts;
import io.bowline.mongodb.engine.client.MongoStoreCollection;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.Pending;
import io.bowline.outbox.engine.store.OutboxMessages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.bson.conversions.Bson;

/** Counts and deletes the messages of an outbox. Thread-safe. */
public final class OutboxDocuments {
  private final MongoStoreDatabase mongo;
  private final String outboxName;
  private final OutboxLeaseDocuments lanes;
  private final MongoCollection<Document> rows;

  public OutboxDocuments(MongoStoreDatabase mongo, String outboxName, OutboxLeaseDocuments lanes) {
    this.mongo = mongo;
    this.outboxName = outboxName;
    this.lanes = lanes;
    this.rows = mongo.collection(MongoStoreCollection.OUTBOX);
  }

  /** The names of all outboxes, sorted. The server reads one index entry for each. */
  public static List<String> listOutboxNames(MongoStoreDatabase mongo) {
    return mongo.runOperation(
        "Listing the outboxes",
        () -> {
          Set<String> names = new TreeSet<>();
          for (MongoStoreCollection one :
              List.of(
                  MongoStoreCollection.LANES,
                  MongoStoreCollection.OUTBOX,
                  MongoStoreCollection.PARKED)) {
            names.addAll(mongo.findDistinctTexts(one, "outbox", Filters.empty()));
          }
          return List.copyOf(names);
        });
  }

  /**
   * Deletes the rows that still hold confirmed messages, and returns the leases that are no longer
   * valid. Uses no transaction, which a frozen relay would keep open for a minute. A takeover after
   * the check of the leases is harmless, since the deleted messages are confirmed.
   */
  public Set<LaneLease> deleteIfUnchanged(Map<LaneLease, Map<Long, String>> confirmed) {
    return mongo.runWrite(
        "Deleting sent messages of outbox " + outboxName,
        session -> {
          Set<LaneLease> lost = new HashSet<>(confirmed.keySet());
          List<DeleteManyModel<Document>> deletions = new ArrayList<>();
          for (LaneLease lease : lanes.findValidLeases(confirmed.keySet())) {
            lost.remove(lease);
            Map<Long, String> ids = Objects.requireNonNull(confirmed.get(lease));
            // The rows may have been moved aside, if an operator parked their key.
            Bson lane = in("lane", lease.lane(), OutboxRowDocument.parkingLaneOf(lease.lane()));
            deletions.add(
                new DeleteManyModel<>(
                    and(
                        eq("outbox", outboxName),
                        lane,
                        in("id", OutboxRowDocument.toTimestamps(ids.keySet())),
                        in("messageId", ids.values())),
                    new DeleteOptions().hintString(MongoStoreCollection.LANE_INDEX)));
          }
          if (!deletions.isEmpty()) {
            rows.bulkWrite(session, deletions);
          }
          return lost;
        });
  }

  /** How many messages wait, counted up to a limit. */
  public long countUpTo(long limit) {
    return mongo.runOperation(
        "Counting outbox " + outboxName,
        () ->
            rows.countDocuments(
                eq("outbox", outboxName),
                new CountOptions().limit((int) limit).hintString(MongoStoreCollection.LANE_INDEX)));
  }

  /** Counts messages and parked keys up to a limit. */
  public Pending countPending(int limit) {
    return mongo.runOperation(
        "Counting outbox " + outboxName,
        () ->
            new Pending(
                countUpTo(limit),
                findAgeOfOldestUnparked(),
                (int)
                    mongo
                        .collection(MongoStoreCollection.PARKED)
                        .countDocuments(
                            eq("outbox", outboxName), new CountOptions().limit(limit))));
  }

  /** The age of the oldest unparked row. Reads only the first index entry of each lane. */
  private Duration findAgeOfOldestUnparked() {
    List<Integer> all = IntStream.range(0, OutboxMessages.LANE_COUNT).boxed().toList();
    Document first =
        rows.find(and(eq("outbox", outboxName), in("lane", all)))
            .sort(Sorts.ascending("id"))
            .projection(Projections.include("id"))
            .hintString(MongoStoreCollection.LANE_INDEX)
            .first();
    return first == null
        ? Duration.ZERO
        : Duration.ofMillis(
            Math.max(
                1,
                mongo.queryNowMillis()
                    - OutboxRowDocument.appendedAtMillis(first.get("id", BsonTimestamp.class))));
  }
}
