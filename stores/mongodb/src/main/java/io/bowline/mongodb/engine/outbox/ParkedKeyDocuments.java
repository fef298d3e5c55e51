// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.outbox;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.in;
import static com.mongodb.client.model.Filters.lt;
import static com.mongodb.client.model.Filters.lte;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoIterable;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Projections;
import com.mongodb.client.model.Sorts;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.ThrottledLog;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.mongodb.engine.client.MongoStoreCollection;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Parked;
import io.bowline.outbox.engine.store.OutboxMessages;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.bson.types.Binary;

/**
 * The parked keys of an outbox. A relay that meets rows of such a key moves them to another lane,
 * so that they delay no others. Thread-safe.
 *
 * <p>A key may have more rows than a transaction can change, so it is unparked in three steps: the
 * key is marked, which stops relays from moving its rows aside; its rows go back; and its document
 * is deleted, which makes all rows visible to relays at once. A relay that meets rows of a marked
 * key completes these steps.
 */
public final class ParkedKeyDocuments {

  /** The most code points of a stored reason. */
  private static final int MAX_REASON_CODE_POINTS = 1_000;

  /** The most rows that one write moves. */
  private static final int MAX_ROWS_PER_MOVE = 1_000;

  /** The field that marks a key as being unparked; its value is unique to each unparking. */
  private static final String UNPARKING_ID_FIELD = "release";

  private final MongoStoreDatabase mongo;
  private final String outboxName;
  private final OutboxLeaseDocuments lanes;
  private final MongoCollection<Document> parkedKeys;
  private final ThrottledLog throttledLog = new ThrottledLog(ParkedKeyDocuments.class);

  public ParkedKeyDocuments(
      MongoStoreDatabase mongo, String outboxName, OutboxLeaseDocuments lanes) {
    this.mongo = mongo;
    this.outboxName = outboxName;
    this.lanes = lanes;
    this.parkedKeys = mongo.collection(MongoStoreCollection.PARKED);
  }

  /** The document id of a parked key; has the outbox name, since digests repeat across outboxes. */
  private String documentId(Binary keyDigest) {
    return outboxName + " " + HexFormat.of().formatHex(keyDigest.getData());
  }

  /** The digests of the parked keys among the given ones. */
  Set<Binary> findParkedAmong(ClientSession session, List<Binary> keyDigests) {
    if (parkedKeys
            .find(session, eq("outbox", outboxName))
            .projection(Projections.include("_id"))
            .first()
        == null) {
      return Set.of();
    }
    return parkedKeys
        .find(session, in("_id", keyDigests.stream().map(this::documentId).distinct().toList()))
        .map(key -> key.get("line", Binary.class))
        .into(new HashSet<>());
  }

  /** Parks the key of a refused message; false if the lease is no longer valid. */
  public boolean park(LaneLease lease, OutboxRow row, String reason) {
    Message message = row.message();
    Binary keyDigest = new Binary(OutboxMessages.keyDigest(message));
    return parkIfLeaseOwned(
        lease,
        row.id(),
        keyDigest,
        parkedKeyFields(
            lease.lane(),
            message.topic(),
            message.key().orElse(""),
            message.id().orElseThrow(),
            reason));
  }

  void parkUnreadable(LaneLease lease, OutboxRowDocument row, String decodingError) {
    String reason =
        "The document of message %s in bowline_outbox cannot be read: %s. A newer version may have written it, so first upgrade this relay and unpark. Otherwise correct it, or drop it, which loses the message"
            .formatted(
                LogSafeText.truncateAndEscape(
                    row.messageId(), OutboxRowDocument.MAX_DISPLAY_CODE_POINTS),
                decodingError);
    Bson itself =
        and(
            eq("outbox", outboxName),
            eq("lane", row.lane()),
            eq("id", OutboxRowDocument.toTimestamp(row.id())));
    Document names =
        mongo.runOperation(
            "Reading outbox " + outboxName,
            () ->
                mongo
                    .collection(MongoStoreCollection.OUTBOX)
                    .find(itself)
                    .projection(Projections.include("topic", "key"))
                    .first());
    if (names != null
        && parkIfLeaseOwned(
            lease,
            row.id(),
            row.keyDigest(),
            parkedKeyFields(
                row.lane(),
                names.getString("topic"),
                names.getString("key"),
                row.messageId(),
                reason))) {
      throttledLog.warn(
          "A key of outbox {} is parked. {}", outboxName, LogSafeText.formatText(reason));
    }
  }

  private boolean parkIfLeaseOwned(LaneLease lease, long rowId, Binary keyDigest, Document fields) {
    boolean held =
        mongo.runTransaction(
            "Parking a key of outbox " + outboxName,
            session -> {
              // This write makes the transaction conflict with a concurrent takeover of the lane.
              if (mongo
                      .collectionForTransaction(MongoStoreCollection.LANES)
                      .updateOne(session, lanes.validLeaseFilter(lease), Updates.inc("parked", 1))
                      .getMatchedCount()
                  == 0) {
                return false;
              }
              insertIfAbsent(session, keyDigest, fields);
              return true;
            });
    if (held) {
      moveAsideOrCompleteUnparking(lease.lane(), keyDigest, rowId);
    }
    return held;
  }

  /** Parks a key without a refused message; false if it is parked already. */
  public boolean park(String topic, String key, String reason) {
    Document fields =
        parkedKeyFields(Lanes.of(key, OutboxMessages.LANE_COUNT), topic, key, "", reason);
    Binary keyDigest = new Binary(OutboxMessages.keyDigest(topic, key));
    return mongo.runTransaction(
        "Parking a key of outbox " + outboxName,
        session -> insertIfAbsent(session, keyDigest, fields));
  }

  private Document parkedKeyFields(
      int lane, String topic, String key, String messageId, String reason) {
    return new Document("outbox", outboxName)
        .append("lane", lane)
        .append("topic", topic)
        .append("key", OutboxRowDocument.truncate(key, OutboxRowDocument.MAX_DISPLAY_CODE_POINTS))
        .append(
            "messageId",
            OutboxRowDocument.truncate(messageId, OutboxRowDocument.MAX_DISPLAY_CODE_POINTS))
        .append("reason", OutboxRowDocument.truncate(reason, MAX_REASON_CODE_POINTS));
  }

  private boolean insertIfAbsent(ClientSession session, Binary keyDigest, Document fields) {
    MongoCollection<Document> parked = mongo.collectionForTransaction(MongoStoreCollection.PARKED);
    if (parked
            .updateOne(
                session,
                eq(documentId(keyDigest)),
                Updates.setOnInsert(fields.append("line", keyDigest)),
                new UpdateOptions().upsert(true))
            .getUpsertedId()
        == null) {
      return false;
    }
    parked.updateOne(session, eq(documentId(keyDigest)), Updates.currentDate("parkedAt"));
    return true;
  }

  /**
   * Moves some rows of a parked key out of their lane, or completes its unparking if that has
   * begun.
   *
   * @param lastRowId later rows stay, so that no backlog of other keys is scanned
   */
  void moveAsideOrCompleteUnparking(int lane, Binary keyDigest, long lastRowId) {
    Bson ofKey =
        and(
            eq("outbox", outboxName),
            eq("lane", lane),
            eq("line", keyDigest),
            lte("id", OutboxRowDocument.toTimestamp(lastRowId)));
    boolean parked =
        mongo.runTransaction(
            "Moving the messages of a parked key of outbox " + outboxName,
            session -> {
              if (!lockKeyIfParked(session, keyDigest, Filters.empty())) {
                return false;
              }
              MongoCollection<Document> rows =
                  mongo.collectionForTransaction(MongoStoreCollection.OUTBOX);
              List<Object> first =
                  documentIds(
                      rows.find(session, ofKey)
                          .sort(Sorts.ascending("id"))
                          .projection(Projections.include("_id"))
                          .limit(MAX_ROWS_PER_MOVE));
              rows.updateMany(
                  session,
                  in("_id", first),
                  Updates.set("lane", OutboxRowDocument.parkingLaneOf(lane)));
              return true;
            });
    if (!parked) {
      completeUnparking(keyDigest);
    }
  }

  private static List<Object> documentIds(MongoIterable<Document> rows) {
    return rows.map(row -> row.get("_id")).into(new ArrayList<>());
  }

  /**
   * Locks a key if it is parked, is not being unparked and meets a condition, and returns whether
   * it did. A transaction that changes the key's document then conflicts with this one.
   */
  boolean lockKeyIfParked(ClientSession session, Binary keyDigest, Bson condition) {
    Bson parked =
        and(eq(documentId(keyDigest)), Filters.exists(UNPARKING_ID_FIELD, false), condition);
    return mongo
            .collectionForTransaction(MongoStoreCollection.PARKED)
            .updateOne(session, parked, Updates.inc("changes", 1))
            .getMatchedCount()
        > 0;
  }

  /**
   * Marks a key as being unparked. The transaction must have {@linkplain #lockKeyIfParked locked}
   * the key.
   */
  void beginUnparking(ClientSession session, Binary keyDigest) {
    mongo
        .collectionForTransaction(MongoStoreCollection.PARKED)
        .updateOne(
            session,
            eq(documentId(keyDigest)),
            Updates.set(UNPARKING_ID_FIELD, UUID.randomUUID().toString()));
  }

  /**
   * Moves the rows of a key that is being unparked back into their lane, and deletes the key's
   * document; false if no unparking has begun.
   */
  boolean completeUnparking(Binary keyDigest) {
    return mongo.runWrite(
        "Unparking in outbox " + outboxName,
        session -> {
          Document key =
              parkedKeys
                  .find(session, and(eq(documentId(keyDigest)), Filters.exists(UNPARKING_ID_FIELD)))
                  .first();
          if (key == null) {
            return false;
          }
          MongoCollection<Document> rows = mongo.collection(MongoStoreCollection.OUTBOX);
          for (List<Object> some = findNextRowsToMoveBack(session, keyDigest);
              !some.isEmpty();
              some = findNextRowsToMoveBack(session, keyDigest)) {
            rows.updateMany(session, in("_id", some), Updates.set("lane", key.getInteger("lane")));
          }
          parkedKeys.deleteOne(
              session,
              and(
                  eq(documentId(keyDigest)),
                  eq(UNPARKING_ID_FIELD, key.getString(UNPARKING_ID_FIELD))));
          return true;
        });
  }

  private List<Object> findNextRowsToMoveBack(ClientSession session, Binary keyDigest) {
    return documentIds(
        mongo
            .collection(MongoStoreCollection.OUTBOX)
            .find(session, rowsInParkingLaneFilter(keyDigest))
            .hintString(MongoStoreCollection.PARKED_ROWS_INDEX)
            .projection(Projections.include("_id"))
            .limit(MAX_ROWS_PER_MOVE));
  }

  /** Matches the rows of a parked key that were moved to a lane that relays do not read. */
  Bson rowsInParkingLaneFilter(Binary keyDigest) {
    return and(eq("outbox", outboxName), eq("line", keyDigest), lt("lane", 0));
  }

  /** The lane of a parked key. */
  Optional<Integer> findLane(ClientSession session, Binary keyDigest) {
    return Optional.ofNullable(
            mongo
                .collectionForTransaction(MongoStoreCollection.PARKED)
                .find(session, eq(documentId(keyDigest)))
                .first())
        .map(key -> key.getInteger("lane"));
  }

  public List<Parked> listParked(int maxKeys) {
    return maxKeys < 1 ? List.of() : findParkedMatching(eq("outbox", outboxName), maxKeys);
  }

  public Optional<Parked> findParked(Binary keyDigest) {
    return findParkedMatching(eq(documentId(keyDigest)), 1).stream().findFirst();
  }

  private List<Parked> findParkedMatching(Bson filter, int maxKeys) {
    return mongo.runOperation(
        "Reading the parked keys of outbox " + outboxName,
        () ->
            parkedKeys
                .find(filter)
                .sort(Sorts.ascending("parkedAt"))
                .limit(maxKeys)
                .map(ParkedKeyDocuments::toParked)
                .into(new ArrayList<>()));
  }

  private static Parked toParked(Document key) {
    return new Parked(
        HexFormat.of().formatHex(MongoStoreDatabase.readBytes(key, "line")),
        key.getString("topic"),
        key.getString("key"),
        key.getString("messageId"),
        key.getString("reason"),
        key.getDate("parkedAt").toInstant());
  }
}
