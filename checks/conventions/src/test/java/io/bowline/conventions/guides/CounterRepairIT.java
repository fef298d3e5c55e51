// SPDX-License-Identifier: Apache-2.0
package io.bowline.conventions.guides;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;

/** Repairs the counters of a restored sender for a version guard, as the guides say. */
final class CounterRepairIT {
  private static final TopicSpec TOPIC =
      TopicSpec.of("accounts").groups("ledger").deadLetters("accounts.dead");

  /** Anna's counter has gone back. Ben's is ahead of the guard, since his message still waits. */
  @Test
  void scheduledWaitingAndLaterMessagesAreApplied() throws Exception {
    try (HikariDataSource pool = SampleDatabase.create(SampleDatabase.Kind.POSTGRESQL).openPool(8);
        Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID())) {
      JdbcTemplate sql = new JdbcTemplate(pool);
      JdbcOutbox outbox = JdbcOutbox.in(pool, "shop").keySequences("shop").scheduling();
      JdbcVersionGuard guard = JdbcVersionGuard.in(pool, "ledger").throughOutbox().open();
      bowline.admin().ensure(TOPIC);
      bowline
          .consumer(TOPIC, "ledger")
          .start(
              guard.handler((message, connection) ->
                  SampleDatabase.recordEffect(connection, "guard", message.text())));
      OutboxRelay relay = OutboxRelay.of(outbox, bowline.producer("shop")).start();
      append(outbox, "anna", "anna", "anna", "ben");
      Patience.until("the guard has caught up", () -> effects(sql).size() == 4);

      requireAdvice("key-sequences.md", "Stop the relays too");
      requireAdvice("version-guard.md", "Stop the senders and their relays");
      relay.close();
      sql.update("update bowline_key_sequence set last_number = 1 where key_name = 'anna'");
      append(outbox, "ben");
      Message due = Message.to("accounts").key("anna").text("scheduled");
      outbox.inTransaction(connection -> outbox.schedule(connection, due, Instant.EPOCH));

      requireAdvice("version-guard.md", "wherever the guard's is higher");
      sql.update(
          "update bowline_key_sequence s set last_number = v.last_number from bowline_version v"
              + " where v.key_name = s.key_name and v.last_number > s.last_number");
      OutboxRelay.of(outbox, bowline.producer("shop")).start();
      append(outbox, "anna", "ben");

      Patience.until(
          "each is applied or refused", () -> effects(sql).size() + guard.refused() >= 8);
      assertEquals(
          List.of("anna", "anna", "anna", "anna", "ben", "ben", "ben", "scheduled"), effects(sql));
    }
  }

  private static void append(JdbcOutbox outbox, String... keys) throws Exception {
    for (String key : keys) {
      Message message = Message.to("accounts").key(key).text(key);
      outbox.inTransaction(connection -> outbox.append(connection, message));
    }
  }

  private static List<String> effects(JdbcTemplate sql) {
    return sql.query("select body from effects order by body", (row, _) -> row.getString(1));
  }

  private static void requireAdvice(String guide, String words) throws IOException {
    Path page = Path.of(System.getProperty("bowline.root", "../.."), "docs", "guides", guide);
    assertTrue(Files.readString(page).contains(words), guide + " does not say: " + words);
  }
}
