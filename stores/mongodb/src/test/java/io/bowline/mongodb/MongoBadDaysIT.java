// SPDX-License-Identifier: Apache-2.0
package io.bowline.mongodb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.gap.ChainState;
import io.bowline.gap.GapStore;
import io.bowline.gap.engine.CommitsLost;
import io.bowline.gap.engine.ConfirmedSave;
import io.bowline.gap.engine.VerifyingGapStore.Check;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A consumer's database goes back in time, or refuses to write. */
final class MongoBadDaysIT {
  private final String name = "bad-days-" + UUID.randomUUID();
  private final MongoDatabase database = TestDatabase.lenient().getDatabase(name);
  private final InMemoryBroker broker = InMemoryBroker.named(name);
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final Bowline bowline = Bowline.at(broker.address()).metrics(meters).connect();
  private final ReliableProducer producer = bowline.producer("shop").open();
  private final MongoGapStore gaps = MongoGapStore.in(TestDatabase.client(), name);

  MongoBadDaysIT() {
    MongoSchema.create(TestDatabase.client(), name);
    bowline.admin().ensure(TopicSpec.of("orders").lanes(1).groups("billing"));
  }

  @AfterEach
  void drop() {
    bowline.close();
    database.drop();
  }

  private void send() {
    producer.send(Message.to("orders").key("anna").text("order")).join();
  }

  private void process(int count) {
    for (int i = 0; i < count; i++) {
      send();
    }
    awaitAcknowledged();
  }

  private void awaitAcknowledged() {
    Patience.until(
        "all is acknowledged", () -> broker.unaccepted("orders", "billing") == 0, bowline::health);
  }

  @Test
  void messagesWhoseCommitsAreLostAreReportedAsMissing() {
    bowline.consumer("orders", "billing").gapStore(gaps).start(_ -> {});
    MongoCollection<Document> chains = database.getCollection("bowline_gap_chain");
    process(3);
    List<Document> backup = chains.find().into(new ArrayList<>());
    process(4);
    backup.forEach(chain -> chains.replaceOne(new Document("_id", chain.get("_id")), chain));

    process(1);

    assertEquals(
        List.of("4-7"),
        gaps.gaps("orders", "billing").stream().map(gap -> gap.from() + "-" + gap.to()).toList());
  }

  @Test
  void aChainThatIsGoneAltogetherIsALoss() {
    GapStore.Claim claim = gaps.claim(new GapStore.GroupLane("orders", "billing", 0));
    ChainState.Extent extent = new ChainState.Extent(1, 5, true);
    ChainState chain =
        new ChainState(
            "shop", 1, extent, List.of(), List.of(), List.of(), List.of(), ChainState.Counts.NONE);
    List<GapStore.Change> changes = List.of(new GapStore.Change(claim, List.of(chain)));
    gaps.saveAll(changes);

    database.getCollection("bowline_gap_chain").deleteMany(new Document());

    assertThrows(
        CommitsLost.class,
        () -> gaps.verifyAndSaveAll(new Check(new ConfirmedSave(claim, chain), false), changes));
  }

  @Test
  void aLostClaimIsDistinguishedFromThatOfAnotherMember() {
    GapStore.GroupLane lane = new GapStore.GroupLane("orders", "billing", 0);
    List<GapStore.Change> replaced = List.of(new GapStore.Change(gaps.claim(lane), List.of()));
    List<GapStore.Change> latest = List.of(new GapStore.Change(gaps.claim(lane), List.of()));
    assertEquals(
        Set.of(lane), gaps.verifyAndSaveAll(new Check(null, false), replaced).refusedLanes());

    database
        .getCollection("bowline_gap_lane")
        .updateMany(new Document(), new Document("$set", new Document("claim", 1L)));

    assertThrows(CommitsLost.class, () -> gaps.verifyAndSaveAll(new Check(null, false), latest));
  }

  @Test
  void anInboxThatCannotWriteItsDocumentPagesAndNamesTheCode() {
    ReliableConsumer consumer =
        bowline
            .consumer("orders", "billing")
            .start(MongoInbox.in(TestDatabase.client(), name, "billing").handler((_, _) -> {}));
    Gauge unreachable = meters.get("bowline.consumer.store.unreachable").gauge();
    process(1);
    requireOfInboxDocuments(new Document("_id", "never"));

    send();

    Patience.until(
        "it pages",
        () ->
            unreachable.value() == 1
                && consumer.health().reason().matches(".*its database has .*error code 121.*"),
        consumer::health);
    requireOfInboxDocuments(new Document());
    awaitAcknowledged();
    assertEquals(0, unreachable.value());
  }

  private void requireOfInboxDocuments(Document validator) {
    database.runCommand(new Document("collMod", "bowline_inbox").append("validator", validator));
  }
}
