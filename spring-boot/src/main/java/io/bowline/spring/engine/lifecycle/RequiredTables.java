// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.lifecycle;

import io.bowline.engine.LateStart;
import io.bowline.engine.Threads;
import io.bowline.jdbc.engine.sql.Middleware;
import io.bowline.jdbc.engine.sql.UnsafeDatabase;
import io.bowline.jdbc.engine.tables.MissingTables;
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
 * Names missing tables at the start, and holds the parts that need them. A migration may still run
 * during the start, as in a runner, so the start fails only at its end, and only without the
 * outbox's table, for lack of which every append would fail. A service that may wait for a later
 * migration is not ready instead. If the database does not answer, no table counts as missing.
 * Thread-safe.
 */
public final class RequiredTables
    implements SmartInitializingSingleton,
        ApplicationListener<AvailabilityChangeEvent<ReadinessState>>,
        AutoCloseable {
  /**
   * This table stands for all tables of the outbox, since every script that creates it creates the
   * others too.
   */
  public static final String OUTBOX = "bowline_outbox";

  private static final Logger log = LoggerFactory.getLogger(RequiredTables.class);

  /** How long a check waits for the database: 5 s, or enough to refuse a slow middleware. */
  private static final Duration CHECKED_WITHIN =
      Duration.ofSeconds(Middleware.mayConnectSlowly() ? 60 : 5);

  private final MissingTables database;
  private final ApplicationContext context;
  private final boolean mayWait;
  private final Set<String> required = new HashSet<>();

  private final Map<String, String> missing = new TreeMap<>();

  private boolean initialized;
  private boolean unanswered;
  private boolean started;

  /** Whether the application has asked to be ready, and is not for lack of tables. */
  private boolean refusing;

  private volatile @Nullable LateStart<AutoCloseable> checks;

  /**
   * The tables of an application.
   *
   * @param mayWait whether it starts without the outbox's table
   */
  public RequiredTables(MissingTables database, ApplicationContext context, boolean mayWait) {
    this.database = database;
    this.context = context;
    this.mayWait = mayWait;
  }

  /** Adds tables. They are checked once all beans exist, since one of those may create them. */
  public synchronized void add(List<String> tables) {
    List<String> fresh = tables.stream().filter(required::add).toList();
    if (initialized) {
      check(fresh);
    }
  }

  @Override
  public synchronized void afterSingletonsInstantiated() {
    initialized = true;
    check(List.copyOf(required));
  }

  private void check(List<String> tables) {
    Map<String, String> found = tables.isEmpty() || unanswered ? Map.of() : find(tables);
    if (found == null) {
      unanswered = true; // the start waits for the database only once
      return;
    }
    boolean first = missing.isEmpty();
    boolean furtherScript = !missing.values().containsAll(found.values());
    missing.putAll(found);
    if (furtherScript) {
      log.warn("{}. What needs them waits until they exist, and appends fail", explanation());
    }
    if (first && furtherScript) {
      checks = LateStart.of("wait for Bowline's tables", this::requireAll);
    }
  }

  /**
   * Returns null if the database does not answer, and throws if no store can work with that
   * database.
   */
  private @Nullable Map<String, String> find(Collection<String> tables) {
    return Threads.checkWithin(
            "bowline-table-check", CHECKED_WITHIN, () -> Optional.of(askDatabase(tables)))
        .map(Supplier::get)
        .orElse(null);
  }

  private Supplier<Map<String, String>> askDatabase(Collection<String> tables) {
    try {
      Map<String, String> found = database.among(tables);
      return () -> found;
    } catch (UnsafeDatabase refused) {
      return () -> {
        throw new IllegalStateException("Bowline cannot start. " + refused.getMessage(), refused);
      };
    }
  }

  private synchronized AutoCloseable requireAll() {
    holdWhileMissing(List.copyOf(missing.keySet()));
    return () -> {};
  }

  /**
   * Checks again if one of these tables was missing.
   *
   * @throws LateStart.NotYet if it still is
   */
  public synchronized void holdWhileMissing(List<String> tables) {
    if (lacksOneOf(tables) && !checkAgain() && lacksOneOf(tables)) {
      throw new LateStart.NotYet(explanation());
    }
  }

  private boolean lacksOneOf(List<String> tables) {
    return !Collections.disjoint(tables, missing.keySet());
  }

  /** Checks the missing tables again, and returns whether all exist now. */
  private boolean checkAgain() {
    Map<String, String> found = find(List.copyOf(missing.keySet()));
    if (found != null) {
      missing.keySet().retainAll(found.keySet());
    }
    if (missing.isEmpty()) {
      log.info("Bowline's tables exist now");
      if (refusing) {
        refusing = false;
        publish(ReadinessState.ACCEPTING_TRAFFIC);
      }
    }
    return missing.isEmpty();
  }

  /** Boot publishes the first readiness after all runners, and fails the start if this throws. */
  @Override
  public synchronized void onApplicationEvent(AvailabilityChangeEvent<ReadinessState> event) {
    if (event.getState() != ReadinessState.ACCEPTING_TRAFFIC) {
      // The application may refuse for its own reason.
      refusing = equals(event.getSource());
      return;
    }
    boolean endsStart = !started;
    started = true;
    if (missing.isEmpty() || checkAgain()) {
      return;
    }
    if (endsStart && !mayWait && missing.containsKey(OUTBOX)) {
      throw new IllegalStateException(
          explanation() + ". If a migration creates them later, set bowline.create-tables=never");
    }
    publish(ReadinessState.REFUSING_TRAFFIC);
  }

  private void publish(ReadinessState state) {
    AvailabilityChangeEvent.publish(context, this, state);
  }

  private String explanation() {
    return describeMissing(missing);
  }

  /** Says what to do about missing tables, which are given with the scripts that create them. */
  public static String describeMissing(Map<String, String> missing) {
    return ("The database lacks Bowline's tables, such as %s. Run %s from the jar"
            + " bowline-store-jdbc as a migration, or set bowline.create-tables=always. If they"
            + " exist, check the database and schema of the DataSource")
        .formatted(
            String.join(", ", missing.keySet()),
            String.join(" and ", new TreeSet<>(missing.values())));
  }

  @Override
  public void close() {
    LateStart<AutoCloseable> running = checks;
    if (running != null) {
      running.close();
    }
  }
}
