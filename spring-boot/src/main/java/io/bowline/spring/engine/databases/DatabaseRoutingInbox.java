// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.engine.databases;

import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.consumer.Unprocessable;
import io.bowline.engine.BoundedMap;
import io.bowline.engine.LogSafeText;
import io.bowline.engine.store.StoreRetention;
import io.bowline.engine.store.StoredNameCheck;
import io.bowline.inbox.engine.HandlerStores;
import io.bowline.inbox.engine.LetterLog;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.engine.sql.driver.DatabaseAddress;
import io.bowline.message.Received;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Passes each message of one listener to an inbox in the database that it belongs to. Thread-safe.
 */
public final class DatabaseRoutingInbox implements Handler, HandlerStores.Source, AutoCloseable {
  /** How long the messages of an unknown database wait for it to be listed. */
  static final Duration UNKNOWN_DATABASE_WAIT = Duration.ofMinutes(5);

  private static final int MAX_TRACKED_UNKNOWN_DATABASES = 10_000;

  private final RoutedDatabaseRegistry databases;
  private final InboxRouting routing;
  private final RoutingInboxSettings settings;
  private final LongSupplier nanoClock;
  private final Runnable unregisterRemovalListener;
  private final Map<RoutedDatabase, OpenInbox> inboxes = new ConcurrentHashMap<>();
  private final Map<String, Long> unknownSinceNanosByDatabase =
      Collections.synchronizedMap(new BoundedMap<>(MAX_TRACKED_UNKNOWN_DATABASES));
  private volatile int maxCallsPerDatabase;

  /**
   * What the inboxes of a listener have in common.
   *
   * @param openInbox opens one in a pool, whose transactions first pass their connection to a check
   * @param maxConcurrentCallsPerDatabase limits the calls for one database across all topics of the
   *     listener
   */
  public record RoutingInboxSettings(
      BiFunction<DataSource, ManagedTransactions.Work, JdbcInbox> openInbox,
      InboxHandler listener,
      @Nullable Duration remembers,
      int maxConcurrentCallsPerDatabase) {}

  private record OpenInbox(JdbcInbox inbox, Handler handler, CallPermits permits) {}

  /** A fair semaphore that follows {@link #maxCallsPerDatabase}. */
  private final class CallPermits extends Semaphore {
    private static final long serialVersionUID = 1;
    private int limit;

    CallPermits() {
      super(0, true);
    }

    synchronized void adoptLimit() {
      int added = maxCallsPerDatabase - limit;
      limit += added;
      if (added > 0) {
        release(added);
      } else if (added < 0) {
        reducePermits(-added);
      }
    }
  }

  public DatabaseRoutingInbox(
      RoutedDatabaseRegistry databases,
      InboxRouting routing,
      RoutingInboxSettings settings,
      LongSupplier nanoClock) {
    this.databases = databases;
    this.routing = routing;
    this.settings = settings;
    this.maxCallsPerDatabase = settings.maxConcurrentCallsPerDatabase;
    this.nanoClock = nanoClock;
    this.unregisterRemovalListener = databases.addRemovalListener(this::closeInbox);
  }

  /** Changes the limit on the calls for one database across all topics. Running calls finish. */
  public void setMaxCallsPerDatabase(int calls) {
    maxCallsPerDatabase = calls;
    inboxes.values().forEach(open -> open.permits.adoptLimit());
  }

  /** Gives each database its own share of a consumer's handlers. */
  @Override
  public HandlerStores stores() {
    return HandlerStores.routedInbox(
        StoreRetention.of(
            settings.remembers,
            JdbcInboxBuilder.DEFAULT_REMEMBERS,
            "The inbox in table bowline_inbox of each database"),
        new HandlerStores.Routing(
            this::databaseNameOrEmpty,
            this::bulkheadOf,
            RoutedDatabaseRegistry.MAX_DATABASES,
            this::lettersIn));
  }

  private Optional<LetterLog> lettersIn(String name) {
    return databases
        .findByName(name)
        .flatMap(database -> HandlerStores.of(usableInboxOf(database).handler).lettersIn(""));
  }

  private OpenInbox usableInboxOf(RoutedDatabase database) {
    Optional<String> failure = database.lastCheckFailure();
    if (failure.isPresent()) {
      throw new Postponed("Database " + database.name() + " cannot be used: " + failure.get());
    }
    return inboxes.computeIfAbsent(database, this::openInbox);
  }

  /**
   * Names the share of the handlers that a message uses, which is that of its database. Messages
   * without a usable database fail at once; they have a separate share, and so wait for no call
   * that hangs.
   */
  private String bulkheadOf(Received message) {
    return databases
        .findByName(databaseNameOrEmpty(message))
        .filter(database -> database.lastCheckFailure().isEmpty())
        .map(RoutedDatabase::name)
        .orElse("");
  }

  private String databaseNameOrEmpty(Received message) {
    try {
      return Objects.requireNonNullElse(routing.databaseOf().apply(message), "");
    } catch (Throwable _) {
      return "";
    }
  }

  @Override
  public void handle(Received message) throws Exception {
    RoutedDatabase database = findDatabase(message);
    OpenInbox open = usableInboxOf(database);
    open.permits.adoptLimit();
    open.permits.acquire();
    try {
      routing.selectDatabase().accept(database.name());
      open.handler.handle(message);
      database.recordProcessedMessage();
    } catch (Postponed postponed) {
      database.recordPostponedMessage();
      throw postponed.getCause() instanceof Postponed misrouted ? misrouted : postponed;
    } finally {
      open.permits.release();
      routing.clearSelection().run();
    }
  }

  private RoutedDatabase findDatabase(Received message) {
    String name = routing.databaseOf().apply(message);
    if (name == null) {
      throw new Unprocessable(
          "The message names no database: the function of BowlineDatabases.routeInboxes returned"
              + " null");
    }
    return databases.findByName(name).orElseThrow(() -> unknownDatabaseFailure(name));
  }

  /**
   * The exception for a message whose database is not listed: it postpones the message at first,
   * and later fails it. Waiting for ever would let such messages fill the lanes that all databases
   * share.
   */
  private RuntimeException unknownDatabaseFailure(String name) {
    String shown =
        LogSafeText.escape(name.substring(0, Math.min(name.length(), StoredNameCheck.MAX_LENGTH)));
    long now = nanoClock.getAsLong();
    long waitedNanos = now - unknownSinceNanosByDatabase.computeIfAbsent(shown, _ -> now);
    String reason =
        "The message belongs to database '%s', which is not listed in BowlineDatabases"
            .formatted(shown);
    return waitedNanos < UNKNOWN_DATABASE_WAIT.toNanos() || databases.listingFailure().isPresent()
        ? new Postponed(reason)
        : new IllegalStateException(reason);
  }

  private OpenInbox openInbox(RoutedDatabase database) {
    unknownSinceNanosByDatabase.remove(database.name());
    JdbcInbox inbox =
        settings.openInbox.apply(
            database.pool(), connection -> requireConnectedTo(database, connection));
    return new OpenInbox(inbox, inbox.handler(settings.listener), new CallPermits());
  }

  /**
   * Postpones the message unless the connection leads to its database. A routing data source falls
   * back to its default target for a key that it does not know.
   */
  private void requireConnectedTo(RoutedDatabase database, Connection connection)
      throws SQLException {
    DatabaseAddress address = DatabaseAddress.of(connection);
    if (!databases.findOrAwaitByAddress(address).equals(Optional.of(database))) {
      throw new Postponed(
          "The message belongs to database %s, but the application's routing has begun the transaction in %s. Correct the function that selects the database in BowlineDatabases.routeInboxes"
              .formatted(database.name(), address));
    }
  }

  private void closeInbox(RoutedDatabase database) {
    Optional.ofNullable(inboxes.remove(database)).ifPresent(open -> open.inbox.close());
  }

  @Override
  public void close() {
    unregisterRemovalListener.run();
    inboxes.keySet().forEach(this::closeInbox);
  }
}
