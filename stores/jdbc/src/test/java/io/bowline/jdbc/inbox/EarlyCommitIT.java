// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.inbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.consumer.Handler;
import io.bowline.consumer.Unprocessable;
import io.bowline.jdbc.InboxHandler;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcInboxBuilder;
import io.bowline.jdbc.JdbcVersionGuard;
import io.bowline.jdbc.ManagedTransactions;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.DeadLetterHeaders;
import io.bowline.message.Received;
import io.bowline.message.Received.Origin;
import io.bowline.message.Stamp;
import io.bowline.message.Stamp.KeyNumber;
import io.bowline.message.engine.StampCodec;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/** A handler fails after DDL, which has committed the record of its message. */
@ParameterizedClass(name = "{0}, {1}")
@CsvSource({"MARIADB, MANAGED_INBOX", "H2, MANAGED_INBOX", "MARIADB, INBOX", "MARIADB, GUARD"})
final class EarlyCommitIT {
  private final InboxFixture fixture;
  private final Place place;
  private final AtomicInteger calls = new AtomicInteger();
  private final IOException planned = new IOException("the tax service is away");
  private final Manager manager = new Manager();
  @AutoClose private final JdbcInbox inbox;

  /** Without a manager, the connection refuses DDL, so the handler calls a stored procedure. */
  enum Place {
    MANAGED_INBOX,
    INBOX,
    GUARD
  }

  /** Lets the handler's code reach the connection by itself, as Spring does. */
  private final class Manager implements ManagedTransactions {
    private @Nullable Connection current;
    private @Nullable Work afterRollback;

    @Override
    public void run(Duration networkTimeout, Work work) throws Exception {
      try (Connection connection = fixture.database.getConnection()) {
        connection.setAutoCommit(false);
        current = connection;
        try {
          work.in(connection);
          connection.commit();
        } catch (Exception failure) {
          connection.rollback();
          if (afterRollback != null && failure.equals(planned)) {
            afterRollback.in(connection);
          }
          throw failure;
        }
      }
    }

    @Override
    public boolean isConformant() {
      return true;
    }
  }

  EarlyCommitIT(TestDatabases kind, Place place) throws SQLException {
    this.place = place;
    fixture = new InboxFixture(kind.pooled());
    JdbcInboxBuilder builder = JdbcInbox.in(fixture.database, "billing").purgeByHand();
    inbox = (place == Place.MANAGED_INBOX ? builder.transactions(manager) : builder).open();
  }

  private Received message(boolean isReplay) {
    Stamp stamp = new Stamp("m", "trade", 1, new KeyNumber(1, 0, 0, true));
    Map<String, String> headers = new HashMap<>();
    headers.put(
        isReplay ? DeadLetterHeaders.REPLAYED_STAMP : StampCodec.HEADER, StampCodec.write(stamp));
    if (isReplay) {
      headers.put(StampCodec.HEADER, StampCodec.write(new Stamp("m", "replay", 1, null)));
      headers.put(DeadLetterHeaders.REPLAYS, "1");
    }
    return Received.of(
        new Origin(fixture.topic, 0, "0", "0"), "user-7", headers, "m".getBytes(UTF_8));
  }

  /** A handler whose first call fails between this statement and its effect. */
  private Handler failingOnceAfter(String sql) throws SQLException {
    String procedure = fixture.table + "_prepare()";
    if (place != Place.MANAGED_INBOX) {
      fixture.sql("create procedure " + procedure + " " + sql);
    }
    InboxHandler work =
        (message, connection) -> {
          try (Statement statement =
              Objects.requireNonNullElse(manager.current, connection).createStatement()) {
            statement.execute(place == Place.MANAGED_INBOX ? sql : "call " + procedure);
          }
          if (calls.incrementAndGet() == 1) {
            throw planned;
          }
          fixture.deduct(message, connection);
        };
    return place == Place.GUARD
        ? JdbcVersionGuard.in(fixture.database, "billing").open().handler(work)
        : inbox.handler(work);
  }

  @Test
  void theMessageIsUnprocessableUntilItIsReplayed() throws Exception {
    Handler handler = failingOnceAfter("create table if not exists early_archive (n int)");

    Unprocessable refusal = assertThrows(Unprocessable.class, () -> handler.handle(message(false)));
    assertSame(planned, refusal.getCause());
    assertTrue(String.valueOf(refusal.getMessage()).contains("DDL"));
    assertThrows(Unprocessable.class, () -> handler.handle(message(false)));
    assertEquals(1, calls.get());

    handler.handle(message(true));
    handler.handle(message(true));
    assertEquals(1, fixture.effects("m"));
  }

  @Test
  void aFailureAfterAnOrdinaryStatementIsRetried() throws Exception {
    Handler handler = failingOnceAfter("select 1");

    assertSame(planned, assertThrows(IOException.class, () -> handler.handle(message(false))));
    handler.handle(message(false));

    assertEquals(1, fixture.effects("m"));
  }

  @Test
  void theRecordOfAnotherMemberStays() throws Exception {
    assumeTrue(place == Place.MANAGED_INBOX, "only a manager can act between rollback and check");
    Handler handler = failingOnceAfter("select 1");
    manager.afterRollback = _ -> handler.handle(message(false));

    assertSame(planned, assertThrows(IOException.class, () -> handler.handle(message(false))));
    handler.handle(message(true));

    assertEquals(1, fixture.effects("m"));
  }
}
