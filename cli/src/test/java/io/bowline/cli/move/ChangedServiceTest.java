// SPDX-License-Identifier: Apache-2.0
package io.bowline.cli.move;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.Bowline;
import io.bowline.consumer.Handler;
import io.bowline.consumer.Health;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.DurableProducerBuilder;
import io.bowline.jdbc.JdbcInbox;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.outbox.engine.store.TestOutboxNames;
import io.bowline.producer.ReliableProducer;
import io.bowline.retry.Retry;
import io.bowline.testkit.Patience;
import io.bowline.testkit.memory.InMemoryBroker;
import io.bowline.transport.TopicSpec;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.h2.jdbcx.JdbcConnectionPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** A service starts with another address, name or setting on the database that it has used. */
@Isolated // commands that run at the same time configure the log
final class ChangedServiceTest {
  private static final TopicSpec ORDERS = TopicSpec.of("orders").lanes(1);
  private static final Message ORDER = Message.to("orders").key("anna").text("order");

  private final String run = UUID.randomUUID().toString();
  private final String realAddress = "identified://real?cluster=real" + run;
  private final String memoryAddress = "memory://" + run;
  private final JdbcConnectionPool database =
      JdbcConnectionPool.create("jdbc:h2:mem:" + run, "", "");
  private final Bowline real = Bowline.connect(realAddress);
  private final Bowline memory = Bowline.at(memoryAddress).acceptBrokerChange(true).connect();
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.bowline");
  private final Level levelBefore = logger.getLevel();
  private final ListAppender<ILoggingEvent> logged = new ListAppender<>();

  @BeforeEach
  void prepare() {
    JdbcSchema.of(database).create();
    real.admin().ensure(ORDERS);
    memory.admin().ensure(ORDERS);
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    logger.addAppender(logged);
    logger.setLevel(Level.WARN);
  }

  @AfterEach
  void close() {
    logger.detachAppender(logged);
    logger.setLevel(levelBefore);
    memory.close();
    real.close();
    database.dispose();
  }

  private List<String> awaitWarnings(String part) {
    Patience.until("the log says " + part, () -> logged.list.toString().contains(part));
    return logged.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .filter(line -> line.contains(part))
        .toList();
  }

  private void awaitHeld(Supplier<Object> health) {
    String brokers = "on identified://real, and this instance uses " + memoryAddress;
    awaitWarnings(brokers);
    Patience.until("health names both brokers", () -> health.get().toString().contains(brokers));
  }

  private JdbcOutbox useOutbox(String name) throws Exception {
    JdbcOutbox outbox = JdbcOutbox.in(database, name).scheduling();
    outbox.inTransaction(connection -> outbox.append(connection, ORDER));
    try (OutboxRelay relay = OutboxRelay.of(outbox, real.producer("shop")).start()) {
      Patience.until("it is sent", () -> outbox.pending().rows() == 0, relay::health);
    }
    return outbox;
  }

  private JdbcRetryStore storeFailedOrder() {
    JdbcRetryStore store = JdbcRetryStore.in(database);
    try (ReliableProducer producer = real.producer("shop").open();
        ReliableConsumer failing =
            real.consumer("orders", "billing")
                .retry(Retry.forever())
                .retryStore(store, Duration.ZERO)
                .start(_ -> {
                  throw new IllegalStateException("the partner is down");
                })) {
      producer.send(ORDER).join();
      Patience.until("it is stored", () -> countStored(store) == 1, failing::health);
    }
    return store;
  }

  private static long countStored(JdbcRetryStore store) {
    return store.keys("orders", "billing").summary().messages();
  }

  @Test
  void aRelayInMemoryTakesNothingFromTheOutboxOfARealBroker() throws Exception {
    JdbcOutbox outbox = useOutbox("shop");
    outbox.inTransaction(connection -> outbox.append(connection, ORDER));
    outbox.inTransaction(connection -> outbox.schedule(connection, ORDER, Instant.now()));

    try (OutboxRelay relay = OutboxRelay.of(outbox, memory.producer("shop")).start()) {
      awaitHeld(relay::health);
    }

    assertEquals(1, outbox.pending().rows());
    assertEquals(1, outbox.scheduled(10).size());
  }

  @Test
  void aConsumerInMemoryTakesNothingFromTheRetryStoreOfARealBroker() {
    JdbcRetryStore store = storeFailedOrder();
    try (ReliableConsumer consumer =
        memory.consumer("orders", "billing").drainRetryStore(store).start(_ -> {})) {
      awaitHeld(consumer::health);
    }
    assertEquals(1, countStored(store));
  }

  @Test
  void anInboxAloneHoldsNoConsumerInMemory() {
    try (JdbcInbox inbox = JdbcInbox.in(database, "billing").open()) {
      Handler handler = inbox.handler((_, _) -> {});
      real.consumer("orders", "billing").start(handler).close();
      assertEquals(
          Health.Status.UP, memory.consumer("orders", "billing").start(handler).health().status());
    }
  }

  @Test
  void aDurableFileKeepsItsMessagesForAnyRealBroker(@TempDir Path folder) {
    DurableProducerBuilder file = DurableProducer.at(folder.resolve("orders"), "till");
    try (DurableProducer producer = file.open(() -> Bowline.connect(realAddress))) {
      producer.send(ORDER);
      Patience.until("it is sent", () -> producer.pending().rows() == 0);
    }
    try (DurableProducer producer = file.open(() -> Bowline.connect(memoryAddress))) {
      producer.send(ORDER);
      awaitHeld(() -> producer.relay().map(OutboxRelay::health));
    }
    assertEquals(List.of(), InMemoryBroker.named(run).stored("orders"));
    try (DurableProducer producer =
        file.open(() -> Bowline.connect("identified://other?cluster=" + run))) {
      Patience.until("it is sent", () -> producer.pending().rows() == 0);
    }
    assertEquals(1, InMemoryBroker.named(run).stored("orders").size());
  }

  @Test
  void aConsumerWithoutItsRetryStoreAdvisesADrainThatEmptiesIt() {
    JdbcRetryStore store = storeFailedOrder();
    try (JdbcInbox inbox = JdbcInbox.in(database, "billing").open()) {
      Handler handler = inbox.handler((_, _) -> {});
      ReliableConsumer rolledBack = real.consumer("orders", "billing").start(handler);
      assertTrue(
          awaitWarnings("has 1 message in the retry store").getFirst().contains("mode=drain"));
      rolledBack.close();

      real.consumer("orders", "billing").drainRetryStore(store).start(handler);
      Patience.until("the store is empty", () -> countStored(store) == 0);
    }
  }

  @Test
  @Tag("long")
  void aRenamedOutboxNamesTheOneWhoseMessagesAreOverdue() throws Exception {
    useOutbox("drained");
    for (String name : List.of("shop", TestOutboxNames.of("shop", UUID.randomUUID()))) {
      JdbcOutbox outbox = useOutbox(name);
      outbox.inTransaction(connection -> outbox.schedule(connection, ORDER, Instant.now()));
    }
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(
          "update bowline_outbox_scheduled set due_at = due_at - 60000, scheduled_at = scheduled_at"
              + " - 60000");
    }

    OutboxRelay relay =
        OutboxRelay.of(JdbcOutbox.in(database, "store"), real.producer("shop")).start();
    awaitWarnings("Outbox shop, in the database of outbox store");
    relay.close();

    assertEquals(1, awaitWarnings("in the database of outbox store").size());
  }
}
