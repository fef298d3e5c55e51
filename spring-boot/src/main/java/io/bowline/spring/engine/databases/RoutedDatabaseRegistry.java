// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.databases;

import io.bowline.engine.BoundedMap;
import io.bowline.engine.ParallelTasks;
import io.bowline.engine.Threads;
import io.bowline.engine.ThrottledLog;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.engine.sql.driver.DatabaseAddress;
import io.bowline.outbox.OutboxRelay;
import io.bowline.spring.engine.lifecycle.LifecyclePhases;
import io.bowline.spring.engine.lifecycle.ShutdownTimeBudget;
import io.bowline.spring.engine.transaction.BowlineTableCreator;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.context.SmartLifecycle;

/**
 * Follows the application's list of databases, has each one checked on a thread of its own, and
 * runs their relays. A connection is assigned to its database by its address, which is right
 * whatever does the routing, and also if the application's routing has changed during the
 * transaction. Thread-safe.
 */
public final class RoutedDatabaseRegistry
    implements InitializingBean, SmartLifecycle, AutoCloseable {
  /** The most databases of one instance. */
  public static final int MAX_DATABASES = 100;

  private static final Logger log = LoggerFactory.getLogger(RoutedDatabaseRegistry.class);
  private static final Duration LIST_REFRESH_INTERVAL = Duration.ofSeconds(1);

  /**
   * How long the start waits for the first checks, and a transaction for the check of a new
   * database.
   */
  private static final Duration MAX_WAIT_FOR_CHECKS = Duration.ofSeconds(5);

  private final Supplier<? extends Map<?, ? extends DataSource>> poolsByName;
  private final BowlineTableCreator tables;
  private final Optional<DatabaseOutbox.Factory> outboxFactory;
  private final ShutdownTimeBudget shutdown;
  private final Map<String, RoutedDatabase> byName = new ConcurrentSkipListMap<>();
  private final Map<DatabaseAddress, RoutedDatabase> byAddress = new ConcurrentHashMap<>();
  private final Set<String> requiredTables = ConcurrentHashMap.newKeySet();
  private final List<Consumer<RoutedDatabase>> removalListeners = new CopyOnWriteArrayList<>();
  private final ThrottledLog throttledLog = new ThrottledLog(log);
  private final ScheduledExecutorService timer =
      Threads.newTimer("bowline-databases", 1, MAX_WAIT_FOR_CHECKS);
  private final ExecutorService checkExecutor =
      Threads.newPool(
          "bowline-database-check", MAX_DATABASES, LIST_REFRESH_INTERVAL.multipliedBy(2));
  private final Map<DatabaseAddress, Long> checkRequestNanosByAddress =
      new BoundedMap<>(MAX_DATABASES);
  private final Set<String> namesInPreviousListing = new HashSet<>();
  private long listedAtNanos = System.nanoTime();
  private @Nullable IllegalStateException addressConflict;
  private volatile Optional<String> listingFailure = Optional.empty();
  private volatile boolean running;

  public RoutedDatabaseRegistry(
      Supplier<? extends Map<?, ? extends DataSource>> poolsByName,
      BowlineTableCreator tables,
      Optional<DatabaseOutbox.Factory> outboxFactory,
      ShutdownTimeBudget shutdown) {
    this.poolsByName = poolsByName;
    this.tables = tables;
    this.outboxFactory = outboxFactory;
    this.shutdown = shutdown;
  }

  /**
   * Reads the application's list of databases, and begins to check them. A wrong list fails the
   * start, while a database that does not answer only delays it briefly.
   */
  @Override
  public synchronized void afterPropertiesSet() {
    long start = System.nanoTime();
    syncWithListedDatabases(poolsByName.get(), true);
    startDueChecks();
    awaitChecks(() -> areAllCheckedSince(start));
    if (addressConflict != null) {
      throw addressConflict;
    }
    var _ = Threads.repeat(timer, LIST_REFRESH_INTERVAL, () -> refreshDatabases(true));
  }

  /** Has each database checked for these tables. */
  public void addRequiredTables(List<String> names) {
    if (requiredTables.addAll(names)) {
      all().forEach(RoutedDatabase::requestCheck);
    }
  }

  public List<RoutedDatabase> all() {
    return List.copyOf(byName.values());
  }

  Optional<RoutedDatabase> findByName(String name) {
    return Optional.ofNullable(byName.get(name));
  }

  /** Why the databases may differ from the application's list; empty if they do not. */
  public Optional<String> listingFailure() {
    return listingFailure;
  }

  /** Registers a listener for removed databases, and returns an action that unregisters it. */
  Runnable addRemovalListener(Consumer<RoutedDatabase> listener) {
    removalListeners.add(listener);
    return () -> removalListeners.remove(listener);
  }

  /**
   * Finds the database at an address. An unknown address may be that of a new database, or follow a
   * failover, so the caller then waits until the list was read and each database has answered.
   */
  Optional<RoutedDatabase> findOrAwaitByAddress(DatabaseAddress address) {
    if (!byAddress.containsKey(address)) {
      searchForAddress(address);
    }
    return Optional.ofNullable(byAddress.get(address));
  }

  /**
   * Finds the outbox of the database that a transaction is connected to.
   *
   * @throws IllegalStateException if that database is not served
   */
  public JdbcOutbox findOutbox(String name, Connection connection) throws SQLException {
    DatabaseAddress address = DatabaseAddress.of(connection);
    Optional<DatabaseOutbox> outbox = findOrAwaitByAddress(address).flatMap(RoutedDatabase::outbox);
    if (outbox.isEmpty()) {
      throw new IllegalStateException(
          "Nothing was written to outbox %s, since no relay serves the database of this transaction: %s. Select a database before the transaction begins, and list it in BowlineDatabases. If it is listed, its health says why it cannot be used"
              .formatted(name, address));
    }
    return outbox.get().store();
  }

  private synchronized void searchForAddress(DatabaseAddress address) {
    if (timer.isShutdown()) {
      return;
    }
    long now = System.nanoTime();
    long requested = requestChecksOncePerInterval(address, now);
    // The application's function must not run inside the caller's transaction.
    timer.execute(() -> refreshDatabases(false));
    awaitChecks(() ->
        byAddress.containsKey(address)
            || (listedAtNanos - now >= 0 && haveAllAnsweredSince(requested)));
  }

  /**
   * Has all databases checked for an unknown address, and returns the time of that request. Many
   * transactions at one address share a request, so that they put no load on the other databases.
   */
  private long requestChecksOncePerInterval(DatabaseAddress address, long nowNanos) {
    Long earlier = checkRequestNanosByAddress.get(address);
    if (earlier != null && nowNanos - earlier < LIST_REFRESH_INTERVAL.toNanos()) {
      return earlier;
    }
    checkRequestNanosByAddress.put(address, nowNanos);
    all().forEach(RoutedDatabase::requestCheck);
    return nowNanos;
  }

  private boolean areAllCheckedSince(long nanos) {
    return all().stream().allMatch(database -> database.hasBeenCheckedSince(nanos));
  }

  /** A failed check is no answer: that database may be at the address, and is checked again. */
  private boolean haveAllAnsweredSince(long nanos) {
    return areAllCheckedSince(nanos)
        && all().stream().allMatch(database -> database.lastCheckFailure().isEmpty());
  }

  private synchronized void awaitChecks(BooleanSupplier isDone) {
    long deadline = System.nanoTime() + MAX_WAIT_FOR_CHECKS.toNanos();
    try {
      while (!isDone.getAsBoolean() && deadline - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void refreshDatabases(boolean isPeriodic) {
    long start = System.nanoTime();
    try {
      syncWithListedDatabases(poolsByName.get(), isPeriodic);
      recordListing(start);
      listingFailure = Optional.empty();
    } catch (RuntimeException failure) {
      listingFailure = Optional.of("the list of BowlineDatabases cannot be followed: " + failure);
      throttledLog.warn(
          "The list of BowlineDatabases cannot be followed. The known databases are still served",
          failure);
    }
    startDueChecks();
  }

  private synchronized void recordListing(long startNanos) {
    listedAtNanos = startNanos;
    notifyAll();
  }

  private synchronized void syncWithListedDatabases(
      Map<?, ? extends DataSource> listed, boolean isPeriodic) {
    Map<String, DataSource> pools = new HashMap<>();
    listed.forEach((key, pool) -> pools.put(String.valueOf(key), pool));
    for (RoutedDatabase database : all()) {
      DataSource pool = pools.get(database.name());
      // Spring's routing data source empties its map for a moment when its targets change, so a
      // database is removed only if two periodic listings in a row lack it.
      if (pool == null
          ? isPeriodic && !namesInPreviousListing.contains(database.name())
          : !pool.equals(database.pool())) {
        removeDatabase(database, pool != null);
      }
    }
    if (isPeriodic) {
      namesInPreviousListing.clear();
    }
    namesInPreviousListing.addAll(pools.keySet());
    pools.keySet().removeAll(byName.keySet());
    RuntimeException refusal = null;
    for (Map.Entry<String, DataSource> added : pools.entrySet()) {
      try {
        addDatabase(added.getKey(), added.getValue());
      } catch (RuntimeException refused) {
        refusal = refused; // the other databases are added all the same
      }
    }
    if (refusal != null) {
      throw refusal;
    }
  }

  private void addDatabase(String name, DataSource pool) {
    if (byName.size() >= MAX_DATABASES) {
      throw new IllegalStateException(
          "Database %s is not served, since one instance serves at most %d. Divide the databases among several deployments"
              .formatted(name, MAX_DATABASES));
    }
    RoutedDatabase database = new RoutedDatabase(name, pool, tables, outboxFactory);
    if (running) {
      database.outbox().ifPresent(outbox -> outbox.relay().start());
    }
    byName.put(name, database);
  }

  private void removeDatabase(RoutedDatabase database, boolean hasNewPool) {
    log.info(
        "Database {} is no longer listed with its pool, so its relay and inboxes are closed",
        database.name());
    byName.remove(database.name());
    byAddress.values().removeIf(database::equals);
    removalListeners.forEach(listener -> listener.accept(database));
    Threads.runInBackground(
        "bowline-closing",
        () -> {
          closeRelay(database, OutboxRelay.CLOSED_WITHIN, OutboxRelay.CLOSED_WITHIN);
          if (!hasNewPool) {
            database.warnOfUnsentMessages();
          }
        });
  }

  private void startDueChecks() {
    all().stream()
        .filter(RoutedDatabase::tryBeginCheck)
        .forEach(database -> checkExecutor.execute(() -> checkDatabase(database)));
  }

  private void checkDatabase(RoutedDatabase database) {
    database.checkConnectionAndTables(
        requiredTables, address -> registerUniqueAddress(database, address));
    synchronized (this) {
      notifyAll();
    }
  }

  /**
   * Records a database's address, and throws if another database has the same one. A database keeps
   * its earlier addresses, since its pool may still have connections to them.
   */
  private synchronized void registerUniqueAddress(
      RoutedDatabase database, DatabaseAddress address) {
    RoutedDatabase other = byAddress.get(address);
    if (other != null && !other.equals(database) && other.isAt(address)) {
      addressConflict =
          new IllegalStateException(
              "The databases %s and %s have the same address. Name each database once, with BowlineDatabases.listedBy. If they are schemas, name each in its JDBC URL, or let them share one outbox. The address is %s"
                  .formatted(other.name(), database.name(), address));
      throw addressConflict;
    }
    if (byName.containsValue(database)) {
      byAddress.put(address, database);
      notifyAll();
    }
  }

  @Override
  public synchronized void start() {
    running = true;
    all().forEach(database -> database.outbox().ifPresent(outbox -> outbox.relay().start()));
  }

  @Override
  public void stop() {
    synchronized (this) {
      running = false;
    }
    shutdown.closeRelays(
        "relays",
        (timeout, limit) ->
            ParallelTasks.closeConcurrently(
                all(), database -> closeRelay(database, timeout, limit)));
  }

  private static void closeRelay(RoutedDatabase database, Duration timeout, Duration limit) {
    database.outbox().ifPresent(outbox -> outbox.relay().closeWithin(timeout, limit));
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  @Override
  public int getPhase() {
    return LifecyclePhases.RELAYS;
  }

  /**
   * Stops refreshing the list of databases. The threads that check the databases end by themselves
   * once they are idle.
   */
  @Override
  public synchronized void close() {
    timer.shutdown();
  }
}
