// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.scheduled;

import static io.bowline.jdbc.scheduled.ScheduleFixture.FUTURE;
import static io.bowline.jdbc.scheduled.ScheduleFixture.PAST;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.jdbc.engine.sql.runner.JdbcTransactionRunner;
import io.bowline.outbox.OutboxHealth;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.OutboxRelayBuilder;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.Outgoing;
import io.bowline.transport.TopicSpec;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Relays send scheduled messages from an outbox in H2 to a broker in memory. */
final class ScheduledRelayTest {
  private final InMemoryBroker broker = InMemoryBroker.named("scheduled-" + UUID.randomUUID());
  private final Bowline bowline = Bowline.connect(broker.address());
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final DataSource database = TestDatabases.h2();
  private final ScheduleFixture fixture = new ScheduleFixture(database);

  ScheduledRelayTest() {
    JdbcSchema.of(database).create();
    bowline.admin().ensure(TopicSpec.of("beans").lanes(1));
  }

  @AfterEach
  void close() {
    bowline.close();
  }

  /** On an object of its own, which has scheduled nothing. */
  private OutboxRelayBuilder relay() {
    return OutboxRelay.of(fixture.through(database), bowline.producer(fixture.outbox.name()))
        .metrics(meters);
  }

  private List<String> sent() {
    return broker.stored("beans").stream().map(Outgoing::messageId).toList();
  }

  private double gauge(String name) {
    return meters.get("bowline.outbox." + name).gauge().value();
  }

  @Test
  void aMessageIsSentWhenItIsDueAndNotBefore() throws Exception {
    relay().start();
    Instant due = Instant.now().plusSeconds(1);
    fixture.schedule(FUTURE, List.of("k-future"));
    fixture.schedule(PAST, List.of("k-past"));
    fixture.schedule(due, List.of("k-soon"));
    Patience.until("it is sent", () -> sent().contains("k-soon"));
    assertFalse(Instant.now().isBefore(due));
    assertEquals(List.of("k-past", "k-soon"), sent());
  }

  @Test
  void appendedAndScheduledMessagesKeepTheirTags() throws Exception {
    fixture.outbox.inTransaction(connection -> {
      fixture.outbox.append(connection, ScheduleFixture.message("k-1").tag("order.new"));
      fixture.outbox.schedule(connection, ScheduleFixture.message("k-2").tag("order.due"), PAST);
      return true;
    });
    relay().start();
    Patience.until("both are sent", () -> sent().size() == 2);
    assertEquals(
        List.of("order.new", "order.due"),
        broker.stored("beans").stream().map(Outgoing::tag).toList());
  }

  @Test
  void anOverdueMessageShowsInHealthAndMetricsUntilItIsSent() throws Exception {
    fixture.schedule(PAST, List.of("k-1", "k-2"));
    try (Connection connection = fixture.begin()) {
      assertTrue(fixture.outbox.cancel(connection, "k-1"));
      OutboxRelay relay = relay().warnAfter(Duration.ofMillis(1)).start();
      Patience.until("it is reported", () -> isOverdue(relay.health()), relay::health);
      assertEquals(OutboxHealth.Status.DEGRADED, relay.health().status());
      assertTrue(gauge("overdue") > 0);
      Patience.until("they are counted", () -> gauge("scheduled") == 2);
      connection.rollback();
      Patience.until("both are sent", () -> sent().size() == 2);
      Patience.until("it is over", () -> !isOverdue(relay.health()) && gauge("overdue") == 0);
    }
  }

  @Test
  void withoutItsTableARelaySendsOrdinaryMessagesAndNamesTheScript() throws Exception {
    new JdbcTransactionRunner(database)
        .run("A test", t -> t.update("drop table bowline_outbox_scheduled"));
    fixture.outbox.inTransaction(c -> fixture.outbox.append(c, ScheduleFixture.message("k-1")));
    OutboxRelay relay = relay().start();
    List<String> reasons =
        List.of(
            "Scheduled messages are not released, since table bowline_outbox_scheduled cannot be"
                + " read: run the statements of bowline/scheduled-h2.sql");
    Patience.until("it is named", () -> relay.health().reasons().equals(reasons), relay::health);
    Patience.until("it is sent", () -> sent().contains("k-1"));
    JdbcSchema.of(database).create();
    Patience.until("it is over", () -> relay.health().reasons().isEmpty(), relay::health);
  }

  private static boolean isOverdue(OutboxHealth health) {
    return health.reasons().stream().anyMatch(reason -> reason.contains("is overdue by"));
  }
}
