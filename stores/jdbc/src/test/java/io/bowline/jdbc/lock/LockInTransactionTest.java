// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.inbox.InboxFixture;
import io.bowline.lock.HeldLock;
import io.bowline.lock.KeyLock;
import io.bowline.lock.LeasedLocks;
import io.bowline.testkit.memory.InMemoryLockLeases;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A lock that is closed in a transaction of Bowline lasts until that transaction has ended. */
final class LockInTransactionTest {
  private final InboxFixture fixture = new InboxFixture(TestDatabases.H2.pooled());
  private final InMemoryLockLeases leases = new InMemoryLockLeases();
  @AutoClose private final KeyLock locks = LeasedLocks.in(leases);
  @AutoClose private final KeyLock others = LeasedLocks.in(leases);
  @AutoClose private final JdbcInbox inbox = JdbcInbox.in(fixture.database, "beans").open();

  LockInTransactionTest() throws SQLException {}

  private boolean isFree() throws InterruptedException {
    Optional<HeldLock> lock = others.take("anna", Duration.ZERO);
    lock.ifPresent(HeldLock::close);
    return lock.isPresent();
  }

  private long takeAndClose() throws InterruptedException {
    try (HeldLock lock = locks.take("anna", Duration.ZERO).orElseThrow()) {
      assertTrue(lock.isHeld());
      return lock.token();
    }
  }

  @Test
  void anInboxKeepsItUntilTheCommitAndMayTakeItAgain() throws Exception {
    inbox
        .handler((_, _) -> {
          assertEquals(takeAndClose(), takeAndClose());
          assertFalse(isFree());
        })
        .handle(fixture.message("m"));

    assertTrue(isFree());
  }

  @Test
  void aRollbackOfAnOutboxReleasesIt() throws Exception {
    JdbcOutbox outbox = JdbcOutbox.in(fixture.database, "shop");

    assertThrows(
        IOException.class,
        () ->
            outbox.inTransaction(_ -> {
              takeAndClose();
              assertFalse(isFree());
              throw new IOException("out of stock");
            }));

    assertTrue(isFree());
  }
}
