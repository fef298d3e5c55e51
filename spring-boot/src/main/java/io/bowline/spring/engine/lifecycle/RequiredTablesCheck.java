// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.engine.LateStart;
import io.bowline.engine.Threads;
import io.bowline.jdbc.engine.sql.driver.JdbcMiddlewareDetector;
import io.bowline.jdbc.engine.sql.schema.UnsafeDatabase;
import io.bowline.jdbc.engine.sql.vendor.UnsupportedDatabase;
import io.bowline.jdbc.engine.tables.MissingTableFinder;
import io.bowline.outbox.OutboxStore;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;

/**
 * Reports missing tables at the start, and keeps the relay and the listeners that need them from
 * starting. A migration may still run during the start, as in a runner, so the start fails only at
 * its end, and only without the outbox's table, for lack of which every append would fail. A
 * service that may wait for a later migration is not ready instead. If the database does not
 * answer, no table counts as missing. Thread-safe.
 */
public final class RequiredTablesCheck
    implements SmartInitializingSingleton,
        ApplicationListener<AvailabilityChangeEvent<ReadinessState>>,
        AutoCloseable {
  /**
   * This table stands for all tables of the outbox, since every script that creates it creates the
   * others too.
   */
  public static final String OUTBOX_TABLE = "bowline_outbox";

  /** A relay that keeps sent messages waits for these. The scripts create the last one last. */
  public static final List<String> RELAY_TABLES = List.of(OUTBOX_TABLE, "bowline_outbox_number");

  public static final String INBOX_TABLE = "bowline_inbox";

  /** The scripts create the last one after they have added the newest columns of the first. */
  public static final List<String> INBOX_TABLES =
      List.of(INBOX_TABLE, "bowline_inbox_group", "bowline_inbox_letter");

  public static final String GAP_TABLE = "bowline_gap_lane";

  private static final Logger log = LoggerFactory.getLogger(RequiredTablesCheck.class);

  /**
   * How long a check waits for the database: 5 s, or 60 s if a database middleware may connect
   * slowly, so that there is time to recognise and refuse it.
   */
  private static final Duration CHECK_TIMEOUT =
      Duration.ofSeconds(JdbcMiddlewareDetector.mayConnectSlowly() ? 60 : 5);

  private final MissingTableFinder tableLookup;
  private final ApplicationContext context;
  private final boolean mayStartWithoutOutbox;
  private final Set<String> requiredTables = new HashSet<>();

  private final Map<String, String> scriptsByMissingTable = new TreeMap<>();

  private boolean singletonsInstantiated;
  private boolean databaseDidNotAnswer;
  private boolean applicationStarted;
  private volatile boolean databaseUnsupported;
  private volatile boolean hasLookedForHiddenTables;
  private volatile String otherSchemasAdvice = "";

  /** Whether the application has asked to be ready, and is not for lack of tables. */
  private boolean refusingTraffic;

  private volatile @Nullable LateStart<AutoCloseable> backgroundChecks;

  /**
   * The tables of an application.
   *
   * @param mayStartWithoutOutbox whether it starts without the outbox's table
   */
  public RequiredTablesCheck(
      MissingTableFinder tableLookup, ApplicationContext context, boolean mayStartWithoutOutbox) {
    this.tableLookup = tableLookup;
    this.context = context;
    this.mayStartWithoutOutbox = mayStartWithoutOutbox;
  }

  /** Adds tables. They are checked once all beans exist, since one of those may create them. */
  public synchronized void add(List<String> tables) {
    List<String> fresh = tables.stream().filter(requiredTables::add).toList();
    if (singletonsInstantiated) {
      checkTables(fresh);
    }
  }

  /**
   * Adds a table that a consumer has missed at its start, which may be after the application's.
   *
   * @throws LateStart.NotYet if it is still missing
   */
  public synchronized void addAndThrowIfMissing(String table) {
    requiredTables.add(table);
    checkTables(List.of(table));
    if (applicationStarted && !refusingTraffic && lacksOneOf(List.of(table))) {
      publishReadiness(ReadinessState.REFUSING_TRAFFIC);
    }
    throwIfStillMissing(List.of(table));
  }

  @Override
  public synchronized void afterSingletonsInstantiated() {
    singletonsInstantiated = true;
    checkTables(List.copyOf(requiredTables));
  }

  private void checkTables(List<String> tables) {
    Map<String, String> found =
        tables.isEmpty() || databaseDidNotAnswer ? Map.of() : findMissingTables(tables);
    if (found == null) {
      databaseDidNotAnswer = true; // the start waits for the database only once
      return;
    }
    boolean first = scriptsByMissingTable.isEmpty();
    boolean furtherScript = !scriptsByMissingTable.values().containsAll(found.values());
    scriptsByMissingTable.putAll(found);
    if (furtherScript) {
      log.warn(
          "{}. What needs them waits until they exist, and appends fail", describeMissingTables());
    }
    if (first && furtherScript) {
      backgroundChecks = LateStart.of("wait for Bowline's tables", this::throwIfAnyStillMissing);
    }
  }

  /**
   * Returns null if the database does not answer, and throws if no store can work with that
   * database.
   */
  private @Nullable Map<String, String> findMissingTables(Collection<String> tables) {
    // On an unknown database, a service still works without its other stores, or with an outbox of
    // its own.
    boolean isEssential =
        tables.contains(INBOX_TABLE)
            || (tables.contains(OUTBOX_TABLE)
                && context.getBeanNamesForType(OutboxStore.class, true, false).length <= 1);
    return Threads.runCheckWithTimeout(
            "bowline-table-check",
            CHECK_TIMEOUT,
            () -> Optional.of(queryMissingTables(tables, isEssential)))
        .map(Supplier::get)
        .orElse(null);
  }

  private Supplier<Map<String, String>> queryMissingTables(
      Collection<String> tables, boolean isEssential) {
    try {
      Map<String, String> found = tableLookup.findScriptsByMissingTable(tables);
      if (!found.isEmpty()) {
        otherSchemasAdvice = tableLookup.describeWhereTableIs(found.keySet().iterator().next());
      }
      if (!hasLookedForHiddenTables) {
        hasLookedForHiddenTables = true;
        tableLookup.warnOfHiddenTables();
      }
      return () -> found;
    } catch (UnsafeDatabase | UnsupportedDatabase refused) {
      if (refused instanceof UnsupportedDatabase && !isEssential) {
        databaseUnsupported = true;
        throw refused;
      }
      return () -> {
        throw new IllegalStateException("Bowline cannot start. " + refused.getMessage(), refused);
      };
    }
  }

  /**
   * Looks for the outbox's table, without making the service need it.
   *
   * @throws IllegalStateException if the database does not answer, or no store can work with it
   */
  public boolean checkIfOutboxTableIsMissing() {
    Map<String, String> missing = findMissingTables(List.of(OUTBOX_TABLE));
    if (missing == null) {
      throw new IllegalStateException("The database did not say whether it has " + OUTBOX_TABLE);
    }
    return !missing.isEmpty();
  }

  /** Whether a check has found a database in which none of Bowline's stores can work. */
  public boolean isDatabaseUnsupported() {
    return databaseUnsupported;
  }

  private synchronized AutoCloseable throwIfAnyStillMissing() {
    throwIfStillMissing(List.copyOf(scriptsByMissingTable.keySet()));
    return () -> {};
  }

  /**
   * Checks again if one of these tables was missing.
   *
   * @throws LateStart.NotYet if it still is
   */
  public synchronized void throwIfStillMissing(List<String> tables) {
    if (lacksOneOf(tables) && !recheckAllExist() && lacksOneOf(tables)) {
      throw new LateStart.NotYet(describeMissingTables());
    }
  }

  private boolean lacksOneOf(List<String> tables) {
    return !Collections.disjoint(tables, scriptsByMissingTable.keySet());
  }

  /** Checks the missing tables again, and returns whether all exist now. */
  private boolean recheckAllExist() {
    Map<String, String> found = findMissingTables(List.copyOf(scriptsByMissingTable.keySet()));
    if (found != null) {
      scriptsByMissingTable.keySet().retainAll(found.keySet());
    }
    if (scriptsByMissingTable.isEmpty()) {
      log.info("Bowline's tables exist now");
      if (refusingTraffic) {
        refusingTraffic = false;
        publishReadiness(ReadinessState.ACCEPTING_TRAFFIC);
      }
    }
    return scriptsByMissingTable.isEmpty();
  }

  /**
   * Keeps the application from being ready while tables are missing. Boot publishes the first
   * readiness after all runners, and fails the start if this method throws.
   */
  @Override
  public synchronized void onApplicationEvent(AvailabilityChangeEvent<ReadinessState> event) {
    if (event.getState() != ReadinessState.ACCEPTING_TRAFFIC) {
      // The application may refuse traffic for a reason other than missing tables.
      refusingTraffic = equals(event.getSource());
      return;
    }
    boolean endsStart = !applicationStarted;
    applicationStarted = true;
    if (scriptsByMissingTable.isEmpty() || recheckAllExist()) {
      return;
    }
    if (endsStart && !mayStartWithoutOutbox && lacksOneOf(RELAY_TABLES)) {
      throw new IllegalStateException(
          describeMissingTables()
              + ". If a migration creates them later, set bowline.create-tables=never");
    }
    publishReadiness(ReadinessState.REFUSING_TRAFFIC);
  }

  private void publishReadiness(ReadinessState state) {
    AvailabilityChangeEvent.publish(context, this, state);
  }

  private String describeMissingTables() {
    return describeMissing(scriptsByMissingTable, otherSchemasAdvice);
  }

  /**
   * Says what to do about missing tables, which are given with the scripts that create them.
   *
   * @param otherSchemasAdvice from {@link MissingTableFinder#describeWhereTableIs}
   */
  public static String describeMissing(
      Map<String, String> scriptsByTable, String otherSchemasAdvice) {
    return ("The database lacks Bowline's tables, such as %s. %sRun %s from the jar"
            + " bowline-store-jdbc as a migration, or set bowline.create-tables=always. If they"
            + " exist, check the database and schema of the DataSource")
        .formatted(
            String.join(", ", scriptsByTable.keySet()),
            otherSchemasAdvice,
            String.join(" and ", new TreeSet<>(scriptsByTable.values())));
  }

  @Override
  public void close() {
    LateStart<AutoCloseable> running = backgroundChecks;
    if (running != null) {
      running.close();
    }
  }
}
