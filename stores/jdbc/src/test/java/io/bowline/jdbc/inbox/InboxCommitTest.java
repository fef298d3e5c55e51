// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.consumer.Postponed;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.inbox.InboxRows;
import io.bowline.jdbc.engine.inbox.InboxTransactionRunner;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.message.Received;
import io.bowline.testkit.Patience;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** An inbox returns, and so has its message acknowledged, only if the effect is committed. */
@ParameterizedClass(name = "managed: {0}")
@ValueSource(booleans = {false, true})
final class InboxCommitTest {
  private static final Duration SHORT = Duration.ofMillis(1);

  private final InboxFixture fixture = new InboxFixture(TestDatabases.h2());
  private final DataSource database = proxy(DataSource.class, this::ofDataSource);
  private final boolean managed;

  private NextCommit nextCommit = NextCommit.SUCCEEDS;
  private boolean away;
  private @Nullable Connection latest;
  private int calls;

  /** The next statement with this text loses a deadlock. */
  private @Nullable String refused;

  private enum NextCommit {
    SUCCEEDS,
    IS_LOST,
    IS_NOT_ANSWERED,
    IS_LOST_WITH_THE_DATABASE
  }

  private interface Calls {
    @Nullable Object invoke(Method method, Object[] arguments) throws Exception;
  }

  InboxCommitTest(boolean managed) throws SQLException {
    this.managed = managed;
  }

  private static <T> T proxy(Class<T> type, Calls calls) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              try {
                return calls.invoke(method, arguments);
              } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
              }
            }));
  }

  /** As from a pool without auto-commit, where returning a connection commits nothing. */
  private @Nullable Object ofDataSource(Method method, Object[] arguments) throws Exception {
    if (!method.getName().equals("getConnection")) {
      return method.invoke(fixture.database, arguments);
    }
    if (away) {
      throw broken();
    }
    Connection real = fixture.database.getConnection();
    real.setAutoCommit(false);
    latest = real;
    int callsBefore = calls;
    return proxy(
        Connection.class,
        (called, values) -> {
          if (called.getName().equals("commit") && calls > callsBefore) {
            beforeCommit(real);
          }
          if (called.getName().equals("prepareStatement")
              && refused != null
              && values[0].toString().contains(refused)) {
            refused = null;
            real.rollback();
            throw new SQLException("A deadlock has ended the transaction", "40001", 40_001);
          }
          return called.invoke(real, values);
        });
  }

  private void beforeCommit(Connection real) throws SQLException {
    NextCommit now = nextCommit;
    nextCommit = NextCommit.SUCCEEDS;
    away = now == NextCommit.IS_LOST_WITH_THE_DATABASE;
    if (now == NextCommit.IS_NOT_ANSWERED) {
      real.commit();
    }
    if (now != NextCommit.SUCCEEDS) {
      real.rollback();
      throw broken();
    }
  }

  private static SQLException broken() {
    return new SQLException("The connection is broken", "08006");
  }

  /** Says that it is conformant, so that the inbox does not check its commits. */
  private final class ConformantTransactions implements ManagedTransactions {
    @Override
    public void run(Duration silence, Work work) throws Exception {
      try (Connection connection = database.getConnection()) { // H2 rolls back on closing
        work.in(connection);
        connection.commit();
      }
    }

    @Override
    public boolean isConformant() {
      return true;
    }
  }

  private void handle(Duration timeout, InboxHandler afterTheEffect) throws Exception {
    JdbcTransactionRunner known = new JdbcTransactionRunner(database, InboxRows.TABLE);
    Received message = fixture.message("m1");
    new InboxTransactionRunner(
            known, "The inbox", timeout, managed ? new ConformantTransactions() : null)
        .processOnce(
            List.of(message),
            new InboxRows("billing"),
            (_, connection) -> {
              calls++;
              fixture.deduct(message, connection);
              afterTheEffect.handle(message, connection);
            });
  }

  /** A busy machine can use up the time for repetitions, so this retries as a consumer does. */
  private void handleUntilAcknowledged(InboxHandler afterTheEffect) throws Exception {
    try {
      handle(Patience.limit(), afterTheEffect);
    } catch (Postponed | SQLException _) {
      handle(Patience.limit(), afterTheEffect);
    }
  }

  private void handleBeyondTheTimeout() throws Exception {
    handle(
        SHORT,
        (_, _) -> {
          long end = System.nanoTime() + SHORT.toNanos();
          Patience.until("the timeout is over", () -> System.nanoTime() - end > 0);
        });
  }

  @Test
  void aLostCommitIsRepeated() throws Exception {
    nextCommit = NextCommit.IS_LOST;
    handleUntilAcknowledged((_, _) -> {});
    assertEquals(2, calls);
    assertEquals(1, fixture.effects("m1"));
  }

  @Test
  void aCommitWithoutAnAnswerTakesEffectOnce() throws Exception {
    nextCommit = NextCommit.IS_NOT_ANSWERED;
    handleUntilAcknowledged((_, _) -> {});
    assertEquals(1, calls);
    assertEquals(1, fixture.effects("m1"));
  }

  @Test
  void aTransactionThatWasRolledBackUnnoticedIsRepeated() throws Exception {
    handleUntilAcknowledged((_, connection) -> {
      if (calls == 1) {
        if (!managed) { // only a manager's connection can be used unobserved
          assertThrows(SQLException.class, () -> connection.prepareStatement("no SQL"));
        }
        Objects.requireNonNull(latest).rollback();
      }
      fixture.pay("user-8", connection);
    });
    assertEquals(1, fixture.effects("m1"));
    assertEquals(1, fixture.paid("user-8"));
  }

  @Test
  void aDeadlockWhileTheMessageIsRecordedIsRepeated() throws Exception {
    refused = "into bowline_inbox";
    handleUntilAcknowledged((_, _) -> {});
    assertNull(refused);
    assertEquals(1, fixture.effects("m1"));
  }

  @Test
  void aDeadlockThatTheHandlerHidesIsRepeated() throws Exception {
    handleUntilAcknowledged((_, connection) -> {
      if (calls == 1) {
        refused = "update";
        assertThrows(SQLException.class, () -> fixture.pay("user-8", connection));
      }
    });
    assertEquals(1, fixture.effects("m1"));
  }

  @Test
  void aCallThatWasCutOffBeforeItsCommitFails() throws Exception {
    nextCommit = NextCommit.IS_LOST;
    assertThrows(SQLTimeoutException.class, this::handleBeyondTheTimeout);
    assertEquals(0, fixture.effects("m1"));
    assertEquals(0, fixture.remembered());
  }

  @Test
  void aCallThatWasCutOffAfterItsCommitSucceeds() throws Exception {
    nextCommit = NextCommit.IS_NOT_ANSWERED;
    handleBeyondTheTimeout();
    assertEquals(1, fixture.effects("m1"));
  }

  @Test
  void aCallThatWasCutOffIsPostponedWhileItsCommitCannotBeChecked() {
    nextCommit = NextCommit.IS_LOST_WITH_THE_DATABASE;
    assertThrows(Postponed.class, this::handleBeyondTheTimeout);
  }
}
