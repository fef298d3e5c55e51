// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.consumer.Handler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.TestDatabases;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A message is not acknowledged because a manager returns normally without having committed. */
final class InboxSilentRollbackTest {
  private final InboxFixture fixture = new InboxFixture(TestDatabases.h2());

  @AutoClose
  private final JdbcInbox inbox =
      JdbcInbox.in(fixture.database, "billing").transactions(new SilentTransactions()).open();

  private boolean markedForRollback;

  InboxSilentRollbackTest() throws SQLException {}

  /** Rolls back a marked transaction and swallows the handler's failure, without an error. */
  private final class SilentTransactions implements ManagedTransactions {
    @Override
    public void run(Duration networkTimeout, Work work) throws Exception {
      try (Connection connection = fixture.database.getConnection()) {
        connection.setAutoCommit(false);
        markedForRollback = false;
        try {
          work.in(connection);
        } catch (ArithmeticException _) {
          markedForRollback = true;
        }
        if (markedForRollback) {
          connection.rollback();
        } else {
          connection.commit();
        }
      }
    }
  }

  @Test
  void aTransactionThatWasMarkedForRollbackFailsAndCanBeRepeated() throws Exception {
    Handler marking =
        inbox.handler((message, connection) -> {
          fixture.deduct(message, connection);
          markedForRollback = true;
        });
    Exception failure = assertThrows(Exception.class, () -> marking.handle(fixture.message("m1")));
    assertTrue(failure.toString().contains("has not committed"), failure::toString);
    assertEquals(0, fixture.effects("m1"));

    inbox.handler(fixture::deduct).handle(fixture.message("m1"));
    assertEquals(1, fixture.effects("m1"));
  }

  @Test
  void aFailureThatTheManagerSwallowsStillFailsTheCall() {
    Handler failing =
        inbox.handler((_, _) -> {
          throw new ArithmeticException("planned");
        });
    assertThrows(ArithmeticException.class, () -> failing.handle(fixture.message("m1")));
  }
}
