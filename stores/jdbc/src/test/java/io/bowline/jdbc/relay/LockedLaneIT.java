// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.relay;

import static io.bowline.testkit.engine.store.RelayCalls.deleteRows;
import static io.bowline.testkit.engine.store.RelayCalls.readLanes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.jdbc.FickleSource;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.driver.JdbcCalls;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.jdbc.engine.sql.transaction.Transaction;
import io.bowline.jdbc.engine.sql.vendor.Dialects;
import io.bowline.message.Message;
import io.bowline.outbox.LaneLease;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** A session without an idle limit, such as an operator's, keeps the row of one lane locked. */
@ParameterizedClass(name = "{0}")
@EnumSource
final class LockedLaneIT {
  private static final int LANE = 7;

  private final String name = "locked-" + UUID.randomUUID();
  private final Bowline bowline = Bowline.connect("memory://" + name);
  private final TestDatabases kind;
  private final HikariDataSource pool = new HikariDataSource();
  private final JdbcOutbox outbox = JdbcOutbox.in(pool, name);

  /** With tables of its own: a database prefers to scan small ones. */
  LockedLaneIT(TestDatabases kind) throws SQLException {
    this.kind = kind;
    pool.setDataSource(kind.empty());
    pool.setMinimumIdle(1);
    JdbcSchema.of(pool).create();
    bowline.admin().ensure(TopicSpec.of("orders"));
  }

  @AfterEach
  void close() {
    bowline.close();
    pool.close();
  }

  @Test
  void aRelayTakesAllOtherLanesAndNamesTheLock() throws Exception {
    outbox.beat("lost", Duration.ofMillis(1));
    outbox.take("lost", outbox.lanes(), Duration.ofMillis(1));
    try (Connection holder = locking();
        OutboxRelay relay = relay()) {
      assertOnlyTheLaneWaits(relay, holder);
    }
  }

  @Test
  @Tag("long")
  void aRelayGivesUpALaneOfItsOwnThatStaysLocked() throws Exception {
    try (OutboxRelay relay = relay()) {
      Patience.until("it has all lanes", () -> relay.lanes() == outbox.lanes());
      try (Connection holder = locking()) {
        assertOnlyTheLaneWaits(relay, holder);
      }
    }
  }

  /** The application's node may have vanished, and Bowline sets no limit for its transactions. */
  @Test
  void anUncommittedAppendDelaysNoDeletion() throws Exception {
    JdbcOutbox keeping = outbox.keepSent(Duration.ofDays(1));
    List<LaneLease> leases = keeping.take("relay", outbox.lanes(), Duration.ofHours(1));
    Message message = Message.to("orders").key("user-7");
    try (Connection open = pool.getConnection()) {
      open.setAutoCommit(false);
      for (int count : List.of(1, 3, 40, 900)) {
        outbox.inTransaction(
            connection -> outbox.append(connection, Collections.nCopies(count, message)));
        outbox.withoutKeyOrder().append(open, message);
        readLanes(keeping, leases, count, Long.MAX_VALUE)
            .forEach((lease, rows) -> assertTrue(deleteRows(keeping, lease, rows)));
        assertEquals(0, outbox.pending().rows());
      }
    }
  }

  /** Else a relay could take a lane over while its owner deletes rows of it. */
  @Test
  void aDeletionLocksExactlyItsLanes() {
    List<LaneLease> leases = outbox.take("one", outbox.lanes(), Duration.ofSeconds(-1));
    FickleSource source = new FickleSource(pool);
    List<LaneLease> taken = new ArrayList<>();
    source.beforeCommit.set(
        _ -> taken.addAll(outbox.take("other", outbox.lanes(), Duration.ofHours(1))));

    JdbcOutbox.in(source.source(), name)
        .finishMessages(Map.of(leases.get(2), Map.of(), leases.get(LANE), Map.of()));

    assertEquals(outbox.lanes() - 2, taken.size());
  }

  private OutboxRelay relay() {
    return OutboxRelay.of(outbox, bowline.producer(name)).lease(Duration.ofSeconds(3)).start();
  }

  private Connection locking() throws SQLException {
    Connection holder = pool.getConnection();
    holder.setAutoCommit(false);
    JdbcCalls.execute(
        holder,
        "select * from bowline_outbox_lane where outbox = '%s' and lane = %d for update"
            .formatted(name, LANE));
    return holder;
  }

  private void assertOnlyTheLaneWaits(OutboxRelay relay, Connection holder) throws Exception {
    List<Message> messages =
        IntStream.range(0, 200)
            .mapToObj(n -> Message.to("orders").key("k" + n).id("m" + n))
            .toList();
    String session =
        kind == TestDatabases.POSTGRESQL
            ? "sessions ["
                + new Transaction(holder, Dialects.POSTGRESQL).queryLong("select pg_backend_pid()")
                + "]"
            : "its database session";
    Predicate<String> namesLock =
        reason -> reason.startsWith("Lanes [" + LANE + "]") && reason.endsWith(session);

    outbox.inTransaction(connection -> outbox.append(connection, messages));
    long ofLane =
        new JdbcTransactionRunner(pool)
            .run(
                "A test",
                t -> t.queryLong("select count(*) from bowline_outbox where lane = " + LANE));
    assertTrue(ofLane > 0);

    Patience.until(
        "the other lanes are sent", () -> outbox.pending().rows() == ofLane, relay::health);
    Patience.until(
        "health names the lock",
        () -> relay.health().reasons().stream().anyMatch(namesLock),
        relay::health);
    holder.rollback();
    Patience.until("the lane is sent", () -> outbox.pending().rows() == 0, relay::health);
    Patience.until(
        "health forgets the lock",
        () -> relay.health().reasons().stream().noneMatch(namesLock),
        relay::health);
  }
}
