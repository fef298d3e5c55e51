// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.sql.dialect;

import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;

/**
 * A setting of a database or table under which stores cannot keep their promises.
 *
 * @param description names the setting, its consequence, and what to do
 * @param affectsTable by the name of a table
 */
public record UnsafeDatabaseSetting(
    String description, Severity severity, Predicate<String> affectsTable) {
  public enum Severity {
    /** The setting is so unsafe that a store refuses to use the database. */
    FATAL,
    /** A store works until something else happens, such as a crash. Health reports it. */
    RISK,
    /**
     * The setting only costs time, or does harm only if the whole machine crashes. It is logged.
     */
    WARNING,
    /** The setting prevents a check, or restricts unusual names. It is logged. */
    LIMIT
  }

  /**
   * The tables of stores that promise only a best effort, and need no transaction of several
   * statements.
   */
  private static final List<String> BEST_EFFORT_TABLES =
      List.of("bowline_dedupe", "bowline_attempt");

  /**
   * The tables that must lose no commit: their rows stand for messages that the broker has
   * acknowledged, or will never see.
   */
  public static final List<String> TABLES_NEEDING_DURABLE_COMMITS =
      List.of("bowline_inbox", "bowline_version", "bowline_outbox", "bowline_retry_message");

  /** A table that has no transactions, or does not survive a crash. */
  public static UnsafeDatabaseSetting ofUnsafeTable(String table, String text) {
    return new UnsafeDatabaseSetting(
        text, BEST_EFFORT_TABLES.contains(table) ? Severity.RISK : Severity.FATAL, table::equals);
  }

  public boolean isFatal() {
    return severity == Severity.FATAL;
  }

  public boolean affectsAny(Collection<String> tables) {
    return tables.stream().anyMatch(affectsTable);
  }
}
