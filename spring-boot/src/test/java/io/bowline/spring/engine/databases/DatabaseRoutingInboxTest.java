// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.databases;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.consumer.Postponed;
import io.bowline.message.Received;
import io.bowline.spring.BowlineProperties;
import io.bowline.spring.engine.lifecycle.ShutdownTimeBudget;
import io.bowline.spring.engine.transaction.BowlineTableCreator;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.springframework.core.env.StandardEnvironment;

/** The message of a database that the service does not know. */
final class DatabaseRoutingInboxTest {
  @Test
  void aMessageOfAnUnknownDatabaseWaitsAndThenUsesUpItsAttempts() {
    AtomicLong nanos = new AtomicLong();
    Received message =
        Received.of(new Received.Origin("orders", 0, "0", "1"), "anna", Map.of(), new byte[0]);
    BowlineTableCreator tables =
        new BowlineTableCreator(BowlineProperties.CreateTables.NEVER, List.of());
    DatabaseRoutingInbox.RoutingInboxSettings settings =
        new DatabaseRoutingInbox.RoutingInboxSettings(
            (_, _) -> {
              throw new AssertionError("No inbox may be opened");
            },
            (_, _) -> {},
            Duration.ofDays(1),
            1);
    try (RoutedDatabaseRegistry none =
            new RoutedDatabaseRegistry(
                Map::of,
                tables,
                Optional.empty(),
                new ShutdownTimeBudget(new StandardEnvironment()));
        DatabaseRoutingInbox inbox =
            new DatabaseRoutingInbox(
                none, new InboxRouting(_ -> "west", _ -> {}, () -> {}), settings, nanos::get)) {
      assertThrows(Postponed.class, () -> inbox.handle(message));
      nanos.addAndGet(DatabaseRoutingInbox.UNKNOWN_DATABASE_WAIT.toNanos() - 1);
      assertThrows(Postponed.class, () -> inbox.handle(message));
      nanos.incrementAndGet();
      assertThrows(IllegalStateException.class, () -> inbox.handle(message));
    }
  }
}
