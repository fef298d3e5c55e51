// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.Bowline;
import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@link Bowline#health}, with consumers and with the relay of a real outbox. */
final class ConnectionHealthTest {
  private final Bowline bowline = Bowline.connect("memory://" + UUID.randomUUID());
  private final DataSource database = TestDatabases.h2();

  @BeforeEach
  void createTopic() {
    bowline.admin().ensure(TopicSpec.of("orders").lanes(1).groups("billing", "shipping"));
  }

  @AfterEach
  void close() {
    bowline.close();
  }

  private void startRelay() {
    OutboxRelay.of(JdbcOutbox.in(database, "shop"), bowline.producer("shop")).start();
  }

  private Health awaitStatus(Status status) {
    Patience.until("it is " + status, () -> bowline.health().status() == status, bowline::health);
    return bowline.health();
  }

  @Test
  void aRelayWithoutItsTablesIsReportedBesideAHealthyConsumer() {
    bowline.consumer("orders", "billing").start(message -> {});
    awaitStatus(Status.UP);

    startRelay();
    Health health = bowline.health();
    assertEquals(Status.DEGRADED, health.status());
    assertTrue(health.reason().startsWith("Relay of outbox shop: "), health::reason);
  }

  @Test
  void workingConsumersAndRelaysAreUpWithoutReasons() {
    JdbcSchema.of(database).create();
    startRelay();
    bowline.consumer("orders", "billing").start(message -> {});

    assertEquals(List.of(), awaitStatus(Status.UP).reasons());
  }

  @Test
  void theWorstPartGivesTheStatusAndTheFirstReason() {
    CountDownLatch release = new CountDownLatch(1);
    bowline.consumer("orders", "billing").start(message -> {}).pause("a test");
    bowline
        .consumer("orders", "shipping")
        .stuckAfter(Duration.ofMillis(100))
        .start(message -> release.await());
    bowline.producer("shop").open().send(Message.to("orders").text("1")).join();
    try {
      Health health = awaitStatus(Status.STUCK);

      assertTrue(health.reason().startsWith("Consumer shipping of orders: "), health::reason);
      assertTrue(health.reason().contains("Consumer billing of orders: "), health::reason);
    } finally {
      release.countDown();
    }
  }

  @Test
  void closedConsumersAreLeftOutAndNothingRunningIsNotUp() {
    ReliableConsumer billing = bowline.consumer("orders", "billing").start(message -> {});
    ReliableConsumer shipping = bowline.consumer("orders", "shipping").start(message -> {});

    billing.close();
    awaitStatus(Status.UP);
    shipping.close();
    assertEquals(Status.DEGRADED, bowline.health().status());
    bowline.close();
    assertEquals(Status.CLOSED, bowline.health().status());
  }
}
