// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.released;

import static io.bowline.jdbc.released.ReleasedTablesWriter.RESPELLING_GROUP;
import static io.bowline.jdbc.released.ReleasedTablesWriter.respelled;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.bowline.dedupe.DedupeStore.Answer;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcDedupeStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Received;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A released version has recorded a message under its id and under its former id. */
final class ReleasedFormerIdsIT {
  /**
   * Only the row of the former id shows that the first is a duplicate, and only that of the id
   * shows it for the second.
   */
  private static final List<Received> DUPLICATES =
      List.of(respelled("N1", true), respelled("N2", false));

  @ParameterizedTest
  @EnumSource
  void eachStoreKnowsItByEitherId(TestDatabases kind) throws Exception {
    DataSource database = ReleasedTables.restored(kind, ReleasedTables.WITH_FORMER_IDS);
    InboxHandler refusing = (message, _) -> fail("It took effect again: " + message);
    JdbcVersionGuard guard =
        JdbcVersionGuard.in(database, RESPELLING_GROUP).remembers(Duration.ofDays(3_650)).open();
    JdbcDedupeStore dedupe = JdbcDedupeStore.in(database).remembers(ReleasedTables.FOREVER);

    try (JdbcInbox inbox = JdbcInbox.in(database, RESPELLING_GROUP).purgeByHand().open()) {
      for (Received duplicate : DUPLICATES) {
        inbox.handler(refusing).handle(duplicate);
        guard.handler(refusing).handle(duplicate);
        assertTrue(
            ReleasedTablesWriter.dedupeKeys(duplicate).stream()
                .map(dedupe::claim)
                .anyMatch(Answer.Done.class::isInstance));
      }
      assertEquals(2, inbox.duplicates());
      assertEquals(2, guard.duplicates());
    }
  }
}
