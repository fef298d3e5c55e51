// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.engine.StartAnswers;
import io.bowline.engine.Threads;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.schema.RequiredTable;
import io.bowline.jdbc.engine.sql.schema.SchemaScript;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import javax.sql.DataSource;

/** Checks at a consumer's start that a part of its inbox can write its tables. Thread-safe. */
public final class WritableTablesCheck {
  /** How long a consumer's start waits for the check of the tables: 5 s. */
  private static final Duration START_CHECK_TIMEOUT = Duration.ofSeconds(5);

  private final JdbcTransactionRunner transactions;
  private final DataSource database;
  private final String group;
  private final Part part;
  private final StartAnswers startAnswers = StartAnswers.current();

  /**
   * A part of an inbox.
   *
   * @param name such as "its gap store"
   * @param script the feature whose script creates the tables
   * @param alternative ends a refusal; may be empty
   * @param waitsWithInbox whether the start goes on if the inbox's own table is missing too, as
   *     before the first migration
   */
  public record Part(
      String name,
      List<RequiredTable> tables,
      String script,
      String alternative,
      boolean waitsWithInbox) {}

  /** A database that has passed the check during this start. */
  private record Checked(DataSource database, Part part) {}

  public WritableTablesCheck(DataSource database, String group, Part part) {
    this.transactions = new JdbcTransactionRunner(database);
    this.database = database;
    this.group = group;
    this.part = part;
  }

  /**
   * Waits briefly for an answer.
   *
   * @throws UnreadableTable if a table or a right is missing; not if the database does not answer
   */
  public void run() {
    if (startAnswers.find(new Checked(database, part), Boolean.class).isEmpty()) {
      Optional<UnreadableTable> refusal =
          Threads.runCheckWithTimeout(
              "bowline-database-check", START_CHECK_TIMEOUT, this::findRefusal);
      if (refusal.isPresent()) {
        throw refusal.get();
      }
      startAnswers.keep(new Checked(database, part), true);
    }
  }

  private Optional<UnreadableTable> findRefusal() {
    for (RequiredTable table : part.tables) {
      try {
        transactions.run(
            "Checking table " + table.name(), t -> table.tryWriting(t) + table.tryDeleting(t));
      } catch (JdbcStoreException failure) {
        return SqlFailureClassifier.findSqlException(failure)
            .filter(cause ->
                SqlFailureClassifier.isMissingTable(cause)
                    || SqlFailureClassifier.isAccessDenied(cause))
            .filter(_ ->
                !part.waitsWithInbox
                    || transactions.run("Looking for the inbox", InboxRows.TABLE::isReadable))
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
        "run %s from the jar bowline-store-jdbc, and give the service's account these rights: %s"
            .formatted(
                SchemaScript.resourceName(part.script, known.dialect()),
                part.tables.stream()
                    .map(RequiredTable::grantOfAllRights)
                    .collect(Collectors.joining(" ")));
    return Optional.of(
        new UnreadableTable(
            "The inbox of group %s is not started: %s cannot use table %s at %s (%s). First %s %s"
                .formatted(
                    group,
                    part.name,
                    table.name(),
                    known.redactedAddress(),
                    cause.getMessage(),
                    advice,
                    part.alternative)
                .strip(),
            table.name(),
            advice,
            SqlFailureClassifier.isMissingTable(cause),
            cause));
  }
}
