// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.engine.tables;

import io.bowline.engine.BoundedMap;
import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import io.bowline.jdbc.engine.outbox.OutboxLeaseRows;
import io.bowline.jdbc.engine.outbox.OutboxRows;
import io.bowline.jdbc.engine.sql.driver.DatabaseAddress;
import io.bowline.jdbc.engine.sql.driver.JdbcMiddlewareDetector;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.jdbc.engine.sql.vendor.SqlFailureClassifier;
import io.bowline.jdbc.engine.tables.OutboxTableLocator.TableLocation;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the tables that an outbox has appended to, and that no relay serves. The application's
 * routing can send an append to a table that no other connection reaches, so the first append to a
 * table looks for its relays, and later ones repeat that at intervals. The outbox's default table,
 * which its data source reaches without routing, is checked in the background instead. Thread-safe.
 */
public final class UnservedTables {
  private static final Logger log = LoggerFactory.getLogger(UnservedTables.class);

  private static final String COUNT_LIVE_RELAYS_SQL_PREFIX =
      "select count(*) from bowline_outbox_relay where outbox = ? and alive_until > ";

  /**
   * How long the result of checking an outbox table for relays is reused, and how long messages in
   * the default table may wait without a relay before that is reported.
   */
  private static final Duration RECHECK_AFTER = Duration.ofSeconds(30);

  private static final Duration DEFAULT_DATABASE_TIMEOUT = Duration.ofSeconds(2);

  private static final int MAX_TRACKED_TABLES = 10_000;
  private static final int MAX_REPORTED_TABLES = 10;

  private final String outboxName;
  private final JdbcTransactionRunner transactions;
  private final OutboxTableLocator locator = new OutboxTableLocator();
  private final ThrottledLog throttledLog = new ThrottledLog(log);

  /**
   * The result of the last check for relays, for each outbox table that routing has led an append
   * to. Guarded by its own monitor.
   */
  private final Map<TableLocation, RelayCheckResult> relayStatusByTable =
      new BoundedMap<>(MAX_TRACKED_TABLES);

  /** A pool of HikariCP has one address. */
  private final boolean mayRoute;

  private final Set<String> acceptedUrls = ConcurrentHashMap.newKeySet();

  private volatile @Nullable String urlWithoutRouting;
  private volatile @Nullable TableLocation tableWithoutRouting;
  private volatile boolean checkIsDue;
  private volatile List<String> missingRelayWarnings = List.of();

  private enum RelayPresence {
    RUNNING,
    NONE,
    UNKNOWN
  }

  private record RelayCheckResult(
      DatabaseAddress address, RelayPresence relayStatus, long checkedAtNanos) {}

  public UnservedTables(String outboxName, JdbcTransactionRunner transactions) {
    this.outboxName = outboxName;
    this.transactions = transactions;
    this.mayRoute = !JdbcMiddlewareDetector.isOfHikari(transactions.dataSource());
  }

  /**
   * Refuses a write to another database than that of the outbox's own connections, if no relay has
   * ever run there. Asks each database until it has accepted it once.
   */
  public void requireDatabaseWithRelay(Transaction transaction) throws SQLException {
    if (!mayRoute) {
      return;
    }
    DatabaseAddress address = transaction.databaseAddress();
    if (acceptedUrls.contains(address.url())) {
      return;
    }
    String own = findUrlWithoutRouting();
    if (address.url().equals(own)
        || checkForRunningRelays(transaction, address).relayStatus != RelayPresence.NONE
        || new OutboxLeaseRows(transaction, outboxName).hasLanes()) {
      acceptedUrls.add(address.url());
    } else if (own != null) {
      throw new IllegalStateException(
          "Nothing was written to outbox %s, since the transaction was routed to %s, where no relay has ever run. Name each database in a bean of type BowlineDatabases"
              .formatted(outboxName, address));
    }
  }

  /** Routing follows the thread, so another one asks. Returns null until it has the answer. */
  private @Nullable String findUrlWithoutRouting() {
    if (urlWithoutRouting == null) {
      var _ =
          Threads.runCheckWithTimeout(
              "bowline-database-check",
              DEFAULT_DATABASE_TIMEOUT,
              () -> {
                try (Connection connection = transactions.dataSource().getConnection()) {
                  urlWithoutRouting = DatabaseAddress.of(connection).url();
                  return Optional.empty();
                }
              });
    }
    return urlWithoutRouting;
  }

  /** Runs statements that write messages, and records the table that they have written to. */
  public <T> T writeAndTrackTargetTable(
      Transaction transaction, JdbcTransactionRunner.TransactionWork<T> write) throws SQLException {
    Supplier<TableLocation> located = locator.locateWithNextStatement(transaction);
    T result = write.runIn(transaction);
    TableLocation table = located.get();
    if (!table.equals(tableWithoutRouting) && !wasRecentlyCheckedForRelays(table)) {
      RelayCheckResult finding = checkForRunningRelays(transaction, table.address());
      synchronized (relayStatusByTable) {
        relayStatusByTable.put(table, finding);
      }
    }
    checkIsDue = true;
    return result;
  }

  private boolean wasRecentlyCheckedForRelays(TableLocation table) {
    synchronized (relayStatusByTable) {
      RelayCheckResult last = relayStatusByTable.get(table);
      return last != null && System.nanoTime() - last.checkedAtNanos < RECHECK_AFTER.toNanos();
    }
  }

  private RelayCheckResult checkForRunningRelays(Transaction transaction, DatabaseAddress ofDriver)
      throws SQLException {
    DatabaseAddress address = ofDriver;
    boolean isPostgresql = transaction.dialect().equals(Dialects.POSTGRESQL);
    if (isPostgresql) {
      String schema =
          transaction
              .queryFirst("select current_schema()", row -> String.valueOf(row.getString(1)))
              .orElseThrow();
      address = new DatabaseAddress(address.url(), schema);
    }
    // At SERIALIZABLE, MySQL would lock the rows of the relays, which then could not renew leases.
    boolean mayRead =
        (isPostgresql || !transaction.isSerializable())
            && transaction
                .queryFirst(
                    transaction.dialect().tableIsReadableQuery(),
                    row -> row.getBoolean(1),
                    "bowline_outbox_relay")
                .orElseThrow();
    return new RelayCheckResult(
        address, mayRead ? queryRelays(transaction) : RelayPresence.UNKNOWN, System.nanoTime());
  }

  private RelayPresence queryRelays(Transaction transaction) throws SQLException {
    try {
      return transaction.queryLong(
                  COUNT_LIVE_RELAYS_SQL_PREFIX + transaction.dialect().nowMillisSql(), outboxName)
              > 0
          ? RelayPresence.RUNNING
          : RelayPresence.NONE;
    } catch (SQLException failure) {
      if (transaction.dialect().transactionControl().failureEndsTransaction()
          || !SqlFailureClassifier.isAccessDenied(failure)) {
        throw failure;
      }
      return RelayPresence.UNKNOWN;
    }
  }

  /**
   * Updates the {@link #missingRelayWarnings}, and logs them once a minute. It must be called about
   * every 10 s, by a thread without routing. It uses the database only if there were appends.
   */
  public void checkAndLogMissingRelays() {
    if (checkIsDue) {
      checkIsDue = false;
      List<String> found = new ArrayList<>();
      try {
        transactions
            .run("Finding the relays of outbox " + outboxName, this::checkDefaultTable)
            .map(this::describeMissingRelay)
            .ifPresent(found::add);
      } catch (RuntimeException failure) { // as from a routing data source without a default
        checkIsDue = true;
        log.debug("The default table of outbox {} cannot be checked", outboxName, failure);
      }
      synchronized (relayStatusByTable) {
        relayStatusByTable.remove(tableWithoutRouting);
        relayStatusByTable.values().stream()
            .filter(one -> one.relayStatus != RelayPresence.RUNNING)
            .limit(MAX_REPORTED_TABLES)
            .map(this::describeProblem)
            .forEach(found::add);
      }
      missingRelayWarnings = List.copyOf(found);
    }
    missingRelayWarnings.stream()
        .filter(throttledLog::allows)
        .forEach(problem -> log.warn("{}" + ThrottledLog.NOTICE, problem));
  }

  private Optional<RelayCheckResult> checkDefaultTable(Transaction transaction)
      throws SQLException {
    Supplier<TableLocation> located = locator.locateWithNextStatement(transaction);
    boolean isEmpty = new OutboxRows(transaction, outboxName).countUpTo(1) == 0;
    tableWithoutRouting = located.get();
    locator.detectSeveralOutboxTables(transaction);
    RelayCheckResult finding =
        isEmpty ? null : checkForRunningRelays(transaction, located.get().address());
    if (finding == null || finding.relayStatus != RelayPresence.NONE) {
      return Optional.empty();
    }
    checkIsDue = true;
    Duration waited = new OutboxRows(transaction, outboxName).countPending(1).oldest();
    return waited.compareTo(RECHECK_AFTER) < 0 ? Optional.empty() : Optional.of(finding);
  }

  private String describeMissingRelay(RelayCheckResult ofDefaultTable) {
    return "Messages of outbox %s wait in %s, where no relay is running. Check that an instance has its relay turned on, and whether that relay's health says why it waits"
        .formatted(outboxName, ofDefaultTable.address);
  }

  private String describeProblem(RelayCheckResult finding) {
    String appended =
        "Messages of outbox %s were appended in %s".formatted(outboxName, finding.address);
    return finding.relayStatus == RelayPresence.NONE
        ? appended
            + ", where no relay was running, so they are not sent. Run a relay there: name each"
            + " database in a bean of type BowlineDatabases, or let all schemas share one outbox"
        : appended
            + ", and it is unknown whether a relay runs there. Let the account read the table"
            + " bowline_outbox_relay, on MySQL below SERIALIZABLE, or name each database in a bean"
            + " of type BowlineDatabases";
  }

  /**
   * A warning for each outbox table in which messages may wait without a relay. Does not query the
   * database.
   */
  public List<String> missingRelayWarnings() {
    return missingRelayWarnings;
  }
}
