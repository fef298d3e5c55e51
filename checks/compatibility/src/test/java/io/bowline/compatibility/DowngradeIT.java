// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.jdbc.DurableProducer;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.retrystore.StoredKeys;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalKafka;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.transport.TopicSpec;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A service goes back to the last release while messages wait in each place that can hold them. */
@Tag("long")
final class DowngradeIT {
  private static final List<String> KEYS = List.of("outbox", "file");

  private final String topic = "downgrade-" + UUID.randomUUID();
  private final BrokerServer broker = LocalKafka.startNew();
  private final BrokerServer server = LocalPostgres.startNew();
  private final HikariDataSource database = new HikariDataSource();
  private final ServiceProcesses released =
      new ServiceProcesses(ResumingService.class, broker, server);

  @AfterEach
  void close() {
    released.close();
    database.close();
    server.close();
    broker.close();
  }

  @Test
  void theLastReleaseHandlesWhatWaitsOnceAndInOrder() throws Exception {
    String lastRelease = LastRelease.classPath();
    createTables();
    leaveMessagesWaiting();

    query("delete from failing returning number");
    Process service = released.start(lastRelease, topic, "old");

    Patience.until("all is handled", () -> handled("%").size() >= 6, () -> handled("%"));
    ServiceProcesses.leave(service);
    for (String key : KEYS) {
      assertEquals(List.of(1, 2, 3), handled(key), key);
    }
  }

  /** Number 1 of each key waits in the retry store, 2 at the broker, and 3 with its sender. */
  private void leaveMessagesWaiting() throws Exception {
    JdbcOutbox outbox = JdbcOutbox.in(database, "shop");
    Files.createDirectories(ResumingService.durableFile(topic).getParent());
    var file = DurableProducer.at(ResumingService.durableFile(topic), "kiosk");
    try (Bowline bowline = Patience.connect(broker.address());
        DurableProducer durable = file.open(() -> Patience.connect(broker.address()))) {
      bowline.admin().ensure(TopicSpec.of(topic).lanes(4).groups(UpgradedService.group(topic)));
      OutboxRelay.of(outbox, bowline.producer("shop")).start();
      var store = JdbcRetryStore.in(database);
      var consumer =
          FailingConsumer.builder(bowline, topic)
              .retryStore(store, Duration.ZERO)
              .start(FailingConsumer.handler(database, "new"));
      append(outbox, 1);
      durable.send(message("file", 1));
      StoredKeys stored = store.keys(topic, UpgradedService.group(topic));
      Patience.until("both keys are stored", () -> stored.summary().keys() == 2, stored::summary);
      consumer.close(Patience.limit());

      append(outbox, 2);
      durable.send(message("file", 2));
      Patience.until(
          "both are sent", () -> outbox.pending().rows() + durable.pending().rows() == 0);
    }
    append(outbox, 3);
    try (DurableProducer durable = file.open(DowngradeIT::failToConnect)) {
      durable.send(message("file", 3));
    }
  }

  private static Bowline failToConnect() {
    throw new IllegalStateException("the broker is away");
  }

  private void append(JdbcOutbox outbox, int number) throws Exception {
    outbox.inTransaction(connection -> outbox.append(connection, message("outbox", number)));
  }

  private Message message(String key, int number) {
    return Message.to(topic).key(key).text("" + number);
  }

  private void createTables() throws SQLException {
    database.setJdbcUrl(server.address());
    JdbcSchema.of(database).create();
    FailingConsumer.createTables(database);
    query("insert into failing values (1) returning number");
  }

  private List<Integer> handled(String keyPattern) {
    return query(
        "select number from attempts where not failed and message_key like '%s' order by place"
            .formatted(keyPattern));
  }

  private List<Integer> query(String sql) {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      List<Integer> numbers = new ArrayList<>();
      while (rows.next()) {
        numbers.add(rows.getInt(1));
      }
      return numbers;
    } catch (SQLException failure) {
      throw new AssertionError(sql, failure);
    }
  }
}
