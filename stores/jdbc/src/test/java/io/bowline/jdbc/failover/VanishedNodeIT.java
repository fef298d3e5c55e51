// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.failover;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.AllStores;
import io.bowline.jdbc.FickleSource;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.outbox.LaneLease;
import io.bowline.testkit.Patience;
import io.bowline.testkit.engine.store.ConcurrentTaskRunner;
import io.bowline.testkit.engine.store.IdleTransactionProbe;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/**
 * A node vanishes after a statement of a store: its socket stays open, and it never sends another
 * byte. The database must end its session, which releases all of its locks.
 */
@ParameterizedClass(name = "{0}")
@EnumSource(
    value = TestDatabases.class,
    names = {"POSTGRESQL", "MARIADB"})
final class VanishedNodeIT {
  private static final int NODES_AT_ONCE = 24;

  private final TestDatabases kind;
  private final boolean postgres;

  VanishedNodeIT(TestDatabases kind) {
    this.kind = kind;
    this.postgres = kind == TestDatabases.POSTGRESQL;
    JdbcSchema.of(kind.pooled()).create();
  }

  @Test
  void anIdleLimitIsInForceAfterEachStatementOfEachStore() throws Exception {
    for (String store : stores()) {
      Set<Boolean> limited = new HashSet<>();
      use(
          store,
          kind.pooled(),
          connection -> limited.add(IdleTransactionProbe.hasIdleTransactionTimeout(connection)));
      assertEquals(Set.of(true), limited, store);
    }
  }

  @Test
  void anotherRelayGetsTheLanesOfOneThatVanishedBeforeItsCommit() {
    String name = "vanished-" + UUID.randomUUID();
    FickleSource source = new FickleSource(kind.source());
    JdbcOutbox lost = JdbcOutbox.in(source.source(), name);
    JdbcOutbox other = JdbcOutbox.in(kind.pooled(), name);
    lost.beat("lost", Duration.ofMillis(1)); // the first renewal also checks the rights
    lost.take("lost", lost.lanes(), Duration.ofMillis(1));
    List<LaneLease> taken = new ArrayList<>();
    source.beforeCommit.set(_ ->
        Patience.until(
            "the other relay has all lanes",
            () -> {
              taken.addAll(other.take("other", other.lanes(), Duration.ofHours(1)));
              return taken.size() == other.lanes();
            }));

    assertThrows(JdbcStoreException.class, () -> lost.beat("lost", Duration.ofSeconds(10)));

    assertEquals(other.lanes(), taken.size());
  }

  @Test
  @Tag("long")
  void theSessionEndsAfterEachStatementOfEachStore() throws Exception {
    Queue<Cut> cuts = new ConcurrentLinkedQueue<>();
    for (String store : stores()) {
      AtomicInteger statements = new AtomicInteger();
      use(store, kind.pooled(), _ -> cuts.add(new Cut(store, statements.incrementAndGet())));
    }
    int planned = cuts.size();
    AtomicInteger ended = new AtomicInteger();
    ConcurrentTaskRunner.callAll(
        NODES_AT_ONCE,
        Patience.limit().multipliedBy(10),
        _ -> {
          DataSource own = kind.empty(); // so that no node waits for another before its turn
          JdbcSchema.of(own).create();
          for (Cut cut = cuts.poll(); cut != null; cut = cuts.poll()) {
            ended.addAndGet(vanishes(own, cut) ? 1 : 0);
          }
          return true;
        });
    System.out.println(kind + " ended " + ended + " sessions for " + planned + " statements");
    // Stores delete old rows at random, so the last statements of a run may not come again.
    assertTrue(ended.get() > planned * 0.9, ended + " of " + planned);
  }

  private record Cut(String store, int statement) {}

  /** Ends the call of a node whose session is over. */
  private static final class Vanished extends Error {
    private static final long serialVersionUID = 1;
  }

  /** False if the store did not reach the statement. */
  private boolean vanishes(DataSource database, Cut cut) throws Exception {
    AtomicInteger statements = new AtomicInteger();
    AtomicBoolean ended = new AtomicBoolean();
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setDataSource(database);
      pool.setMaximumPoolSize(1);
      use(
          cut.store,
          pool,
          connection -> {
            if (statements.incrementAndGet() == cut.statement) {
              awaitEnd(connection, cut);
              ended.set(true);
              throw new Vanished();
            }
          });
    } catch (Vanished | Exception failure) {
      // The store may report the failure of its rollback instead.
      if (!ended.get()) {
        throw failure;
      }
    }
    return ended.get();
  }

  private void awaitEnd(Connection silent, Cut cut) throws SQLException {
    String sessions =
        postgres
            ? "pg_stat_get_activity(" + number(silent, "select pg_backend_pid()") + ")"
            : "information_schema.processlist where id = "
                + number(silent, "select connection_id()");
    try (Connection watch = kind.pooled().getConnection()) {
      Patience.until(
          "the session ends after " + cut,
          TestDatabases.holds(() -> number(watch, "select count(*) from " + sessions) == 0));
    }
  }

  private static long number(Connection connection, String query) throws SQLException {
    return new Transaction(connection, Dialects.of(connection.getMetaData())).queryLong(query);
  }

  private Set<String> stores() {
    return new AllStores(kind.pooled()).uses().keySet();
  }

  /** Uses a store, with a step after each statement that this thread runs in a transaction. */
  private static void use(String store, DataSource database, FickleSource.Step step)
      throws Exception {
    DataSource stepped =
        IdleTransactionProbe.afterEachStatement(
            database,
            connection -> {
              if (!isOfApplication() && !hasCommitted(connection)) {
                step.in(connection);
              }
            });
    Objects.requireNonNull(new AllStores(stepped).uses().get(store)).run();
  }

  /** A poll on PostgreSQL takes its commit along, so it leaves no transaction open. */
  private static boolean hasCommitted(Connection connection) throws SQLException {
    return connection.isWrapperFor(BaseConnection.class)
        && connection.unwrap(BaseConnection.class).getTransactionState() == TransactionState.IDLE;
  }

  /** The transaction in which an application appends messages is its own, with its own limits. */
  private static boolean isOfApplication() {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals("inTransaction")));
  }
}
