// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import static io.bowline.mongodb.ReleasedCollectionsWriter.CHAINS;
import static io.bowline.mongodb.ReleasedCollectionsWriter.GROUP;
import static io.bowline.mongodb.ReleasedCollectionsWriter.LANE;
import static io.bowline.mongodb.ReleasedCollectionsWriter.MOVING;
import static io.bowline.mongodb.ReleasedCollectionsWriter.OLD_RELAY;
import static io.bowline.mongodb.ReleasedCollectionsWriter.TOPIC;
import static io.bowline.mongodb.ReleasedCollectionsWriter.WHOLE;
import static io.bowline.mongodb.ReleasedCollectionsWriter.append;
import static io.bowline.mongodb.ReleasedCollectionsWriter.message;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.gap.GapStore;
import io.bowline.message.RawMessage;
import io.bowline.message.Received;
import io.bowline.message.engine.StampCodec;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.Parked;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.store.ReceivedMessageFactory;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.bson.BsonDocument;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * What {@link ReleasedCollectionsWriter} stored by a released version is read by this one, and this
 * one continues from there. No test runs {@link MongoSchema} first.
 */
final class ReleasedCollectionsIT {
  private final String database = "released-" + UUID.randomUUID();
  private final InMemoryBroker broker = InMemoryBroker.named(database);

  @BeforeEach
  void restore() throws IOException {
    try (InputStream file = getClass().getResourceAsStream("/released/collections-5.jsonl")) {
      for (String command :
          new String(Objects.requireNonNull(file).readAllBytes(), UTF_8).lines().toList()) {
        var answer =
            TestDatabase.lenient().getDatabase(database).runCommand(BsonDocument.parse(command));
        assertFalse(answer.containsKey("writeErrors"), answer::toJson);
      }
    }
  }

  @AfterEach
  void drop() {
    TestDatabase.lenient().getDatabase(database).drop();
  }

  private Outgoing sent(String id) {
    return broker.stored(TOPIC).stream()
        .filter(message -> message.messageId().equals(id))
        .findFirst()
        .orElseThrow();
  }

  /** The id and the key's number of each message of a key, without repetitions. */
  private List<String> sentOf(String key) {
    return broker.stored(TOPIC).stream()
        .filter(message -> key.equals(message.key()))
        .map(message -> message.messageId() + "=" + keyNumber(message))
        .distinct()
        .toList();
  }

  private static String keyNumber(Outgoing message) {
    return Objects.requireNonNull(message.headers().get(StampCodec.HEADER))
        .replaceAll(".*;k=(\\d+).*", "$1");
  }

  @Test
  void waitingMessagesAreSentWholeAndInOrderAndTheirKeysCountOn() throws Exception {
    MongoOutbox trades = ReleasedCollectionsWriter.trades(database);
    Parked parked = trades.parked(10).getFirst();
    assertEquals(
        List.of("user-2", "refused", "too large for the broker"),
        List.of(parked.key(), parked.messageId(), parked.reason()));
    append(trades, message("user-1", "new-5"));
    assertTrue(trades.unpark(parked.token()));

    try (Bowline bowline = Bowline.connect(broker.address())) {
      bowline.admin().ensure(TopicSpec.of(TOPIC).lanes(1));
      OutboxRelay.of(trades, bowline.producer("shop")).start();
      Patience.until("all are sent", () -> trades.pending().rows() == 0);
    }

    assertEquals(List.of("pending-3=3", "pending-4=4", "new-5=5"), sentOf("user-1"));
    assertEquals(List.of("refused=1", "behind-refused=2", "after-parking=3"), sentOf("user-2"));
    assertArrayEquals("keyless".getBytes(UTF_8), sent("keyless").body());
    assertEquals(WHOLE.key().orElseThrow(), sent("whole").key());
    assertArrayEquals(WHOLE.body(), sent("whole").body());
    assertTrue(sent("whole").headers().entrySet().containsAll(WHOLE.headers().entrySet()));
    RawMessage binary = sent("binary").raw().orElseThrow();
    assertArrayEquals(new byte[] {-1, 0, 7}, binary.key().orElseThrow());
    assertFalse(binary.hasBody());
  }

  @Test
  void leasesOfARelayAndAKeyParkedByHandStay() {
    MongoOutbox leased = ReleasedCollectionsWriter.leased(database);
    // A lease that is much longer than those of the caller counts as a clock that went back.
    Duration century = Duration.ofDays(36_500);
    assertEquals(2, leased.beat("new", century).relays());
    assertEquals(leased.lanes() - 2, leased.take("new", leased.lanes(), century).size());
    assertEquals(2, leased.beat(OLD_RELAY, century).mine().size());
    Parked parked = leased.findParked(leased.token(TOPIC, "user-3")).orElseThrow();
    assertTrue(parked.held());
    assertEquals("by a person", parked.reason());
  }

  @Test
  void processedMessagesAreRecognised() throws Exception {
    List<String> handled = new ArrayList<>();
    Handler handler =
        MongoInbox.in(TestDatabase.client(), database, GROUP)
            .handler((message, _) -> handled.add(message.id()));
    for (Received message : ReleasedCollectionsWriter.processed()) {
      handler.handle(message);
    }
    handler.handle(ReleasedCollectionsWriter.event("published again"));
    handler.handle(ReceivedMessageFactory.withStamp(TOPIC, "user-1", "new"));
    assertEquals(List.of("new"), handled);
  }

  @Test
  void theProgressOfAGroupAndItsBrokerAreRead() {
    MongoGapStore gaps = MongoGapStore.in(TestDatabase.client(), database);
    GapStore.Claim claim = gaps.claim(LANE);
    assertEquals(2, claim.number());
    assertEquals(Set.copyOf(CHAINS), Set.copyOf(claim.chains()));
    assertEquals(List.of(MOVING), gaps.placements().orElseThrow().read(MOVING.owner()));
  }
}
