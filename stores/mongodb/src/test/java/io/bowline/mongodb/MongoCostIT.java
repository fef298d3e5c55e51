// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.gt;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.mongodb.client.MongoCollection;
import io.bowline.consumer.BatchHandler;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.outbox.Parked;
import io.bowline.testkit.engine.store.InboxMessages;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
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
import org.junit.jupiter.api.condition.EnabledIf;

/** What the server reads for a message does not grow with backlog, parked keys or history. */
@EnabledIf("io.bowline.testkit.servers.Servers#hasMongoDb")
final class MongoCostIT {
  private static final int SOME = 400;
  private static final Duration LEASE = Duration.ofMinutes(10);

  private final String name = "cost-" + UUID.randomUUID();
  private final MongoOutbox outbox = MongoOutbox.in(TestDatabase.CLIENT, TestDatabase.NAME, name);
  private int next;

  private interface Step {
    void run(int size) throws Exception;
  }

  private static void assertSameAtTenTimesTheSize(Step fill, Step work) throws Exception {
    long[] reads = new long[2];
    for (int round = 0; round < 2; round++) {
      fill.run(round == 0 ? SOME : 9 * SOME);
      long before = TestDatabase.reads();
      work.run(10);
      reads[round] = TestDatabase.reads() - before;
    }
    assertTrue(reads[0] > 0 && 2 * reads[1] <= 3 * reads[0], Arrays.toString(reads));
  }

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
    var lane = outbox.readFirst(leases, 2, Long.MAX_VALUE).entrySet().iterator().next();
    OutboxRow row = lane.getValue().get(0);
    assertEquals(
        Set.of(),
        outbox.finishMessages(
            Map.of(lane.getKey(), Map.of(row.id(), row.message().id().orElseThrow()))));
  }

  @Test
  void aRelayReadsNoMoreBehindABacklog() throws Exception {
    List<LaneLease> leases = leases();
    assertSameAtTenTimesTheSize(
        this::append, times -> IntStream.range(0, times).forEach(i -> sendOne(leases)));
  }

  @Test
  void sendingAndUnparkingCostNoMoreBesideManyParkedKeys() throws Exception {
    List<LaneLease> leases = leases();
    assertSameAtTenTimesTheSize(
        this::parkNew,
        times -> {
          for (Parked key : outbox.parked(times)) {
            assertTrue(outbox.unpark(key.token()));
            sendOne(leases);
          }
        });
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

  @Test
  void anInboxReadsNoMoreAfterALongHistory() throws Exception {
    BatchHandler inbox =
        MongoInbox.in(TestDatabase.CLIENT, TestDatabase.NAME, name)
            .batchHandler((messages, session) -> {});
    Step handle =
        count ->
            inbox.handle(
                Stream.generate(() -> InboxMessages.stamped(name, "key", "m" + next++ / 2))
                    .limit(count)
                    .toList());
    assertSameAtTenTimesTheSize(handle, handle);
  }
}
