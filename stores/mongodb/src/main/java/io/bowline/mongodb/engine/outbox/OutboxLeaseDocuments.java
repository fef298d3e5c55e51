// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb.engine.outbox;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gt;
import static com.mongodb.client.model.Filters.lte;
import static com.mongodb.client.model.Filters.or;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.FindOneAndUpdateOptions;
import com.mongodb.client.model.ReturnDocument;
import com.mongodb.client.model.Sorts;
import com.mongodb.client.model.UpdateOneModel;
import com.mongodb.client.model.UpdateOptions;
import com.mongodb.client.model.Updates;
import io.bowline.mongodb.engine.client.MongoStoreCollection;
import io.bowline.mongodb.engine.client.MongoStoreDatabase;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRelayBuilder;
import io.bowline.outbox.Standing;
import io.bowline.outbox.engine.store.OutboxMessages;
import io.bowline.outbox.engine.store.RelayRegistration;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import org.bson.Document;
import org.bson.conversions.Bson;

/**
 * The lanes of an outbox and its relays. All times are by the server's clock. Each change is one
 * conditional write, so a relay that freezes leaves no lock behind. Thread-safe.
 */
public final class OutboxLeaseDocuments {
  private static final Date EXPIRED_LEASE_END = Date.from(Instant.EPOCH);
  private static final Bson RELEASE_LEASE =
      Updates.combine(Updates.set("owner", ""), Updates.set("freeAt", EXPIRED_LEASE_END));

  private final MongoStoreDatabase mongo;
  private final String outboxName;
  private final MongoCollection<Document> lanes;
  private final MongoCollection<Document> relays;

  public OutboxLeaseDocuments(MongoStoreDatabase mongo, String outboxName) {
    this.mongo = mongo;
    this.outboxName = outboxName;
    this.lanes = mongo.collection(MongoStoreCollection.LANES);
    this.relays = mongo.collection(MongoStoreCollection.RELAYS);
  }

  static LaneLease toLease(Document lane) {
    return new LaneLease(lane.getInteger("lane"), lane.getString("owner"), lane.getLong("epoch"));
  }

  private String documentId(Object laneOrRelay) {
    return outboxName + " " + laneOrRelay;
  }

  /** Matches the document of a lane while this lease is valid. */
  Bson validLeaseFilter(LaneLease lease) {
    return and(
        eq(documentId(lease.lane())), eq("owner", lease.relay()), eq("epoch", lease.epoch()));
  }

  public Standing renewLeases(String relay, Duration lease) {
    return mongo.runOperation(
        "Renewing the lanes of outbox " + outboxName, () -> registerAndRenew(relay, lease));
  }

  private Standing registerAndRenew(String relay, Duration lease) {
    Instant until = registerRelayAndReturnExpiry(relay, lease);
    Instant now = until.minus(lease);
    Instant latest = now.plus(Collections.max(List.of(lease, OutboxRelayBuilder.LONGEST_LEASE)));
    lanes.updateMany(
        and(eq("outbox", outboxName), eq("owner", relay)), Updates.set("freeAt", Date.from(until)));
    List<LaneLease> mine = new ArrayList<>();
    int free = 0;
    for (Document lane : readOrCreateLanes()) {
      Instant freeAt = lane.getDate("freeAt").toInstant();
      if (lane.getString("owner").equals(relay)) {
        mine.add(toLease(lane));
      } else if (!freeAt.isAfter(now)) {
        free++;
      } else if (freeAt.isAfter(latest.plus(lease))) { // the clock went back: shorten the lease
        lanes.updateOne(validLeaseFilter(toLease(lane)), Updates.min("freeAt", Date.from(latest)));
      }
    }
    Bson alive =
        and(
            eq("outbox", outboxName),
            gt("aliveUntil", Date.from(now)),
            lte("aliveUntil", Date.from(latest.plus(lease))));
    return new Standing(mine, (int) relays.countDocuments(alive), free);
  }

  /**
   * Whether the relay is registered, and its leases and the counts still match {@code
   * lastStanding}.
   */
  public boolean isRelayStatusUnchanged(String relay, Standing lastStanding) {
    return mongo.runOperation(
        "Reading the lanes of outbox " + outboxName,
        () -> {
          Instant now = Instant.ofEpochMilli(mongo.queryNowMillis());
          List<String> alive =
              relays
                  .find(and(eq("outbox", outboxName), gt("aliveUntil", Date.from(now))))
                  .map(one -> one.getString("_id"))
                  .into(new ArrayList<>());
          List<LaneLease> leases =
              readLanes().stream()
                  .filter(lane -> lane.getDate("freeAt").toInstant().isAfter(now))
                  .map(OutboxLeaseDocuments::toLease)
                  .toList();
          List<LaneLease> mine = leases.stream().filter(one -> one.relay().equals(relay)).toList();
          return alive.contains(documentId(relay))
              && lastStanding.equals(
                  new Standing(mine, alive.size(), OutboxMessages.LANE_COUNT - leases.size()));
        });
  }

  /** Lists the registered relays with their lanes, including relays whose lease has expired. */
  public List<RelayRegistration> listRelays() {
    return mongo.runOperation(
        "Reading the relays of outbox " + outboxName,
        () -> {
          Instant now = Instant.ofEpochMilli(mongo.queryNowMillis());
          List<Document> all = readLanes();
          return relays
              .find(eq("outbox", outboxName))
              .map(relay -> toRegistration(relay, all, now))
              .into(new ArrayList<>());
        });
  }

  private RelayRegistration toRegistration(Document relay, List<Document> allLanes, Instant now) {
    String id = relay.getString("_id").substring(documentId("").length());
    return new RelayRegistration(
        id,
        Duration.between(now, relay.getDate("aliveUntil").toInstant()),
        allLanes.stream()
            .filter(lane -> lane.getString("owner").equals(id))
            .filter(lane -> lane.getDate("freeAt").toInstant().isAfter(now))
            .map(lane -> lane.getInteger("lane"))
            .toList());
  }

  /** Registers the relay or renews its registration, and returns when the registration expires. */
  private Instant registerRelayAndReturnExpiry(String relay, Duration lease) {
    Document fields =
        new Document("outbox", MongoStoreDatabase.literal(outboxName))
            .append("aliveUntil", MongoStoreDatabase.serverTimePlusExpression(lease));
    FindOneAndUpdateOptions options =
        new FindOneAndUpdateOptions().upsert(true).returnDocument(ReturnDocument.AFTER);
    return Objects.requireNonNull(
            relays.findOneAndUpdate(
                eq(documentId(relay)), MongoStoreDatabase.setFieldsPipeline(fields), options))
        .getDate("aliveUntil")
        .toInstant();
  }

  /** Reads the lanes, and first creates any that are missing. */
  private List<Document> readOrCreateLanes() {
    List<Document> found = readLanes();
    if (found.size() == OutboxMessages.LANE_COUNT) {
      return found;
    }
    List<UpdateOneModel<Document>> missing = new ArrayList<>();
    for (int lane = 0; lane < OutboxMessages.LANE_COUNT; lane++) {
      Document first =
          new Document("outbox", outboxName)
              .append("lane", lane)
              .append("owner", "")
              .append("epoch", 0L)
              .append("freeAt", EXPIRED_LEASE_END);
      missing.add(
          new UpdateOneModel<>(
              eq(documentId(lane)), Updates.setOnInsert(first), new UpdateOptions().upsert(true)));
    }
    lanes.bulkWrite(missing);
    return readLanes();
  }

  private List<Document> readLanes() {
    return lanes
        .find(eq("outbox", outboxName))
        .sort(Sorts.ascending("lane"))
        .into(new ArrayList<>());
  }

  public List<LaneLease> acquireFreeLanes(String relay, int maxLanes, Duration lease) {
    return mongo.runWrite(
        "Taking lanes of outbox " + outboxName,
        session -> acquireFreeLanes(session, relay, maxLanes, lease));
  }

  private List<LaneLease> acquireFreeLanes(
      ClientSession session, String relay, int maxLanes, Duration lease) {
    Date now = Date.from(Instant.ofEpochMilli(mongo.queryNowMillis()));
    List<LaneLease> free =
        readOrCreateLanes().stream()
            .filter(lane -> !lane.getDate("freeAt").toInstant().isAfter(now.toInstant()))
            .limit(maxLanes)
            .map(OutboxLeaseDocuments::toLease)
            .toList();
    if (free.isEmpty()) {
      return List.of();
    }
    Document fields =
        new Document("owner", MongoStoreDatabase.literal(relay))
            .append("epoch", new Document("$add", List.of("$epoch", 1L)))
            .append("freeAt", MongoStoreDatabase.serverTimePlusExpression(lease));
    lanes.updateMany(
        session,
        and(lte("freeAt", now), anyValidLeaseFilter(free)),
        MongoStoreDatabase.setFieldsPipeline(fields));
    return findValidLeases(
        free.stream().map(old -> new LaneLease(old.lane(), relay, old.epoch() + 1)).toList());
  }

  private Bson anyValidLeaseFilter(Collection<LaneLease> leases) {
    return or(leases.stream().map(this::validLeaseFilter).toList());
  }

  /** The given leases, without those that are no longer valid. */
  List<LaneLease> findValidLeases(Collection<LaneLease> leases) {
    return readLanes().stream()
        .map(OutboxLeaseDocuments::toLease)
        .filter(leases::contains)
        .toList();
  }

  List<LaneLease> findLeasesOf(String relay) {
    return readLanes().stream()
        .map(OutboxLeaseDocuments::toLease)
        .filter(lease -> lease.relay().equals(relay))
        .toList();
  }

  public void releaseLeases(List<LaneLease> leases) {
    if (!leases.isEmpty()) {
      mongo.runOperation(
          "Releasing lanes of outbox " + outboxName,
          () -> lanes.updateMany(anyValidLeaseFilter(leases), RELEASE_LEASE));
    }
  }

  public void deregisterRelay(String relay) {
    mongo.runOperation(
        "Leaving outbox " + outboxName,
        () -> {
          lanes.updateMany(and(eq("outbox", outboxName), eq("owner", relay)), RELEASE_LEASE);
          return relays.deleteOne(eq(documentId(relay)));
        });
  }
}
