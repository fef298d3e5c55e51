// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.gap.ChainState;
import io.bowline.gap.GapStore.GroupLane;
import io.bowline.jdbc.JdbcGapStore;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.inbox.InboxFixture;
import io.bowline.message.Message;
import io.bowline.testkit.servers.Servers;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** What must survive a crash is on PostgreSQL's disk, whatever its sessions are set to. */
final class DurableCommitIT {

  /** Stricter settings stay as they are. */
  @ParameterizedTest
  @CsvSource({"off, on", "on, on", "remote_apply, remote_apply"})
  void theCommitIsWaitedFor(String set, String used) {
    JdbcTransactionRunner transactions = new JdbcTransactionRunner(database(set));
    assertEquals(
        used,
        transactions.run(
            "A test",
            transaction -> {
              transaction.requireDurableCommit();
              return setting(transaction);
            }));
  }

  @Test
  void itHoldsForThatTransactionOnly() {
    JdbcTransactionRunner transactions = new JdbcTransactionRunner(database("off"));
    String used = transactions.run("A test", DurableCommitIT::setting);
    assertEquals("off", used);
  }

  /** After a crash, an epoch would be used twice, or a sent message be released again. */
  @Test
  void leasesAndReleasesOfAnOutboxWaitForTheDisk() throws Exception {
    UrlDataSource own = (UrlDataSource) TestDatabases.POSTGRESQL.empty();
    DataSource hasty = new UrlDataSource(own.url() + "&options=-c%20synchronous_commit%3Doff");
    JdbcSchema.of(own).create();
    String waits = "current_setting('synchronous_commit') = 'on'";
    JdbcTemplate tables = new JdbcTemplate(own);
    tables.execute("alter table bowline_outbox add check (" + waits + ")");
    tables.execute("alter table bowline_outbox_lane add check (epoch = 0 or " + waits + ")");
    JdbcOutbox plain = JdbcOutbox.in(hasty, "shop").scheduling();
    JdbcOutbox outbox = plain.keySequences("shop");

    assertEquals(1, outbox.take("relay", 1, Duration.ofMinutes(1)).size());
    // A key that has no counter yet is released in a transaction of its own.
    for (JdbcOutbox writer : List.of(plain, outbox)) {
      writer.inTransaction(
          connection -> writer.schedule(connection, Message.to("beans").key("a"), Instant.EPOCH));
      assertEquals(1, outbox.releaseDue());
    }
  }

  /** A consumer would take a claim or a save that a crash has lost for lost effects. */
  @Test
  void aGapStoreWaitsForTheDisk() throws Exception {
    UrlDataSource own = (UrlDataSource) TestDatabases.POSTGRESQL.empty();
    JdbcSchema.of(own).create();
    for (String table : List.of("bowline_gap_lane", "bowline_gap_chain")) {
      new JdbcTemplate(own)
          .execute(
              "alter table " + table + " add check (current_setting('synchronous_commit') = 'on')");
    }
    JdbcGapStore store =
        JdbcGapStore.in(new UrlDataSource(own.url() + "&options=-c%20synchronous_commit%3Doff"));
    ChainState.Extent extent = new ChainState.Extent(1, 5, true);
    ChainState chain =
        new ChainState(
            "shop", 1, extent, List.of(), List.of(), List.of(), List.of(), ChainState.Counts.NONE);

    assertTrue(store.save(store.claim(new GroupLane("orders", "billing", 0)), List.of(chain)));
  }

  /** The message is acknowledged after this commit, so a crash would lose its effect. */
  @Test
  void anInboxWaitsForTheDisk() throws Exception {
    InboxFixture fixture = new InboxFixture(database("off"));
    List<String> used = new ArrayList<>();
    try (JdbcInbox inbox = JdbcInbox.in(fixture.database, "billing").open()) {
      inbox
          .handler((_, connection) ->
              used.add(setting(new Transaction(connection, Dialects.POSTGRESQL))))
          .handle(fixture.message("m1"));
    }
    assertEquals(List.of("on"), used);
  }

  private static UrlDataSource database(String commit) {
    String address = Servers.postgres().address();
    char next = address.contains("?") ? '&' : '?';
    return new UrlDataSource(address + next + "options=-c%20synchronous_commit%3D" + commit);
  }

  private static String setting(Transaction transaction) throws SQLException {
    try (PreparedStatement ask = transaction.prepare("show synchronous_commit");
        ResultSet answer = ask.executeQuery()) {
      assertTrue(answer.next());
      return answer.getString(1);
    }
  }
}
