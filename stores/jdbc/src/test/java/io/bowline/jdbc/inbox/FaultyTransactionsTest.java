// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.OutboxWork;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A message is not acknowledged if an application's transaction manager has not done its part. */
final class FaultyTransactionsTest {
  private final InboxFixture fixture = new InboxFixture(TestDatabases.h2());
  private final IOException planned = new IOException("planned");

  /** The connection of the running transaction, as a framework's other parts can reach it. */
  private @Nullable Connection unguarded;

  FaultyTransactionsTest() throws SQLException {}

  enum Defect {
    NONE,
    COMMITS_AFTER_CHECKED_EXCEPTIONS,
    COMMITS_AFTER_ALL_EXCEPTIONS,
    SWALLOWS_EXCEPTIONS,
    ROLLS_BACK_SILENTLY,
    RUNS_NOTHING,
    BEGINS_NO_TRANSACTION
  }

  private ManagedTransactions manager(Defect defect) {
    return (Duration _, ManagedTransactions.Work work) -> {
      if (defect == Defect.RUNS_NOTHING) {
        return;
      }
      try (Connection connection = fixture.database.getConnection()) {
        connection.setAutoCommit(defect == Defect.BEGINS_NO_TRANSACTION);
        unguarded = connection;
        boolean commit = defect != Defect.ROLLS_BACK_SILENTLY;
        try {
          work.in(connection);
        } catch (Exception failure) {
          commit =
              defect == Defect.COMMITS_AFTER_ALL_EXCEPTIONS
                  || (defect == Defect.COMMITS_AFTER_CHECKED_EXCEPTIONS
                      && !(failure instanceof RuntimeException));
          if (defect != Defect.SWALLOWS_EXCEPTIONS) {
            throw failure;
          }
        } finally {
          if (commit) {
            connection.commit();
          } else {
            connection.rollback();
          }
        }
      }
    };
  }

  private void handle(Defect defect, InboxHandler handler) throws Exception {
    try (JdbcInbox inbox =
        JdbcInbox.in(fixture.database, "billing").transactions(manager(defect)).open()) {
      inbox.handler(handler).handle(fixture.message("m1"));
    }
  }

  @ParameterizedTest
  @EnumSource(
      names = {"COMMITS_.*", "SWALLOWS_EXCEPTIONS"},
      mode = EnumSource.Mode.MATCH_ANY)
  void aFailedHandlerFailsItsMessageAndItsRetryTakesEffectOnce(Defect defect) throws Exception {
    InboxHandler failing =
        (message, connection) -> {
          fixture.deduct(message, connection);
          throw planned;
        };

    assertSame(planned, assertThrows(IOException.class, () -> handle(defect, failing)));
    assertEquals(0, fixture.remembered());
    handle(defect, fixture::deduct);
    assertEquals(1, fixture.effects("m1"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFailedCallIsUnprocessableIfSomebodyHasCommittedItsRow(boolean commits) throws Exception {
    String id = "order-" + UUID.randomUUID();
    InboxHandler failing =
        (_, _) -> {
          if (commits) {
            Objects.requireNonNull(unguarded).commit();
          }
          throw planned;
        };

    try (JdbcInbox inbox =
        JdbcInbox.in(fixture.database, "billing").transactions(manager(Defect.NONE)).open()) {
      Exception failure =
          assertThrows(Exception.class, () -> inbox.handler(failing).handle(fixture.message(id)));

      assertEquals(commits ? Unprocessable.class : IOException.class, failure.getClass());
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"ROLLS_BACK_SILENTLY", "RUNS_NOTHING", "BEGINS_NO_TRANSACTION"})
  void aMessageThatWasNotCommittedIsNotAcknowledged(Defect defect) throws Exception {
    Exception failure = assertThrows(Exception.class, () -> handle(defect, fixture::deduct));

    assertTrue(failure.toString().contains("ManagedTransactionsConformance"), failure::toString);
    assertEquals(0, fixture.effects("m1"));
    handle(Defect.NONE, fixture::deduct);
    assertEquals(1, fixture.effects("m1"));
  }

  @ParameterizedTest
  @EnumSource(names = {"COMMITS_AFTER_CHECKED_EXCEPTIONS", "SWALLOWS_EXCEPTIONS"})
  void failedWorkOfAnOutboxIsRolledBackAndReported(Defect defect) {
    JdbcOutbox outbox = JdbcOutbox.in(fixture.database, "shop").transactions(manager(defect));
    OutboxWork<String> failing =
        connection -> {
          outbox.append(connection, Message.to("orders").text("one"));
          throw planned;
        };

    assertSame(planned, assertThrows(IOException.class, () -> outbox.inTransaction(failing)));
    assertEquals(0, outbox.pending().rows());
  }

  @Test
  void anAppendWithoutAConnectionNeedsJakartaTransactions() {
    JdbcOutbox outbox = JdbcOutbox.in(fixture.database, "shop").transactions(manager(Defect.NONE));

    assertThrows(IllegalStateException.class, () -> outbox.append(Message.to("orders")));
  }
}
