// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.inbox;

import io.bowline.engine.Threads;
import io.bowline.engine.store.UnreadableTable;
import io.bowline.jdbc.JakartaTransactions;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.sql.schema.UnsafeDatabase;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.jdbc.engine.sql.vendor.UnsupportedDatabase;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Checks at a consumer's start that the database of its inbox is set up safely. Thread-safe. */
final class InboxStartCheck {
  /** How long a consumer's start waits for the check of the database: 5 s. */
  private static final Duration START_CHECK_TIMEOUT = Duration.ofSeconds(5);

  /** A table that lacks a column belongs to an earlier version, so waiting for it is in vain. */
  private static final List<String> MISSING_COLUMN_SQL_STATES = Arrays.asList("42703", "42S22");

  private final InboxContext inbox;
  private final @Nullable ManagedTransactions manager;

  InboxStartCheck(InboxContext inbox, @Nullable ManagedTransactions manager) {
    this.inbox = inbox;
    this.manager = manager;
  }

  /**
   * Checks that the database is set up safely. If it does not answer in time, the first message's
   * transaction repeats the check.
   */
  void run() {
    if (inbox.transactions().cachedDatabaseInfo() != null
        && !(manager instanceof JakartaTransactions)) {
      return;
    }
    RuntimeException unsafe =
        Threads.runCheckWithTimeout(
                "bowline-database-check", START_CHECK_TIMEOUT, this::findUnsafeSetup)
            .orElse(null);
    if (unsafe != null) {
      throw new IllegalStateException(
          inbox.descriptionInErrors() + " is not started. " + unsafe.getMessage(), unsafe);
    }
  }

  private Optional<RuntimeException> findUnsafeSetup() throws Exception {
    try {
      inbox.probeDatabase();
      if (manager instanceof JakartaTransactions) {
        // An empty transaction refuses a pool that is not enlisted.
        manager.run(inbox.timeouts().networkTimeout(), _ -> {});
      }
      return Optional.empty();
    } catch (UnsafeDatabase | UnsupportedDatabase unsafe) {
      return Optional.of(unsafe);
    } catch (UnreadableTable unreadable) {
      return SqlFailureClassifier.findSqlException(unreadable)
          .filter(cause -> MISSING_COLUMN_SQL_STATES.contains(cause.getSQLState()))
          .map(_ -> unreadable);
    }
  }
}
