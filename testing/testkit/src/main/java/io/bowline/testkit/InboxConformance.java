// SPDX-License-Identifier: Apache-2.0
package io.bowline.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Handler;
import io.bowline.message.Received;
import io.bowline.testkit.engine.store.JdbcFaultInjector;
import io.bowline.testkit.engine.store.JdbcFaultInjector.JdbcFault;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests for inboxes on JDBC: those of every inbox, and those of connections and SQL errors. They
 * create a table {@code bowline_kit_effect}. Each run uses new messages.
 *
 * <pre>{@code
 * final class MyInboxIT extends InboxConformance {
 *   @Override
 *   protected DataSource database() {
 *     return database;
 *   }
 *
 *   @Override
 *   protected Handler handler(DataSource database, String group, Effect effect) {
 *     return new MyInbox(database, group).handler(effect::apply);
 *   }
 * }
 * }</pre>
 */
public abstract class InboxConformance extends EffectsOnceConformance<Connection> {
  private static final int MAX_JDBC_CALLS_PER_MESSAGE = 60;

  /** Lets a subclass run these tests against its JDBC inbox. */
  protected InboxConformance() {}

  /** The effect of a message, in the transaction that stores the message as processed. */
  @FunctionalInterface
  public interface Effect {

    /** Applies the effect. If it throws, the transaction must be rolled back. */
    void apply(Received message, Connection connection) throws Exception;
  }

  /** The database; the test creates tables in it. */
  protected abstract DataSource database();

  /**
   * Creates a handler. Each call returns a new one on the same data.
   *
   * @param database connects to {@link #database}, sometimes with faults
   */
  protected abstract Handler handler(DataSource database, String group, Effect effect);

  @BeforeEach
  final void createEffectTable() throws SQLException {
    try (Connection connection = database().getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(
          "create table if not exists bowline_kit_effect (effect varchar(400) not null)");
    }
  }

  @Override
  protected final Handler inboxHandler(String group, InTransaction<Connection> work) {
    return handler(database(), group, work::apply);
  }

  @Override
  protected final void writeEffect(Connection connection, String name) throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement("insert into bowline_kit_effect (effect) values (?)")) {
      insert.setString(1, name);
      insert.executeUpdate();
    }
  }

  @Override
  protected final int committedEffects(String name) throws SQLException {
    try (Connection connection = database().getConnection();
        PreparedStatement count =
            connection.prepareStatement(
                "select count(*) from bowline_kit_effect where effect = ?")) {
      count.setString(1, name);
      try (ResultSet row = count.executeQuery()) {
        assertTrue(row.next());
        return row.getInt(1);
      }
    }
  }

  @Test
  final void whereverTheDatabaseBreaksOffTheEffectHappensOnce() throws Exception {
    JdbcFaultInjector fragile = new JdbcFaultInjector(database());
    Handler handler = handler(fragile.dataSource(), "billing", this::applyEffect);
    handler.handle(messageWithId("first"));
    for (JdbcFault fault : JdbcFault.values()) {
      boolean broke = true;
      for (int step = 1; broke; step++) {
        assertTrue(step < MAX_JDBC_CALLS_PER_MESSAGE, "one message takes so many steps");
        Received message = messageWithId(fault + "-" + step);
        fragile.failAtJdbcCall(step, fault);
        boolean returned = tryHandle(handler, message);
        broke = fragile.disarmAndCheckIfFired();
        int effects = countCommittedEffects(message);
        assertTrue(effects == 1 || (effects == 0 && !returned), fault + " at step " + step);
        handleWithRetries(handler, message);
        assertEquals(1, countCommittedEffects(message), fault + " at step " + step);
      }
    }
  }

  /**
   * Checks that a message either fails or takes effect if its handler catches an SQL error. After
   * such an error PostgreSQL aborts the transaction, yet its driver reports the commit as a
   * success.
   */
  @Test
  final void aHandlerThatCatchesAnSqlErrorFailsOrTakesEffect() throws Exception {
    Handler careless =
        billingGroupInboxHandler((message, connection) -> {
          applyEffect(message, connection);
          callAndSwallowFailure(InboxConformance::violateConstraint, connection);
        });
    boolean returned = tryHandle(careless, messageWithId("m"));
    assertEquals(returned ? 1 : 0, countCommittedEffects(messageWithId("m")));
    handleWithRetries(billingGroupInboxHandler(this::applyEffect), messageWithId("m"));
    assertEquals(1, countCommittedEffects(messageWithId("m")));
  }

  private static void violateConstraint(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate("insert into bowline_kit_effect (effect) values (null)");
    }
  }

  /**
   * Checks that no partial effect is committed if a handler catches a deadlock, after which its
   * further statements would run in a new transaction.
   */
  @Test
  final void aHandlerThatCatchesADeadlockCommitsNoPart() throws Exception {
    JdbcFaultInjector fragile = new JdbcFaultInjector(database());
    AtomicInteger calls = new AtomicInteger();
    Effect careless =
        (message, connection) -> {
          applyEffect(message, connection);
          if (calls.incrementAndGet() == 1) {
            fragile.failAtJdbcCall(1, JdbcFault.LOSES);
            callAndSwallowFailure(InboxConformance::violateConstraint, connection);
          }
          applyEffect(messageWithId("second part"), connection);
        };
    handleWithRetries(handler(fragile.dataSource(), "billing", careless), messageWithId("m"));
    assertEquals(1, countCommittedEffects(messageWithId("m")));
    assertEquals(1, countCommittedEffects(messageWithId("second part")));
  }

  private static boolean tryHandle(Handler handler, Received message) {
    try {
      handler.handle(message);
      return true;
    } catch (Exception _) {
      return false;
    }
  }

  /** A call that a handler makes on its JDBC connection, and that is expected to fail. */
  private interface ConnectionCall {
    void applyTo(Connection connection) throws Exception;
  }

  private static List<ConnectionCall> transactionEndingCalls() {
    return List.of(
        Connection::commit,
        Connection::rollback,
        Connection::close,
        connection -> connection.setAutoCommit(true),
        connection -> connection.createStatement().execute("commit"),
        connection -> connection.prepareStatement(" /* now */ ROLLBACK ").execute(),
        connection -> connection.createStatement().getConnection().commit(),
        connection -> connection.getMetaData().getConnection().rollback(),
        connection -> connection.unwrap(Connection.class).commit());
  }

  @Test
  final void aHandlerCannotEndTheTransaction() throws Exception {
    for (int trick = 0; trick < transactionEndingCalls().size(); trick++) {
      Received message = messageWithId("trick-" + trick);
      for (boolean fails : List.of(true, false)) {
        boolean returned =
            tryHandle(
                handlerWithForbiddenCall(transactionEndingCalls().get(trick), fails), message);
        assertEquals(returned ? 1 : 0, countCommittedEffects(message), "trick " + trick);
      }
      handleWithRetries(billingGroupInboxHandler(this::applyEffect), message);
      assertEquals(1, countCommittedEffects(message), "trick " + trick);
    }
  }

  private Handler handlerWithForbiddenCall(ConnectionCall forbiddenCall, boolean throwsAfterCall) {
    return billingGroupInboxHandler((message, connection) -> {
      applyEffect(message, connection);
      callAndSwallowFailure(forbiddenCall, connection);
      if (throwsAfterCall) {
        throw new IllegalStateException("a test");
      }
    });
  }

  private static void callAndSwallowFailure(ConnectionCall connectionCall, Connection connection) {
    try {
      connectionCall.applyTo(connection);
    } catch (Exception refused) {
      // The call on the connection is expected to fail. This simulates a handler that ignores
      // the failure.
      assertTrue(refused.getMessage() != null, "it says why");
    }
  }

  @Test
  final void theConnectionIsTheHandlersUntilItReturnsAndNoLonger() throws Exception {
    List<Connection> kept = new ArrayList<>();
    billingGroupInboxHandler((_, connection) -> kept.add(connection)).handle(messageWithId("m1"));
    assertThrows(Exception.class, () -> applyEffect(messageWithId("m2"), kept.getFirst()));
    assertEquals(0, countCommittedEffects(messageWithId("m2")));
    assertTrue(kept.getFirst().isClosed());
  }
}
