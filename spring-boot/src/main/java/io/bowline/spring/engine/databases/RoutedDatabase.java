// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.databases;

import io.bowline.engine.LateStart;
import io.bowline.engine.ThrottledLog;
import io.bowline.engine.machine.Machine;
import io.bowline.engine.store.StoredNameCheck;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.sql.driver.DatabaseAddress;
import io.bowline.jdbc.engine.sql.driver.JdbcUrlRedactor;
import io.bowline.jdbc.engine.tables.MissingTableFinder;
import io.bowline.spring.engine.lifecycle.RequiredTablesCheck;
import io.bowline.spring.engine.transaction.BowlineTableCreator;
import io.bowline.spring.engine.transaction.connection.SpringTransactionConnections;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One of several databases: its outbox, and what the last check of it has found. Thread-safe. */
public final class RoutedDatabase {
  private static final Logger log = LoggerFactory.getLogger(RoutedDatabase.class);

  /** A healthy database is checked after 8 to 16 s, at random, so that checks need few threads. */
  private static final long MIN_CHECK_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(8);

  private static final String NOT_YET_CHECKED_MESSAGE = "it has not answered yet";

  /** How long health shows a postponed message, unless one is processed before that. */
  private static final long POSTPONEMENT_SHOWN_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final int MAX_COUNTED_MESSAGES = 10_000;

  private final String name;
  private final DataSource pool;
  private final BowlineTableCreator tables;
  private final Optional<DatabaseOutbox> outbox;
  private final Set<String> existingTables = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean checking = new AtomicBoolean();
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private volatile long nextCheckNanos = System.nanoTime();
  private volatile @Nullable Long startOfLastEndedCheckNanos;
  private volatile @Nullable DatabaseAddress address;
  private volatile @Nullable Long lastPostponementNanos;
  private volatile Optional<String> lastCheckFailure = Optional.of(NOT_YET_CHECKED_MESSAGE);
  private volatile Optional<String> missingTablesProblem = Optional.empty();

  RoutedDatabase(
      String name,
      DataSource pool,
      BowlineTableCreator tables,
      Optional<DatabaseOutbox.Factory> outboxes) {
    this.name = StoredNameCheck.requireValid("a database", name);
    this.pool = pool;
    this.tables = tables;
    this.outbox = outboxes.map(factory -> factory.create(name, pool, this::requireOutboxTables));
  }

  public String name() {
    return name;
  }

  public DataSource pool() {
    return pool;
  }

  /** The outbox in this database; empty if the service has none. */
  public Optional<DatabaseOutbox> outbox() {
    return outbox;
  }

  /** Why the last check of this database failed; empty if it can be used. */
  Optional<String> lastCheckFailure() {
    return lastCheckFailure;
  }

  /** Whether a check has begun at this time or later, and has ended. */
  boolean hasBeenCheckedSince(long nanos) {
    Long start = startOfLastEndedCheckNanos;
    return start != null && start - nanos >= 0;
  }

  /** Whether the last check has found this database at the given address. */
  boolean isAt(DatabaseAddress other) {
    return other.equals(address);
  }

  /** The reasons for which this database is DEGRADED, apart from those of its relay. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>();
    lastCheckFailure.or(() -> missingTablesProblem).ifPresent(problems::add);
    Long postponedNanos = lastPostponementNanos;
    if (postponedNanos != null && System.nanoTime() - postponedNanos < POSTPONEMENT_SHOWN_NANOS) {
      problems.add("its messages are postponed, and the log says why");
    }
    outbox.ifPresent(one -> problems.addAll(one.unservedTables().missingRelayWarnings()));
    return problems;
  }

  private void requireOutboxTables() {
    if (!existingTables.contains(RequiredTablesCheck.OUTBOX_TABLE)) {
      throw new LateStart.NotYet("it waits for database " + name + " and its tables");
    }
  }

  void recordPostponedMessage() {
    lastPostponementNanos = System.nanoTime();
    requestCheck();
  }

  void recordProcessedMessage() {
    lastPostponementNanos = null;
  }

  void requestCheck() {
    nextCheckNanos = System.nanoTime();
  }

  /**
   * Whether a check is due and none is running. The caller must then call {@link
   * #checkConnectionAndTables}.
   */
  boolean tryBeginCheck() {
    return System.nanoTime() - nextCheckNanos >= 0 && checking.compareAndSet(false, true);
  }

  /**
   * Connects to the database, and creates or checks its tables. It may wait as long as the pool
   * does.
   *
   * @param registerAddress throws if another database has the same address
   */
  void checkConnectionAndTables(
      Set<String> requiredTables, Consumer<DatabaseAddress> registerAddress) {
    nextCheckNanos =
        System.nanoTime()
            + Machine.REAL.random().nextLong(MIN_CHECK_PAUSE_NANOS, 2 * MIN_CHECK_PAUSE_NANOS);
    long startNanos = System.nanoTime();
    try {
      DatabaseAddress found = SpringTransactionConnections.identifyDatabase(pool);
      if (address == null) {
        tables.createIfConfigured(pool);
      }
      address = found;
      registerAddress.accept(found);
      recordMissingTables(requiredTables);
      if (lastCheckFailure.isPresent()) {
        log.info("Database {} answers: {}", name, found);
      }
      lastCheckFailure = Optional.empty();
      outbox.ifPresent(one -> one.unservedTables().checkAndLogMissingRelays());
    } catch (SQLException | RuntimeException thrown) {
      lastCheckFailure = Optional.of(withoutUrlSecrets(String.valueOf(thrown.getMessage())));
    } finally {
      startOfLastEndedCheckNanos = startNanos;
      checking.set(false);
    }
    lastCheckFailure.or(() -> missingTablesProblem).ifPresent(this::warnAndRequestRecheck);
  }

  /**
   * Removes the secrets of a JDBC URL from an error's text, since drivers and pools quote an
   * address that they reject.
   */
  private static String withoutUrlSecrets(String text) {
    int url = text.indexOf("jdbc:");
    return url < 0 ? text : text.substring(0, url) + JdbcUrlRedactor.redactUrl(text.substring(url));
  }

  private void recordMissingTables(Set<String> requiredTables) {
    List<String> unchecked =
        requiredTables.stream().filter(table -> !existingTables.contains(table)).toList();
    MissingTableFinder finder = new MissingTableFinder(pool);
    Map<String, String> missing = finder.findScriptsByMissingTable(unchecked);
    if (missing.isEmpty()) {
      finder.warnOfHiddenTables();
    }
    unchecked.stream().filter(table -> !missing.containsKey(table)).forEach(existingTables::add);
    missingTablesProblem =
        missing.isEmpty()
            ? Optional.empty()
            : Optional.of(
                RequiredTablesCheck.describeMissing(
                    missing, finder.describeWhereTableIs(missing.keySet().iterator().next())));
  }

  private void warnAndRequestRecheck(String problem) {
    requestCheck();
    throttledLog.warn("Database {} cannot be used, so its messages wait: {}", name, problem);
  }

  /** Warns if the outbox of this database, which is no longer served, still has messages. */
  void warnOfUnsentMessages() {
    if (outbox.isEmpty()) {
      return;
    }
    JdbcOutbox store = outbox.get().store();
    try {
      long waiting = store.pending(MAX_COUNTED_MESSAGES).rows();
      long scheduled = store.countScheduled(MAX_COUNTED_MESSAGES);
      if (waiting + scheduled > 0) {
        log.warn(
            "Database {} was removed with at least {} waiting and {} scheduled messages in outbox"
                + " {}. They are sent only while an instance lists it in BowlineDatabases",
            name,
            waiting,
            scheduled,
            store.name());
      }
    } catch (RuntimeException failure) {
      log.warn(
          "Database {} was removed, and outbox {} could not be checked for waiting and scheduled"
              + " messages. They are sent only while an instance lists it in BowlineDatabases: {}",
          name,
          store.name(),
          withoutUrlSecrets(String.valueOf(failure.getMessage())));
    }
  }

  @Override
  public String toString() {
    return "database " + name;
  }
}
