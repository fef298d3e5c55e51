// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.gap.GapStore;
import io.bowline.inbox.engine.InboxGapStore;
import io.bowline.inbox.engine.InboxLedger;
import io.bowline.jdbc.engine.gap.GapRows;
import io.bowline.jdbc.engine.inbox.InboxGroupKeys;
import io.bowline.jdbc.engine.inbox.InboxRows;
import io.bowline.jdbc.engine.inbox.WritableTablesCheck;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;

/** The gap store that a {@link JdbcInbox} brings. Thread-safe. */
final class JdbcInboxGapStore implements InboxGapStore {
  private static final WritableTablesCheck.Part PART =
      new WritableTablesCheck.Part(
          "its gap store",
          List.of(GapRows.LANES, GapRows.CHAINS),
          "gaps",
          HOW_TO_TURN_OFF,
          /* waitsWithInbox= */ false);

  private final JdbcGapStore store;
  private final JdbcTransactionRunner transactions;
  private final String group;
  private final InboxLedger ledger;
  private final WritableTablesCheck startCheck;

  JdbcInboxGapStore(DataSource database, String group, InboxLedger ledger) {
    this.ledger = ledger;
    this.store = JdbcGapStore.in(database);
    this.transactions = new JdbcTransactionRunner(database);
    this.startCheck = new WritableTablesCheck(database, group, PART);
    this.group = group;
  }

  @Override
  public GapStore store() {
    return store;
  }

  @Override
  public Optional<InboxLedger> ledger() {
    return Optional.of(ledger);
  }

  @Override
  public boolean isSameAs(GapStore other) {
    return other instanceof JdbcGapStore named && named.placements().equals(store.placements());
  }

  @Override
  public void checkAtStart() {
    startCheck.run();
  }

  @Override
  public boolean hasUnsavedMessages(GapStore.GroupLane lane) {
    return transactions.run(
        "Comparing the inbox with " + lane,
        transaction ->
            transaction.countWithLimit(
                    selectUnsavedRowsSql(transaction.dialect()),
                    InboxGroupKeys.unsaved(group),
                    GapRows.laneKey(lane),
                    MAX_SEARCHED_RECORDS,
                    RowKey.truncateName(lane.topic()),
                    1)
                > 0);
  }

  private static String selectUnsavedRowsSql(Dialect dialect) {
    String newestRows =
        "select topic from %s where group_key = ? and done_at >= (select coalesce(%s, 0) from %s where lane_key = ?) order by done_at desc"
            .formatted(
                dialect.withIndexHint(InboxRows.TABLE_NAME, "bowline_inbox_old"),
                dialect.toMillisSql("max(saved_at)"),
                GapRows.CHAINS.name());
    return "select topic from (" + dialect.withLimit(newestRows) + ") newest where topic = ?";
  }
}
