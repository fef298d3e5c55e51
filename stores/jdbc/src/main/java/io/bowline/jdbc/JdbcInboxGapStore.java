// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import io.bowline.engine.StartAnswers;
import io.bowline.engine.Threads;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.gap.GapStore;
import io.bowline.inbox.engine.InboxGapStore;
import io.bowline.inbox.engine.InboxLedger;
import io.bowline.jdbc.engine.inbox.InboxGroupKeys;
import io.bowline.jdbc.engine.inbox.InboxRows;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.schema.SchemaScript;
import io.bowline.jdbc.engine.sql.statement.RowKey;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;

/** The gap store that a {@link JdbcInbox} brings. Thread-safe. */
final class JdbcInboxGapStore implements InboxGapStore {
  /** How long a consumer's start waits for the check of the tables: 5 s. */
  private static final Duration START_CHECK_TIMEOUT = Duration.ofSeconds(5);

  private final JdbcGapStore store;
  private final JdbcTransactionRunner transactions;
  private final DataSource database;
  private final String group;
  private final InboxLedger ledger;
  private final StartAnswers startAnswers = StartAnswers.current();

  /** A database that has passed the check during this start. */
  private record Checked(DataSource database) {}

  JdbcInboxGapStore(DataSource database, String group, InboxLedger ledger) {
    this.ledger = ledger;
    this.store = JdbcGapStore.in(database);
    this.transactions = new JdbcTransactionRunner(database);
    this.database = database;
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
    if (startAnswers.find(new Checked(database), Boolean.class).isEmpty()) {
      Optional<UnreadableTable> refusal =
          Threads.runCheckWithTimeout(
              "bowline-database-check", START_CHECK_TIMEOUT, this::findRefusal);
      if (refusal.isPresent()) {
        throw refusal.get();
      }
      startAnswers.keep(new Checked(database), true);
    }
  }

  private Optional<UnreadableTable> findRefusal() {
    for (RequiredTable table : List.of(JdbcGapStore.LANES, JdbcGapStore.CHAINS)) {
      try {
        transactions.run(
            "Checking table " + table.name(), t -> table.tryWriting(t) + table.tryDeleting(t));
      } catch (JdbcStoreException failure) {
        return SqlFailureClassifier.findSqlException(failure)
            .filter(
                cause ->
                    SqlFailureClassifier.isMissingTable(cause)
                        || SqlFailureClassifier.isAccessDenied(cause))
            .flatMap(cause -> toRefusal(table, cause));
      }
    }
    return Optional.empty();
  }

  private Optional<UnreadableTable> toRefusal(RequiredTable table, SQLException cause) {
    JdbcTransactionRunner.DatabaseInfo known =
        Objects.requireNonNull(transactions.cachedDatabaseInfo());
    if (known.dialect().errors().isUnableToWrite(cause)) {
      return Optional.empty(); // an outage, as on a replica
    }
    String advice =
        "run %s from the jar bowline-store-jdbc, and give the service's account these rights: %s %s"
            .formatted(
                SchemaScript.resourceName("gaps", known.dialect()),
                JdbcGapStore.LANES.grantOfAllRights(),
                JdbcGapStore.CHAINS.grantOfAllRights());
    return Optional.of(
        new UnreadableTable(
            "The inbox of group %s is not started: its gap store cannot use table %s at %s (%s). First %s %s"
                .formatted(
                    group,
                    table.name(),
                    known.redactedAddress(),
                    cause.getMessage(),
                    advice,
                    HOW_TO_TURN_OFF),
            table.name(),
            advice,
            SqlFailureClassifier.isMissingTable(cause),
            cause));
  }

  @Override
  public boolean hasUnsavedMessages(GapStore.GroupLane lane) {
    return transactions.run(
        "Comparing the inbox with " + lane,
        transaction ->
            transaction.countWithLimit(
                    selectUnsavedRowsSql(transaction.dialect()),
                    InboxGroupKeys.unsaved(group),
                    JdbcGapStore.laneKey(lane),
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
                JdbcGapStore.CHAINS.name());
    return "select topic from (" + dialect.withLimit(newestRows) + ") newest where topic = ?";
  }
}
