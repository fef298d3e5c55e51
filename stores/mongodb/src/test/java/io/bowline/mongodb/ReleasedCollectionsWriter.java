// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import static io.bowline.testkit.engine.store.RelayCalls.deleteRows;
import static io.bowline.testkit.engine.store.RelayCalls.readLane;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.bowline.gap.ChainState;
import io.bowline.gap.ChainState.Absent;
import io.bowline.gap.ChainState.Counts;
import io.bowline.gap.ChainState.Extent;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.message.LaneNumber.Range;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.move.engine.BrokerIdentity;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.move.engine.TopicBrokerPlacement.GroupOrOutbox;
import io.bowline.move.engine.TopicBrokerPlacement.MoveState;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRow;
import io.bowline.testkit.engine.store.ReceivedMessageFactory;
import io.bowline.transport.Cluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.bson.BsonDateTime;
import org.bson.BsonDocument;
import org.bson.Document;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;
import org.junit.jupiter.api.Test;

/**
 * Writes the file in {@code released/}, with today's stores: run by name alone, when a format
 * changes. {@link ReleasedCollectionsIT} knows what is stored here, and reads it.
 */
final class ReleasedCollectionsWriter {
  static final String TOPIC = "beans.deduct";
  static final String GROUP = "bean-service";
  static final String OLD_RELAY = "relay-of-the-released-version";
  static final GroupLane LANE = new GroupLane(TOPIC, GROUP, 3);

  private static final Duration YEAR = Duration.ofDays(365);

  /** A message with everything that a message can have as text. */
  static final Message WHOLE =
      Message.to(TOPIC)
          .key("key-\u00e4")
          .id("whole")
          .header("tenant", "\u00e4 b")
          .header("empty", "")
          .body(new byte[] {0, -1, 127});

  /** A message with everything that is not text. */
  static final Message BINARY =
      Message.to(TOPIC)
          .binaryKey(new byte[] {-1, 0, 7})
          .id("binary")
          .binaryHeader("bytes", new byte[] {-2, 1})
          .withoutBody();

  static final List<ChainState> CHAINS =
      List.of(
          new ChainState(
              "shop",
              7,
              new Extent(1, 4_095, true),
              List.of(),
              List.of(),
              List.of(),
              List.of(),
              Counts.NONE),
          new ChainState(
              "trade-\u00e4",
              7,
              new Extent(3, 300, false),
              List.of(5L, Long.MIN_VALUE),
              List.of(new Range(4, 4)),
              List.of(new Range(20, 29)),
              List.of(
                  new Absent(
                      305,
                      306,
                      1_700_000_000_000L,
                      true,
                      true,
                      List.of(new KeyNumbers("k", 5, 6)))),
              new Counts(List.of(new Range(17, 18)), 9)));

  static final TopicBrokerPlacement MOVING =
      new TopicBrokerPlacement(
          GroupOrOutbox.group(GROUP, TOPIC),
          TOPIC,
          MoveState.MOVING,
          new BrokerIdentity("kafka", Set.of("one:9092"), new Cluster("", Set.of(), Set.of("id"))),
          4,
          new BrokerIdentity(
              "rabbitmq", Set.of("two:0"), new Cluster("/shop", Set.of("rabbit@two"), Set.of())),
          Set.of("dead"));

  static Message message(String key, String id) {
    return Message.to(TOPIC).key(key).id(id).text(id);
  }

  static Received event(String nativeId) {
    Map<String, String> headers =
        Map.of("ce_specversion", "1.0", "ce_id", "e1", "ce_source", "/shop", "ce_type", "ordered");
    return Received.of(new Origin(TOPIC, 0, "0", nativeId), "key", headers, new byte[0]);
  }

  /** A stamped message, one of a plain client, and a CloudEvent. */
  static List<Received> processed() {
    return List.of(
        ReceivedMessageFactory.withStamp(TOPIC, "user-1", "stamped"),
        ReceivedMessageFactory.withoutStamp(TOPIC, "plain"),
        event("first"));
  }

  static MongoOutbox trades(String database) {
    return MongoOutbox.in(TestDatabase.client(), database, "trades").keySequences("shop");
  }

  static MongoOutbox leased(String database) {
    return MongoOutbox.in(TestDatabase.client(), database, "leased");
  }

  static void append(MongoOutbox to, Message... messages) throws Exception {
    to.inTransaction(session -> to.append(session, List.of(messages)));
  }

  @Test
  void write() throws Exception {
    storeOutboxes(TestDatabase.NAME);
    MongoInbox inbox =
        MongoInbox.in(TestDatabase.client(), TestDatabase.NAME, GROUP)
            .remembers(YEAR.multipliedBy(9));
    inbox.batchHandler((_, _) -> {}).handle(processed());
    MongoGapStore gaps = MongoGapStore.in(TestDatabase.client(), TestDatabase.NAME);
    assertTrue(gaps.save(gaps.claim(LANE), CHAINS));
    assertTrue(gaps.placements().orElseThrow().compareAndSet(null, MOVING));

    Path folder = Files.createDirectories(Path.of("target", "released"));
    Files.write(
        folder.resolve("collections.jsonl"),
        commands(TestDatabase.client().getDatabase(TestDatabase.NAME)));
  }

  /** One outbox whose relay was ended amid its work, and one whose relay has lanes for ever. */
  private static void storeOutboxes(String database) throws Exception {
    MongoOutbox trades = trades(database);
    append(trades, message("user-1", "sent-1"), message("user-1", "sent-2"));
    append(trades, message("user-2", "refused"), message("user-2", "behind-refused"));
    trades.beat("ended", YEAR);
    List<LaneLease> leases = trades.take("ended", trades.lanes(), YEAR);
    for (LaneLease lease : leases) {
      for (OutboxRow row : readLane(trades, lease, 100, 1_000_000)) {
        switch (row.message().id().orElseThrow()) {
          case "refused" -> assertTrue(trades.park(lease, row, "too large for the broker"));
          case "behind-refused" -> {} // put aside when the lane is read again
          default -> assertTrue(deleteRows(trades, lease, List.of(row)));
        }
      }
      assertEquals(List.of(), readLane(trades, lease, 100, 1_000_000));
    }
    trades.leave("ended");
    append(trades, message("user-1", "pending-3"), message("user-2", "after-parking"));
    append(trades, WHOLE, BINARY, Message.to(TOPIC).id("keyless").text("keyless"));
    append(trades, message("user-1", "pending-4"));

    MongoOutbox leased = leased(database);
    leased.beat(OLD_RELAY, YEAR.multipliedBy(9));
    assertEquals(2, leased.take(OLD_RELAY, 2, YEAR.multipliedBy(9)).size());
    assertTrue(leased.park(TOPIC, "user-3", "by a person"));
  }

  /** The commands that make a copy of a database. */
  private static List<String> commands(MongoDatabase database) {
    List<Document> commands = new ArrayList<>();
    for (String name : database.listCollectionNames().into(new TreeSet<>())) {
      MongoCollection<BsonDocument> collection = database.getCollection(name, BsonDocument.class);
      commands.add(
          new Document("createIndexes", name)
              .append("indexes", collection.listIndexes().into(new ArrayList<>())));
      List<BsonDocument> documents = collection.find().into(new ArrayList<>());
      assertFalse(documents.isEmpty(), name + " has no sample");
      for (BsonDocument document : documents) {
        postponeExpiry(document);
        commands.add(new Document("insert", name).append("documents", List.of(document)));
      }
    }
    JsonWriterSettings json = JsonWriterSettings.builder().outputMode(JsonMode.EXTENDED).build();
    return commands.stream().map(command -> command.toBsonDocument().toJson(json)).toList();
  }

  private static void postponeExpiry(BsonDocument document) {
    long nextYear = System.currentTimeMillis() + YEAR.toMillis();
    document.replaceAll((_, value) ->
        value instanceof BsonDateTime time && time.getValue() > nextYear
            ? new BsonDateTime(time.getValue() + YEAR.multipliedBy(100).toMillis())
            : value);
  }
}
