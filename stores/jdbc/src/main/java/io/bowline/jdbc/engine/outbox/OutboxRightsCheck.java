// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.outbox;

import static java.util.stream.Collectors.joining;

import io.bowline.engine.Threads;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.sequence.KeySequenceRows;
import io.bowline.jdbc.engine.sql.dialect.Dialect;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.schema.SchemaScript;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * Checks the tables and rights that an outbox needs for its counters and kept messages. A check
 * that has passed is not repeated. Thread-safe.
 */
public final class OutboxRightsCheck {
  /** How long a relay's start waits for the check: 5 s. */
  private static final Duration START_CHECK_TIMEOUT = Duration.ofSeconds(5);

  private static final String ORDER_OFF =
      "To do without the order of keys, call withoutKeyOrder(), or set"
          + " bowline.outbox.key-sequences.enabled=false";
  private static final String KEEPING_OFF =
      "To keep no sent messages, call keepSent(Duration.ZERO), or set bowline.outbox.keep-sent=0";

  private final JdbcTransactionRunner transactions;
  private final String outboxName;
  private final List<RequiredTable> relayTables = new ArrayList<>();
  private volatile boolean mayRelay;
  private volatile boolean mayCount;

  public OutboxRightsCheck(DataSource database, String outboxName, OutboxSettings settings) {
    this.transactions = new JdbcTransactionRunner(database);
    this.outboxName = outboxName;
    if (settings.hasOrderCounters()) {
      relayTables.add(KeySequenceRows.TABLE);
    }
    if (settings.sentRetention() != null) {
      relayTables.addAll(List.of(OutboxTables.SENT_MESSAGES, OutboxTables.SENT_LANE_NUMBERS));
    }
  }

  /**
   * Fails for a missing table or right. If the database does not answer, or has no outbox yet, the
   * relay starts, and {@link #requireRelayRights} keeps it from sending.
   */
  public void checkAtRelayStart() {
    Optional<UnreadableTable> refusal =
        Threads.runCheckWithTimeout(
            "bowline-database-check",
            START_CHECK_TIMEOUT,
            () -> findRefusal().filter(found -> !found.isMissing() || hasOutboxTable()));
    if (refusal.isPresent()) {
      throw refusal.get();
    }
  }

  private boolean hasOutboxTable() {
    return transactions.run(
        "Looking for outbox " + outboxName, OutboxTables.PENDING_MESSAGES::isReadable);
  }

  /** Fails for a missing table or right, or if the database fails. */
  public void requireRelayRights() {
    Optional<UnreadableTable> refusal = findRefusal();
    if (refusal.isPresent()) {
      throw refusal.get();
    }
  }

  private Optional<UnreadableTable> findRefusal() {
    for (RequiredTable table : mayRelay ? List.<RequiredTable>of() : relayTables) {
      try {
        transactions.run(
            "Checking table " + table.name(), t -> table.tryWriting(t) + table.tryDeleting(t));
      } catch (JdbcStoreException failure) {
        SQLException cause = SqlFailureClassifier.findSqlException(failure).orElse(null);
        JdbcTransactionRunner.DatabaseInfo database = transactions.cachedDatabaseInfo();
        if (cause == null || database == null || !isRefusal(cause, database.dialect())) {
          throw failure;
        }
        return Optional.of(
            refusal(
                "The relay of outbox %s at %s".formatted(outboxName, database.redactedAddress()),
                table,
                database.dialect(),
                relayTables.stream().map(RequiredTable::grantOfAllRights).collect(joining(" ")),
                cause));
      }
    }
    mayRelay = true;
    return Optional.empty();
  }

  /** Fails if the account of this transaction may not lock counters. Changes nothing. */
  public void requireCounterRights(Transaction transaction) throws SQLException {
    if (mayCount) {
      return;
    }
    try {
      KeySequenceRows.TABLE.tryWriting(transaction);
    } catch (SQLException failure) {
      if (!isRefusal(failure, transaction.dialect())) {
        throw failure;
      }
      throw refusal(
          "An append to outbox " + outboxName,
          KeySequenceRows.TABLE,
          transaction.dialect(),
          "grant select, insert, update on %s to ACCOUNT;".formatted(KeySequenceRows.TABLE.name()),
          failure);
    }
    mayCount = true;
  }

  /** A server that can only read, such as a replica, is an outage. */
  private static boolean isRefusal(SQLException failure, Dialect dialect) {
    return (SqlFailureClassifier.isMissingTable(failure)
            || SqlFailureClassifier.isAccessDenied(failure))
        && !dialect.errors().isUnableToWrite(failure);
  }

  private static UnreadableTable refusal(
      String subject, RequiredTable table, Dialect dialect, String grants, SQLException cause) {
    String advice =
        "run %s from the jar bowline-store-jdbc, and give the service's account these rights: %s"
            .formatted(SchemaScript.resourceName("outbox", dialect), grants);
    return new UnreadableTable(
        "%s cannot use table %s (%s). First %s %s"
            .formatted(
                subject,
                table.name(),
                Objects.toString(cause.getMessage()),
                advice,
                table.equals(KeySequenceRows.TABLE) ? ORDER_OFF : KEEPING_OFF),
        table.name(),
        advice,
        SqlFailureClassifier.isMissingTable(cause),
        cause);
  }
}
