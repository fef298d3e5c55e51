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
import io.bowline.engine.OncePerMinute;
import io.bowline.engine.UserText;
import io.bowline.message.Lanes;
import io.bowline.message.Message;
import io.bowline.mongodb.engine.client.Mongo;
import io.bowline.mongodb.engine.client.Schema;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parked keys of an outbox. A relay that meets rows of such a key moves them to another lane,
 * so that they delay no others. Thread-safe.
 *
 * <p>A key may have more rows than a transaction can change, so it is released (unparked) in three
 * steps: the key is marked, which stops relays from moving its rows aside; its rows go back; and
 * its document is deleted, which makes all rows visible to relays at once. A relay that meets rows
 * of a marked key completes these steps.
 */
public final class OutboxParking {
  private static final Logger log = LoggerFactory.getLogger(OutboxParking.class);

  /** The most code points of a stored reason. */
  private static final int MAX_REASON_CODE_POINTS = 1_000;

  /** The most rows that one write moves. */
  private static final int MAX_ROWS_PER_MOVE = 1_000;

  /** The field that marks a key as being unparked; its value is unique to each unparking. */
  private static final String RELEASE_MARKER_FIELD = "release";

  private final Mongo mongo;
  private final String outbox;
  private final OutboxLanes lanes;
  private final MongoCollection<Document> parkedKeys;
  private final OncePerMinute warningLimiter = new OncePerMinute();

  public OutboxParking(Mongo mongo, String outbox, OutboxLanes lanes) {
    this.mongo = mongo;
    this.outbox = outbox;
    this.lanes = lanes;
    this.parkedKeys = mongo.collection(Schema.PARKED);
  }

  /** The document id of a parked key; has the outbox name, since digests repeat across outboxes. */
  private String documentId(Binary keyDigest) {
    return outbox + " " + HexFormat.of().formatHex(keyDigest.getData());
  }

  /** The digests of the parked keys among the given ones. */
  Set<Binary> findParkedAmong(ClientSession session, List<Binary> keyDigests) {
    if (parkedKeys
            .find(session, eq("outbox", outbox))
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
    return parkIfLeaseHeld(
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

  void parkUnreadable(LaneLease lease, RowDocument row, String failure) {
    String reason =
        "The document of message %s in bowline_outbox cannot be read: %s. A newer version may have written it, so first upgrade this relay and unpark. Otherwise correct it, or drop it, which loses the message"
            .formatted(
                UserText.truncateAndEscape(row.messageId(), RowDocument.MAX_DISPLAY_CODE_POINTS),
                failure);
    Bson itself =
        and(
            eq("outbox", outbox),
            eq("lane", row.lane()),
            eq("id", RowDocument.toTimestamp(row.id())));
    Document names =
        mongo.runOperation(
            "Reading outbox " + outbox,
            () ->
                mongo
                    .collection(Schema.OUTBOX)
                    .find(itself)
                    .projection(Projections.include("topic", "key"))
                    .first());
    if (names != null
        && parkIfLeaseHeld(
            lease,
            row.id(),
            row.keyDigest(),
            parkedKeyFields(
                row.lane(),
                names.getString("topic"),
                names.getString("key"),
                row.messageId(),
                reason))
        && warningLimiter.allows("unreadable")) {
      log.warn("A key of outbox {} is parked. {}. Logged at most once a minute", outbox, reason);
    }
  }

  private boolean parkIfLeaseHeld(LaneLease lease, long id, Binary keyDigest, Document fields) {
    boolean held =
        mongo.runTransaction(
            "Parking a key of outbox " + outbox,
            session -> {
              // This write makes the transaction conflict with a concurrent takeover of the lane.
              if (mongo
                      .collectionForTransaction(Schema.LANES)
                      .updateOne(session, lanes.validLeaseFilter(lease), Updates.inc("parked", 1))
                      .getMatchedCount()
                  == 0) {
                return false;
              }
              insertIfAbsent(session, keyDigest, fields);
              return true;
            });
    if (held) {
      moveParkedRowsAside(lease.lane(), keyDigest, id);
    }
    return held;
  }

  /** Parks a key without a refused message; false if it is parked already. */
  public boolean park(String topic, String key, String reason) {
    Document fields = parkedKeyFields(Lanes.of(key, OutboxMessages.LANES), topic, key, "", reason);
    Binary keyDigest = new Binary(OutboxMessages.keyDigest(topic, key));
    return mongo.runTransaction(
        "Parking a key of outbox " + outbox, session -> insertIfAbsent(session, keyDigest, fields));
  }

  private Document parkedKeyFields(
      int lane, String topic, String key, String messageId, String reason) {
    return new Document("outbox", outbox)
        .append("lane", lane)
        .append("topic", topic)
        .append("key", RowDocument.truncate(key, RowDocument.MAX_DISPLAY_CODE_POINTS))
        .append("messageId", RowDocument.truncate(messageId, RowDocument.MAX_DISPLAY_CODE_POINTS))
        .append("reason", RowDocument.truncate(reason, MAX_REASON_CODE_POINTS));
  }

  private boolean insertIfAbsent(ClientSession session, Binary keyDigest, Document fields) {
    MongoCollection<Document> parked = mongo.collectionForTransaction(Schema.PARKED);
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
   * Moves some rows of a parked key out of their lane, or completes its release.
   *
   * @param lastId later rows stay, so that no backlog of other keys is scanned
   */
  void moveParkedRowsAside(int lane, Binary keyDigest, long lastId) {
    Bson ofKey =
        and(
            eq("outbox", outbox),
            eq("lane", lane),
            eq("line", keyDigest),
            lte("id", RowDocument.toTimestamp(lastId)));
    boolean parked =
        mongo.runTransaction(
            "Moving the messages of a parked key of outbox " + outbox,
            session -> {
              if (!lockParkedKey(session, keyDigest, Filters.empty())) {
                return false;
              }
              MongoCollection<Document> rows = mongo.collectionForTransaction(Schema.OUTBOX);
              List<Object> first =
                  documentIds(
                      rows.find(session, ofKey)
                          .sort(Sorts.ascending("id"))
                          .projection(Projections.include("_id"))
                          .limit(MAX_ROWS_PER_MOVE));
              rows.updateMany(
                  session, in("_id", first), Updates.set("lane", RowDocument.parkingLaneOf(lane)));
              return true;
            });
    if (!parked) {
      completeRelease(keyDigest);
    }
  }

  private static List<Object> documentIds(MongoIterable<Document> rows) {
    return rows.map(row -> row.get("_id")).into(new ArrayList<>());
  }

  /**
   * Locks a key if it is parked, is not being released and meets a condition, and returns whether
   * it did. A transaction that changes the key's document then conflicts with this one.
   */
  boolean lockParkedKey(ClientSession session, Binary keyDigest, Bson condition) {
    Bson parked =
        and(eq(documentId(keyDigest)), Filters.exists(RELEASE_MARKER_FIELD, false), condition);
    return mongo
            .collectionForTransaction(Schema.PARKED)
            .updateOne(session, parked, Updates.inc("changes", 1))
            .getMatchedCount()
        > 0;
  }

  /**
   * Marks a key as being released. The transaction must have {@linkplain #lockParkedKey locked} the
   * key.
   */
  void beginRelease(ClientSession session, Binary keyDigest) {
    mongo
        .collectionForTransaction(Schema.PARKED)
        .updateOne(
            session,
            eq(documentId(keyDigest)),
            Updates.set(RELEASE_MARKER_FIELD, UUID.randomUUID().toString()));
  }

  /** Moves a marked key's rows back and deletes its document; false if the key is not marked. */
  boolean completeRelease(Binary keyDigest) {
    return mongo.runWrite(
        "Unparking in outbox " + outbox,
        session -> {
          Document key =
              parkedKeys
                  .find(
                      session, and(eq(documentId(keyDigest)), Filters.exists(RELEASE_MARKER_FIELD)))
                  .first();
          if (key == null) {
            return false;
          }
          MongoCollection<Document> rows = mongo.collection(Schema.OUTBOX);
          for (List<Object> some = findNextRowsToMoveBack(session, keyDigest);
              !some.isEmpty();
              some = findNextRowsToMoveBack(session, keyDigest)) {
            rows.updateMany(session, in("_id", some), Updates.set("lane", key.getInteger("lane")));
          }
          parkedKeys.deleteOne(
              session,
              and(
                  eq(documentId(keyDigest)),
                  eq(RELEASE_MARKER_FIELD, key.getString(RELEASE_MARKER_FIELD))));
          return true;
        });
  }

  private List<Object> findNextRowsToMoveBack(ClientSession session, Binary keyDigest) {
    return documentIds(
        mongo
            .collection(Schema.OUTBOX)
            .find(session, movedAsideFilter(keyDigest))
            .hintString(Schema.PARKED_ROWS_INDEX)
            .projection(Projections.include("_id"))
            .limit(MAX_ROWS_PER_MOVE));
  }

  /** Matches the rows of a key that were moved aside. */
  Bson movedAsideFilter(Binary keyDigest) {
    return and(eq("outbox", outbox), eq("line", keyDigest), lt("lane", 0));
  }

  /** The lane of a parked key. */
  Optional<Integer> findLane(ClientSession session, Binary keyDigest) {
    return Optional.ofNullable(
            mongo
                .collectionForTransaction(Schema.PARKED)
                .find(session, eq(documentId(keyDigest)))
                .first())
        .map(key -> key.getInteger("lane"));
  }

  public List<Parked> listParked(int maxKeys) {
    return maxKeys < 1 ? List.of() : findParkedMatching(eq("outbox", outbox), maxKeys);
  }

  public Optional<Parked> findParked(Binary keyDigest) {
    return findParkedMatching(eq(documentId(keyDigest)), 1).stream().findFirst();
  }

  private List<Parked> findParkedMatching(Bson filter, int most) {
    return mongo.runOperation(
        "Reading the parked keys of outbox " + outbox,
        () ->
            parkedKeys
                .find(filter)
                .sort(Sorts.ascending("parkedAt"))
                .limit(most)
                .map(OutboxParking::toParked)
                .into(new ArrayList<>()));
  }

  private static Parked toParked(Document key) {
    return new Parked(
        HexFormat.of().formatHex(Mongo.readBytes(key, "line")),
        key.getString("topic"),
        key.getString("key"),
        key.getString("messageId"),
        key.getString("reason"),
        key.getDate("parkedAt").toInstant());
  }
}
