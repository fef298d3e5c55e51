// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.released;

import static io.bowline.jdbc.released.ReleasedTablesWriter.GROUP;
import static io.bowline.jdbc.released.ReleasedTablesWriter.ROUTED_TOPIC;
import static io.bowline.jdbc.released.ReleasedTablesWriter.TOPIC;
import static io.bowline.jdbc.released.ReleasedTablesWriter.routed;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.retrystore.StoredKeys;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The unnumbered rows of a released version, and the names of databases in its stores. */
@ParameterizedClass(name = "{0}, format {1}")
@MethodSource("samples")
final class ReleasedAppendsAndDatabaseNamesIT {
  private final InMemoryBroker broker = InMemoryBroker.named("released-" + UUID.randomUUID());
  @AutoClose private final Bowline bowline = Bowline.connect(broker.address());
  private final DataSource database;

  ReleasedAppendsAndDatabaseNamesIT(TestDatabases kind, int version) throws Exception {
    database = ReleasedTables.restored(kind, version);
  }

  static Stream<Arguments> samples() {
    return Stream.of(TestDatabases.values())
        .flatMap(kind ->
            ReleasedTables.versions()
                .filter(version -> version >= ReleasedTables.WITH_DATABASE_NAMES)
                .mapToObj(version -> Arguments.of(kind, version)));
  }

  @Test
  void anUnnumberedRowIsNumberedAndSent() {
    JdbcOutbox outbox = ReleasedTablesWriter.deferredOutbox(database);
    bowline.admin().ensure(TopicSpec.of(TOPIC).lanes(2).groups(GROUP));
    JdbcSchema.of(database).only("outbox").create(); // the step of the upgrade
    try (OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("till")).start()) {
      Patience.until("nothing waits", () -> outbox.pending().rows() == 0, relay::lanes);
    }
    assertEquals(List.of("moved:1", "unnumbered:2"), ReleasedFileTest.sent(broker, "user-1"));
  }

  @Test
  void storedMessagesAndAttemptsOfTwoDatabasesStayApart() {
    StoredKeys keys = JdbcRetryStore.in(database).keys(ROUTED_TOPIC, GROUP);
    assertTrue(keys.retry("user-1"));
    List<String> bodies = new CopyOnWriteArrayList<>();
    List<Integer> attempts = new CopyOnWriteArrayList<>();
    ReleasedTablesWriter.routing(bowline, database)
        .retryStore(JdbcRetryStore.in(database), Duration.ofSeconds(1))
        .parkKey()
        .start(
            new ReleasedTablesWriter.RoutedHandler(message -> {
              if (message.id().equals("same") && message.text().equals("north")) {
                throw new Unprocessable("no such bean");
              }
              attempts.add(message.attempt());
              bodies.add(message.text());
            }));
    Patience.until("the key is parked", () -> keys.summary().parked() == 1, keys::summary);
    assertTrue(keys.edit("user-1", "same", "corrected".getBytes(UTF_8)));
    Patience.until("the store is empty", () -> keys.summary().keys() == 0, keys::summary);
    assertEquals(List.of("corrected", "south"), bodies);

    List<Message> again = List.of(routed("counted", "south"), routed("counted", "north"));
    assertTrue(bowline.producer("shop").open().sendAll(again).join().allConfirmed());
    Patience.until("both are handled", () -> attempts.size() == 4);
    assertEquals(List.of(1, 2), attempts.subList(2, 4));
  }
}
