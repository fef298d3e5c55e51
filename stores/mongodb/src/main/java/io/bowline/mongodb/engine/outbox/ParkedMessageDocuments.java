// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.outbox;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gt;
import static com.mongodb.client.model.Filters.or;

import com.mongodb.client.ClientSession;
import com.mongodb.client.FindIterable;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Projections;
import com.mongodb.client.model.Sorts;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.Updates;
import io.bowline.message.Message;
import io.bowline.mongodb.engine.client.MongoStoreCollection;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.sequence.SequenceKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.bson.types.Binary;
import org.jspecify.annotations.Nullable;

/** The messages of parked keys, as an operator reads, changes and unparks them. Thread-safe. */
public final class ParkedMessageDocuments {
  private final MongoStoreDatabase mongo;
  private final String outboxName;
  private final ParkedKeyDocuments parking;
  private final MongoCollection<Document> rows;

  /** The counters of key numbers; null if the outbox has no key sequences. */
  private final @Nullable MongoKeyNumberCounters keyNumberCounters;

  public ParkedMessageDocuments(
      MongoStoreDatabase mongo,
      String outboxName,
      ParkedKeyDocuments parking,
      @Nullable String source) {
    this.mongo = mongo;
    this.outboxName = outboxName;
    this.parking = parking;
    this.rows = mongo.collectionForTransaction(MongoStoreCollection.OUTBOX);
    this.keyNumberCounters = source == null ? null : new MongoKeyNumberCounters(mongo, source);
  }

  /** Matches the rows of a parked key, including those that no relay has moved aside yet. */
  private Optional<Bson> rowFilterIfKeyIsParked(ClientSession session, Binary keyDigest) {
    return parking
        .findLane(session, keyDigest)
        .map(lane ->
            or(parking.rowsInParkingLaneFilter(keyDigest), keyInLaneFilter(lane, keyDigest)));
  }

  private Bson keyInLaneFilter(int lane, Binary keyDigest) {
    return and(eq("outbox", outboxName), eq("lane", lane), eq("line", keyDigest));
  }

  private FindIterable<Document> findInIdOrder(ClientSession session, Bson filter) {
    return rows.find(session, filter).sort(Sorts.ascending("id"));
  }

  /**
   * The document ids of the first rows of a parked key that meet a condition. The indexes are
   * named, since trying out plans on large messages takes the server longer than an operation may.
   */
  private List<Object> findFirstIds(
      ClientSession session, Binary keyDigest, Bson condition, int maxRows) {
    Integer lane = parking.findLane(session, keyDigest).orElse(null);
    if (lane == null || maxRows < 1) {
      return List.of();
    }
    List<Document> found = new ArrayList<>();
    Map.of(
            MongoStoreCollection.PARKED_ROWS_INDEX,
            parking.rowsInParkingLaneFilter(keyDigest),
            MongoStoreCollection.LANE_INDEX,
            keyInLaneFilter(lane, keyDigest))
        .forEach((index, ofKey) ->
            findInIdOrder(session, and(ofKey, condition))
                .hintString(index)
                .projection(Projections.include("id"))
                .limit(maxRows)
                .into(found));
    return found.stream()
        .sorted(Comparator.comparing(row -> row.get("id", BsonTimestamp.class)))
        .limit(maxRows)
        .map(row -> row.get("_id"))
        .toList();
  }

  private Document readRow(ClientSession session, Object id) {
    return Objects.requireNonNull(rows.find(session, eq(id)).first());
  }

  public List<OutboxRow> readFirstRows(Binary keyDigest, int maxRows, long maxBytes) {
    return mongo.runTransaction(
        "Reading parked messages of outbox " + outboxName,
        session ->
            readFirstRows(
                session, findFirstIds(session, keyDigest, Filters.empty(), maxRows), maxBytes));
  }

  private List<OutboxRow> readFirstRows(ClientSession session, List<Object> ids, long maxBytes) {
    List<OutboxRow> first = new ArrayList<>();
    long size = 0;
    while (first.size() < ids.size() && size < maxBytes) {
      OutboxRowDocument row = OutboxRowDocument.of(readRow(session, ids.get(first.size())));
      first.add(row.decodeRow());
      size += row.bodySizeBytes();
    }
    return first;
  }

  /** Whether the rows of a key have no numbers, or the source has a counter for the key. */
  public boolean isUnnumberedOrHasCounter(Binary keyDigest) {
    return mongo.runTransaction(
        "Reading the numbers of a parked key of outbox " + outboxName,
        session ->
            rowFilterIfKeyIsParked(session, keyDigest)
                .map(filter -> rows.find(session, and(filter, gt("number", 0L))).first())
                .map(row ->
                    keyNumberCounters != null
                        && keyNumberCounters.hasCounter(session, readUntruncatedKey(row)))
                .orElse(true));
  }

  /** Unparks a key; false if it is not parked. */
  public boolean unpark(Binary keyDigest) {
    boolean begun =
        mongo.runTransaction(
            "Unparking in outbox " + outboxName,
            session ->
                parking.lockKeyIfParked(session, keyDigest, Filters.empty())
                    && assignNumbersAndBeginUnparking(session, keyDigest));
    return parking.completeUnparking(keyDigest) || begun;
  }

  /**
   * Replaces the refused message of a key, and unparks the key.
   *
   * @param replacement null to delete the message
   * @return false, and nothing is changed, unless the key is parked for this message
   */
  public boolean replaceAndUnpark(
      Binary keyDigest, String messageId, @Nullable Message replacement) {
    boolean replaced =
        !messageId.isEmpty()
            && mongo.runTransaction(
                "Changing a parked message of outbox " + outboxName,
                session ->
                    replaceOrDeleteRefusedMessage(session, keyDigest, messageId, replacement)
                        && assignNumbersAndBeginUnparking(session, keyDigest));
    if (replaced) {
      parking.completeUnparking(keyDigest);
    }
    return replaced;
  }

  private boolean replaceOrDeleteRefusedMessage(
      ClientSession session, Binary keyDigest, String messageId, @Nullable Message replacement) {
    if (!parking.lockKeyIfParked(
        session,
        keyDigest,
        eq(
            "messageId",
            OutboxRowDocument.truncate(messageId, OutboxRowDocument.MAX_DISPLAY_CODE_POINTS)))) {
      return false;
    }
    Bson ofKey = rowFilterIfKeyIsParked(session, keyDigest).orElseThrow();
    List<Object> ids = findFirstIds(session, keyDigest, messageIdFilter(messageId), 1);
    if (ids.isEmpty()) {
      return false;
    }
    Document refused = readRow(session, ids.getFirst());
    Bson itself = eq(refused.get("_id"));
    if (replacement != null) {
      rows.updateOne(
          session,
          itself,
          new Document("$set", OutboxRowDocument.messageFields(outboxName, replacement)));
      return true;
    }
    rows.deleteOne(session, itself);
    long number = refused.getLong("number");
    if (number > 0) { // the number of each later message decreases by one, so that no gap remains
      if (keyNumberCounters == null
          || keyNumberCounters.addAndGet(session, readUntruncatedKey(refused), -1) < 0) {
        throw new IllegalStateException(
            "Dropping a message of outbox %s, which has a sequence number: set the source as for its relays (keySequences)"
                .formatted(outboxName));
      }
      rows.updateMany(session, and(ofKey, gt("number", number)), Updates.inc("number", -1L));
    }
    return true;
  }

  /** Matches a message id, or a long one by its prefix, since operators see it truncated. */
  private static Bson messageIdFilter(String messageId) {
    return messageId.length() < OutboxRowDocument.MAX_DISPLAY_CODE_POINTS
        ? eq("messageId", messageId)
        : Filters.regex("messageId", "^" + Pattern.quote(messageId));
  }

  /** The topic and key of a row; from its message if readable, since the field may be truncated. */
  private static SequenceKey readUntruncatedKey(Document row) {
    try {
      Message message = OutboxRowDocument.of(row).decodeRow().message();
      return new SequenceKey(message.topic(), message.key().orElse(""));
    } catch (IllegalStateException | IllegalArgumentException _) {
      return new SequenceKey(row.getString("topic"), row.getString("key"));
    }
  }

  private boolean assignNumbersAndBeginUnparking(ClientSession session, Binary keyDigest) {
    if (keyNumberCounters != null) {
      assignMissingNumbers(
          session, rowFilterIfKeyIsParked(session, keyDigest).orElseThrow(), keyNumberCounters);
    }
    parking.beginUnparking(session, keyDigest);
    return true;
  }

  /**
   * Numbers rows that were appended without key sequences. All numbers of the key are reassigned in
   * row order, so that they ascend and none is skipped.
   */
  private void assignMissingNumbers(
      ClientSession session, Bson keyFilter, MongoKeyNumberCounters keyCounters) {
    Document lacking = rows.find(session, and(keyFilter, eq("number", 0L))).first();
    if (lacking == null
        || !Arrays.equals(
            MongoStoreDatabase.readBytes(lacking, "line"),
            OutboxMessages.keyDigest(
                readUntruncatedKey(lacking).topic(), readUntruncatedKey(lacking).key()))) {
      return; // no row lacks a number, or the message has no key
    }
    List<Document> all =
        findInIdOrder(session, keyFilter)
            .projection(Projections.include("number"))
            .into(new ArrayList<>());
    List<Long> numbers = new ArrayList<>();
    all.stream()
        .map(row -> row.getLong("number"))
        .filter(number -> number > 0)
        .sorted()
        .forEach(numbers::add);
    int count = all.size() - numbers.size();
    long last = keyCounters.addAndGet(session, readUntruncatedKey(lacking), count);
    LongStream.rangeClosed(last - count + 1, last).forEach(numbers::add);
    List<UpdateOneModel<Document>> updates = new ArrayList<>();
    for (int i = 0; i < all.size(); i++) {
      updates.add(
          new UpdateOneModel<>(eq(all.get(i).get("_id")), Updates.set("number", numbers.get(i))));
    }
    rows.bulkWrite(session, updates);
  }
}
