// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.lock;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcFence;
import io.bowline.jdbc.JdbcLockLeases;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.UrlDataSource;
import io.bowline.lock.FencedOff;
import io.bowline.lock.HeldLock;
import io.bowline.lock.KeyLock;
import io.bowline.lock.LeasedLocks;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** The name of a lock often comes from a message, so it must not add a line to a log. */
final class LockNamesInErrorsTest {
  private static final String NAME = "anna\nERROR";

  private final DataSource database = new UrlDataSource("jdbc:h2:mem:" + UUID.randomUUID());
  private final JdbcFence fence = JdbcFence.of("shop");
  @AutoClose private final Connection connection = database.getConnection();
  @AutoClose private final KeyLock locks = LeasedLocks.in(JdbcLockLeases.in(database, "shop"));

  LockNamesInErrorsTest() throws SQLException {
    JdbcSchema.of(database).create();
  }

  private HeldLock takeAndRelease() throws InterruptedException {
    try (HeldLock lock = locks.take(NAME, Duration.ZERO).orElseThrow()) {
      return lock;
    }
  }

  private static void assertEscapes(Class<? extends Exception> type, Executable failing) {
    String text = String.valueOf(assertThrows(type, failing).getMessage());
    assertTrue(text.contains("anna\\x0aERROR") && !text.contains(NAME), text);
  }

  @Test
  void aFailedRequestEscapesIt() throws Exception {
    takeAndRelease();
    try (Statement statement = connection.createStatement()) {
      statement.execute("drop table bowline_lock");
    }
    assertEscapes(JdbcStoreException.class, this::takeAndRelease);
  }

  @Test
  void theRefusalsOfAFenceEscapeIt() throws Exception {
    HeldLock earlier = takeAndRelease();
    HeldLock later = takeAndRelease();
    assertEscapes(IllegalStateException.class, () -> fence.pass(connection, later));
    connection.setAutoCommit(false);
    fence.pass(connection, later);
    connection.commit();
    assertEscapes(FencedOff.class, () -> fence.pass(connection, earlier));
  }
}
