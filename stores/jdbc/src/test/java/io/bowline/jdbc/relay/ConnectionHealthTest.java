// SPDX-License-Identifier: Apache-2.0
package io.bowline.jdbc.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.bowline.Bowline;
import io.bowline.consumer.Health;
import io.bowline.consumer.Health.Status;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.consumer.engine.ReceiveEngine;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.jdbc.TestDatabases;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.testkit.Patience;
import io.bowline.transport.TopicSpec;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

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
    AtomicReference<Health> last = new AtomicReference<>();
    Patience.until(
        "it is " + status,
        () -> last.updateAndGet(_ -> bowline.health()).status() == status,
        last::get);
    return Objects.requireNonNull(last.get());
  }

  @Test
  void aRelayWithoutItsTablesIsReportedBesideAHealthyConsumer() {
    bowline.consumer("orders", "billing").start(_ -> {});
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
    bowline.consumer("orders", "billing").start(_ -> {});

    assertEquals(List.of(), awaitStatus(Status.UP).reasons());
  }

  @Test
  void theWorstPartGivesTheStatusAndTheFirstReason() {
    CountDownLatch release = new CountDownLatch(1);
    bowline.consumer("orders", "billing").start(_ -> {}).pause("a test");
    bowline
        .consumer("orders", "shipping")
        .stuckAfter(Duration.ofMillis(100))
        .start(_ -> release.await());
    bowline.producer("shop").open().send(Message.to("orders").text("1")).join();
    try {
      Health health = awaitStatus(Status.STUCK);

      assertTrue(health.reason().startsWith("Consumer shipping of orders: "), health::reason);
      assertTrue(health.reason().contains("Consumer billing of orders: "), health::reason);
    } finally {
      release.countDown();
    }
  }

  /** Ends the polling thread of a group: it is interrupted, and has no memory to log that. */
  private static void killPollingThread(String group) throws InterruptedException {
    Thread polling =
        Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> thread.getName().contains("bowline-poll-" + group))
            .findFirst()
            .orElseThrow();
    AppenderBase<ILoggingEvent> outOfMemory =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (Thread.currentThread().equals(polling) && event.getLevel().equals(Level.WARN)) {
              throw new OutOfMemoryError("of the test");
            }
          }
        };
    outOfMemory.start();
    Logger log = (Logger) LoggerFactory.getLogger(ReceiveEngine.class);
    log.addAppender(outOfMemory);
    try {
      polling.interrupt();
      polling.join(Patience.limit().toMillis());
    } finally {
      log.detachAppender(outOfMemory);
    }
  }

  @Test
  void aDeadConsumerStaysStuckUntilItIsClosedEvenIfNothingRefersToIt() throws Exception {
    String group = "dying-" + UUID.randomUUID();
    bowline.consumer("orders", "billing").start(_ -> {});
    var dead = new WeakReference<>(bowline.consumer("orders", group).start(_ -> {}));
    killPollingThread(group);

    assertFalse(
        Patience.holdsWithin(
            Duration.ofSeconds(1),
            () -> {
              System.gc();
              return bowline.health().status() != Status.STUCK;
            }));
    Objects.requireNonNull(dead.get()).close();
    awaitStatus(Status.UP);
  }

  @Test
  void closedConsumersAreLeftOutAndNothingRunningIsNotUp() {
    ReliableConsumer billing = bowline.consumer("orders", "billing").start(_ -> {});
    ReliableConsumer shipping = bowline.consumer("orders", "shipping").start(_ -> {});

    billing.close();
    awaitStatus(Status.UP);
    shipping.close();
    assertEquals(Status.DEGRADED, bowline.health().status());
    bowline.close();
    assertEquals(Status.CLOSED, bowline.health().status());
  }
}
