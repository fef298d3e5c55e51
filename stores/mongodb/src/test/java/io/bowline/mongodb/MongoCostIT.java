// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gt;
import static io.bowline.testkit.engine.store.RelayCalls.readLanes;
import static io.bowline.testkit.engine.store.RelayCalls.readUnknownRows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.mongodb.client.MongoCollection;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.LaneRead;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Parked;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.Document;
import org.bson.conversions.Bson;
import org.bson.types.Binary;
import org.junit.jupiter.api.Test;

/** What the server reads for a message, beyond what the kits check. */
final class MongoCostIT {
  private static final int SOME = 400;
  private static final Duration LEASE = Duration.ofMinutes(10);

  private final String name = "cost-" + UUID.randomUUID();
  private final MongoOutbox outbox = MongoOutbox.in(TestDatabase.client(), TestDatabase.NAME, name);
  private int next;

  private void append(int count) throws Exception {
    List<Message> messages =
        Stream.generate(() -> Message.to("orders").key("k" + next++)).limit(count).toList();
    outbox.inTransaction(session -> outbox.append(session, messages));
  }

  private List<LaneLease> leases() {
    outbox.beat("relay", LEASE);
    return outbox.take("relay", outbox.lanes(), LEASE);
  }

  /** Reads the first rows of all lanes, and deletes one. */
  private void sendOne(List<LaneLease> leases) {
    var lane = readLanes(outbox, leases, 2, Long.MAX_VALUE).entrySet().iterator().next();
    OutboxRow row = lane.getValue().getFirst();
    assertEquals(
        Set.of(),
        outbox.finishMessages(
            Map.of(lane.getKey(), Map.of(row.id(), row.message().id().orElseThrow()))));
  }

  @Test
  void documentsThatARelayKnowsAreNotFetchedAgain() throws Exception {
    List<Message> ofOneKey = Collections.nCopies(SOME, Message.to("orders").key("k"));
    outbox.inTransaction(session -> outbox.append(session, ofOneKey));
    var lane = readLanes(outbox, leases(), SOME, Long.MAX_VALUE).entrySet().iterator().next();
    List<OutboxRow> rows = lane.getValue();
    Map<Long, String> known = new HashMap<>();
    rows.subList(1, SOME - 2).forEach(row -> known.put(row.id(), row.message().id().orElseThrow()));

    long before = TestDatabase.documentsRead();
    var found =
        readUnknownRows(outbox, List.of(new LaneRead(lane.getKey(), known, 0, 2)), Long.MAX_VALUE);
    long fetched = TestDatabase.documentsRead() - before;

    assertEquals(
        List.of(rows.getFirst().id(), rows.get(SOME - 2).id()),
        found.getOrDefault(lane.getKey(), List.of()).stream().map(OutboxRow::id).toList());
    assertTrue(fetched < SOME / 4, fetched + " documents");
  }

  @Test
  void theKeysOfAListAreNumberedByFewCommands() throws Exception {
    MongoOutbox numbered = outbox.keySequences(name);
    List<Message> messages =
        IntStream.range(0, SOME).mapToObj(at -> Message.to("orders").key("k" + at / 2)).toList();
    numbered.inTransaction(session -> numbered.append(session, messages));

    long before = TestDatabase.requests();
    numbered.inTransaction(session -> numbered.append(session, messages));
    long commands = TestDatabase.requests() - before;

    assertEquals(
        List.of(1L, 2L, 3L, 4L),
        TestDatabase.collection("bowline_outbox")
            .find(eq("outbox", name))
            .map(row -> row.getLong("number"))
            .into(new ArrayList<>())
            .stream()
            .distinct()
            .sorted()
            .toList());
    assertTrue(commands < SOME / 10, commands + " commands");
  }

  @Test
  void sendingAndUnparkingCostNoMoreBesideManyParkedKeys() throws Exception {
    List<LaneLease> leases = leases();
    parkNew(SOME);
    long few = readsOfUnparking(leases);

    parkNew(9 * SOME);
    long many = readsOfUnparking(leases);

    assertTrue(few > 0 && 2 * many <= 3 * few, few + " reads, then " + many);
  }

  private long readsOfUnparking(List<LaneLease> leases) {
    long before = TestDatabase.reads();
    for (Parked key : outbox.parked(10)) {
      assertTrue(outbox.unpark(key.token()));
      sendOne(leases);
    }
    return TestDatabase.reads() - before;
  }

  /** Leaves them as a relay does, without a transaction for each. */
  private void parkNew(int keys) throws Exception {
    append(keys);
    MongoCollection<Document> rows = TestDatabase.collection("bowline_outbox");
    Bson waiting = and(eq("outbox", name), gt("lane", -1));
    List<Document> parked = new ArrayList<>();
    for (Document row : rows.find(waiting)) {
      String token = HexFormat.of().formatHex(row.get("line", Binary.class).getData());
      parked.add(
          row.append("_id", name + " " + token)
              .append("reason", "too large")
              .append("parkedAt", Date.from(Instant.EPOCH)));
    }
    TestDatabase.collection("bowline_outbox_parked").insertMany(parked);
    rows.updateMany(waiting, List.of(Document.parse("{$set: {lane: {$subtract: [-1, '$lane']}}}")));
  }
}
