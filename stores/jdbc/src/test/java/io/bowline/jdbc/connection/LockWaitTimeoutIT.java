// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.connection;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.consumer.Handler;
import io.bowline.consumer.Postponed;
import io.bowline.jdbc.Believed;
import io.bowline.jdbc.JdbcFence;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcKeySequences;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.JdbcStoreException;
import io.bowline.jdbc.OutboxWork;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.dialect.TransactionTimeouts;
import io.bowline.jdbc.inbox.InboxFixture;
import io.bowline.message.Message;
import io.bowline.message.Received;
import io.bowline.sequence.SequenceKey;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Statements that wait for another open transaction. */
@ParameterizedClass(name = "{0}")
@EnumSource
final class LockWaitTimeoutIT {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Message MESSAGE = Message.to("orders").key("user-7");

  private final TestDatabases kind;
  private final DataSource database;
  private final String name = "wait-" + UUID.randomUUID();
  private final JdbcOutbox outbox;

  LockWaitTimeoutIT(TestDatabases kind) throws Exception {
    this.kind = kind;
    database = kind.pooled();
    JdbcSchema.of(database).create();
    outbox = JdbcOutbox.in(database, name).keySequences(name);
    outbox.inTransaction(connection -> outbox.append(connection, MESSAGE));
  }

  private Connection holdingTheKey() throws SQLException {
    Connection open = database.getConnection();
    open.setAutoCommit(false);
    outbox.append(open, MESSAGE);
    return open;
  }

  private static void assertSays(Exception failure, String... parts) {
    for (String part : parts) {
      assertTrue(String.valueOf(failure.getMessage()).contains(part), failure::toString);
    }
  }

  @Test
  void anAppendEndsAtItsLockTimeoutAndNamesItAndTheKey() throws Exception {
    JdbcOutbox impatient = outbox.lockTimeout(SECOND);
    AtomicInteger calls = new AtomicInteger();
    OutboxWork<String> work =
        connection -> {
          calls.incrementAndGet();
          return impatient.append(connection, MESSAGE);
        };
    try (Connection open = holdingTheKey()) {
      var failure = assertThrows(SQLTimeoutException.class, () -> impatient.inTransaction(work));
      assertSays(failure, "key user-7 of topic orders", "1 s", "lockTimeout", name);
      assertEquals(1, calls.get());
      open.rollback();
    }
    assertEquals(1, outbox.pending().rows());
  }

  @Tag("long")
  @Test
  void anAppendWaitsLongerThanOtherStatements() throws Exception {
    FutureTask<Boolean> behind =
        new FutureTask<>(() -> {
          try (Connection second = holdingTheKey()) {
            second.commit();
            return true;
          }
        });
    try (Connection open = holdingTheKey()) {
      new Thread(behind).start();
      assertThrows(
          TimeoutException.class,
          () -> behind.get(TransactionTimeouts.NETWORK_TIMEOUT_SECONDS + 1, TimeUnit.SECONDS));
      open.commit();
    }
    behind.get(Patience.limit().toSeconds(), TimeUnit.SECONDS);
    assertEquals(3, outbox.pending().rows());
  }

  @Test
  void keySequencesNameTheKeyForWhichTheyWaited() throws Exception {
    List<SequenceKey> keys = List.of(new SequenceKey("orders", "user-7"));
    try (Connection open = holdingTheKey()) {
      var failure =
          assertThrows(
              JdbcStoreException.class,
              () -> JdbcKeySequences.in(database).next(name, keys, SECOND));
      assertSays(failure, "user-7", "1 s", "another open transaction");
      open.rollback();
    }
  }

  @Test
  void aFenceEndsAtItsLockTimeoutAndNamesItAndTheLock() throws Exception {
    JdbcFence fence = JdbcFence.of(name).lockTimeout(SECOND);
    try (Connection open = database.getConnection();
        Connection behind = database.getConnection()) {
      open.setAutoCommit(false);
      behind.setAutoCommit(false);
      JdbcFence.of(name).pass(open, new Believed("user-7", 1));
      open.commit();
      JdbcFence.of(name).pass(open, new Believed("user-7", 2));
      var failure =
          assertThrows(
              SQLTimeoutException.class, () -> fence.pass(behind, new Believed("user-7", 3)));
      assertSays(failure, "lock user-7", "1 s", "lockTimeout");
      behind.rollback();
      open.rollback();
    }
  }

  @Tag("long")
  @Test
  void anInboxNamesTheMessageForWhichItWaited() throws Exception {
    assumeTrue(kind != TestDatabases.H2, "its own lock timeout is shorter");
    Received message = new InboxFixture(database).message("m");
    try (JdbcInbox inbox = JdbcInbox.in(database, "billing").purgeByHand().open()) {
      Handler second = inbox.handler((_, _) -> {});
      inbox
          .handler((_, _) ->
              assertSays(
                  assertThrows(Postponed.class, () -> second.handle(message)),
                  "message m of key user-7",
                  "5 s"))
          .handle(message);
    }
  }

  @Test
  void aLockTimeoutIsAboveZero() {
    assertThrows(IllegalArgumentException.class, () -> outbox.lockTimeout(Duration.ZERO));
  }
}
