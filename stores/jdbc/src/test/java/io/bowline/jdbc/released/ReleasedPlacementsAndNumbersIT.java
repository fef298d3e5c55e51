// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.released;

import static io.bowline.jdbc.released.ReleasedTablesWriter.GROUP;
import static io.bowline.jdbc.released.ReleasedTablesWriter.MOVING;
import static io.bowline.jdbc.released.ReleasedTablesWriter.PLACEMENTS;
import static io.bowline.jdbc.released.ReleasedTablesWriter.SENT_CHAIN;
import static io.bowline.jdbc.released.ReleasedTablesWriter.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.gap.Gap;
import io.bowline.gap.Gap.KeyNumbers;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.Resent;
import io.bowline.jdbc.TestDatabases;
import io.bowline.move.engine.PlacementStore;
import io.bowline.move.engine.TopicBrokerPlacement;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** This version uses the placements, lane numbers and binary keys that a released one stored. */
@ParameterizedClass(name = "{0}, format {1}")
@MethodSource("samples")
final class ReleasedPlacementsAndNumbersIT {
  private final DataSource database;

  ReleasedPlacementsAndNumbersIT(TestDatabases kind, int version) throws Exception {
    database = ReleasedTables.restored(kind, version);
  }

  static Stream<Arguments> samples() {
    return Stream.of(TestDatabases.values())
        .flatMap(kind ->
            ReleasedTables.versions()
                .filter(version -> version >= ReleasedTables.WITH_PLACEMENTS)
                .mapToObj(version -> Arguments.of(kind, version)));
  }

  @Test
  void placementsAreReadAndAMoveIsFinished() {
    PlacementStore store = ReleasedTablesWriter.placements(database);
    assertEquals(Set.copyOf(PLACEMENTS), Set.copyOf(store.readAll()));
    assertEquals(
        Set.copyOf(PLACEMENTS.subList(1, 3)),
        Set.copyOf(store.read(TopicBrokerPlacement.GroupOrOutbox.outbox("placed"))));
    TopicBrokerPlacement moved =
        MOVING.movedTo(Objects.requireNonNull(MOVING.otherBrokerOfMove()), 8);
    assertTrue(store.compareAndSet(MOVING, moved));
    assertEquals(List.of(moved), store.read(MOVING.owner()));
  }

  @Test
  void aGapIsResentByItsLaneNumbersAndABinaryMessageIsSentWhole() {
    JdbcOutbox outbox = ReleasedTablesWriter.numberedOutbox(database);
    Gap.Chain chain =
        new Gap.Chain(TOPIC, GROUP, SENT_CHAIN.source(), SENT_CHAIN.epoch(), SENT_CHAIN.lane());
    assertEquals(
        new Resent<>(List.of("n11", "n12", "n13"), List.of(), List.of(new KeyNumbers("", 14, 14))),
        outbox.sent().resend(new Gap(chain, 11, 14, List.of(), Instant.EPOCH, Gap.State.GAP)));

    InMemoryBroker broker = InMemoryBroker.named("released-" + UUID.randomUUID());
    try (Bowline bowline = Bowline.connect(broker.address())) {
      bowline.admin().ensure(TopicSpec.of(TOPIC).lanes(2).groups(GROUP));
      try (OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("shop")).start()) {
        Patience.until("nothing waits", () -> outbox.pending().rows() == 0, relay::lanes);
      }
    }
    assertEquals(
        List.of("binary", "n11", "n12", "n13"),
        broker.stored(TOPIC).stream().map(Outgoing::messageId).sorted().toList());
    ReleasedTablesWriter.assertBinary(broker);
  }
}
