// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.versionguard.VersionFixture;
import io.bowline.message.Received;
import io.bowline.message.Stamp.KeyNumber;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * On MariaDB and MySQL at REPEATABLE READ, what precedes a handler starts no snapshot and locks no
 * gap. A handler that waits for a lock must see what the holder of that lock has committed.
 */
@Execution(ExecutionMode.SAME_THREAD)
final class HandlerSnapshotIT {
  private static final HikariDataSource POOL = new HikariDataSource();

  private final InboxFixture beans = new InboxFixture(POOL);

  /** The messages whose handler saw a change that was committed after its call had begun. */
  private final List<String> upToDate = new ArrayList<>();

  HandlerSnapshotIT() throws SQLException {}

  @BeforeAll
  static void connect() throws SQLException {
    POOL.setDataSource(TestDatabases.MARIADB.empty());
    POOL.setMaximumPoolSize(3);
    // Only MariaDB runs the part in the comment.
    POOL.setConnectionInitSql("set @unused = 0 /*M!101108 , innodb_snapshot_isolation = on */");
  }

  @AfterAll
  static void disconnect() {
    POOL.close();
  }

  /** Runs transactions at the level of the pool, as JTA does. */
  private record PoolLevelTransactions(DataSource database) implements ManagedTransactions {
    @Override
    public void run(Duration networkTimeout, Work work) throws Exception {
      try (Connection connection = database.getConnection()) {
        connection.setAutoCommit(false);
        work.in(connection);
        connection.commit();
      }
    }
  }

  private static JdbcInbox openInbox(boolean managed) {
    JdbcInboxBuilder inbox = JdbcInbox.in(POOL, "billing").purgeByHand();
    return (managed ? inbox.transactions(new PoolLevelTransactions(POOL)) : inbox).open();
  }

  private void readAfterOtherCommit(Received message, Connection connection) throws SQLException {
    beans.sql("insert into %s values ('%s', 1)".formatted(beans.table, message.id()));
    if (!new JdbcTemplate(new SingleConnectionDataSource(connection, true))
        .queryForList("select n from " + beans.table + " where id = ?", message.id())
        .isEmpty()) {
      upToDate.add(message.id());
    }
  }

  private static String derived(int fingerprint) {
    return "order~0.%016x".formatted(fingerprint);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anInboxStartsNoSnapshotForAnyKindOfId(boolean managed) throws Exception {
    List<String> ids = List.of("stamped", derived(1), derived(2));
    try (JdbcInbox inbox = openInbox(managed)) {
      for (String id : Collections.nCopies(2, ids).stream().flatMap(List::stream).toList()) {
        inbox.handler(this::readAfterOtherCommit).handle(beans.message(id));
      }
      assertEquals(3, inbox.duplicates());
    }
    assertEquals(ids, upToDate);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBatchWithADuplicateStartsNoSnapshot(boolean managed) throws Exception {
    try (JdbcInbox inbox = openInbox(managed)) {
      inbox.handler((_, _) -> {}).handle(beans.message("old"));
      inbox
          .batchHandler((fresh, connection) -> readAfterOtherCommit(fresh.getFirst(), connection))
          .handle(List.of(beans.message("old"), beans.message("new")));
    }
    assertEquals(List.of("new"), upToDate);
  }

  @Test
  void aMessageIsRememberedAfterTheFirstOfItsBaseWasDeleted() throws Exception {
    try (JdbcInbox inbox = openInbox(true)) {
      Handler handler = inbox.handler(beans::deduct);
      handler.handle(beans.message(derived(1)));
      handler.handle(beans.message(derived(2)));
      beans.sql(
          "delete from bowline_inbox where topic = '%s' and message_id = '%s'"
              .formatted(beans.topic, derived(1)));
      handler.handle(beans.message(derived(2)));
    }
    assertEquals(1, beans.effects(derived(2)));
  }

  @Test
  void atReadCommittedAMessageHasOneRow() throws Exception {
    try (HikariDataSource committed = new HikariDataSource()) {
      committed.setDataSource(POOL.getDataSource());
      committed.setMaximumPoolSize(1);
      committed.setTransactionIsolation("TRANSACTION_READ_COMMITTED");
      try (JdbcInbox inbox = JdbcInbox.in(committed, "billing").purgeByHand().open()) {
        inbox.handler(beans::deduct).handle(beans.message(derived(1)));
      }
    }
    assertEquals(1, beans.remembered());
  }

  @Test
  void aVersionGuardStartsNoSnapshotForAKeyOfAnEarlierReleaseOrAnAdmittedMessage()
      throws Exception {
    VersionFixture keys = new VersionFixture(POOL, beans.topic, beans.table);
    JdbcVersionGuard guard = JdbcVersionGuard.in(POOL, beans.topic).throughOutbox().open();
    Handler handler = guard.handler(this::readAfterOtherCommit);
    handler.handle(keys.message("a", 1));
    // Earlier releases keep no second row for a key.
    beans.sql(
        "delete from bowline_version where topic = '' and group_name = '" + beans.topic + "'");
    handler.handle(keys.message("a", 2));
    Received reused = keys.message("a", 2, new KeyNumber(2, 0, false));
    assertThrows(Unprocessable.class, () -> handler.handle(reused));
    assertTrue(guard.admit(reused.id()));
    handler.handle(reused);
    handler.handle(reused);
    assertEquals(List.of("a1e1", "a2e1", "a2e2"), upToDate);
  }

  /** In an empty table, the gap of any missing row is where all other keys belong. */
  @ParameterizedTest
  @ValueSource(longs = {1, 5})
  void theHandlerOfANewKeyHoldsUpNoOtherKey(long firstNumber) throws Exception {
    beans.sql("truncate table bowline_version");
    VersionFixture keys = new VersionFixture(POOL, beans.topic, beans.table);
    JdbcVersionGuard guard = JdbcVersionGuard.in(POOL, beans.topic).open();
    KeyNumber first = new KeyNumber(firstNumber, 0, true);
    Runnable otherKeys =
        () -> {
          for (int key = 0; key < 20; key++) {
            Received other = keys.message("other-" + key, 1, first);
            assertDoesNotThrow(() -> guard.handler(beans::deduct).handle(other));
          }
        };
    guard
        .handler((_, _) -> CompletableFuture.runAsync(otherKeys).join())
        .handle(keys.message("slow", 1, first));
    assertEquals(20, beans.paid("user-7"));
  }
}
