// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.consumer.ReliableConsumer;
import io.bowline.jdbc.JdbcRetryStore;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.retrystore.RetryStore;
import io.bowline.retrystore.StoredKeys;
import io.bowline.retrystore.StoredMessage;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A group on the classes of the last release gets a retry store and gives it up again, one member
 * after the other and by way of {@code drainRetryStore}, while a message of each key fails.
 */
@Tag("long")
final class RetryStoreUpgradeIT {
  private static final int KEYS = 12;
  private static final String SUCCESSES =
      "select message_key, number, min(place) as place from attempts where not failed"
          + " group by message_key, number";
  private static final String OVERTAKEN =
      "select count(*) from (select number, row_number() over (partition by message_key"
          + " order by place) as turn from ("
          + SUCCESSES
          + ") successes) turns where number <> turn";

  private final BrokerServer broker = Servers.kafka();
  private final BrokerServer server = LocalPostgres.startNew();
  private final HikariDataSource database = new HikariDataSource();
  private final Bowline bowline = Patience.connect(broker.address());
  private final ReliableProducer producer = bowline.producer("shop").open();
  private final ServiceProcesses members =
      new ServiceProcesses(FailingConsumer.class, broker, server);
  private String topic = "";
  private int rounds;

  @AfterEach
  void close() {
    members.close();
    bowline.close();
    database.close();
    server.close();
  }

  @Test
  void nothingIsLostOrOvertakenOnTheWayThereAndBack() throws Exception {
    prepare();
    RetryStore store = JdbcRetryStore.in(database);
    StoredKeys stored = store.keys(topic, UpgradedService.group(topic));

    Process before = members.start(LastRelease.classPath(), topic, "before");
    sendRound();
    awaitAllHandled();
    FailingConsumer.builder(bowline, topic)
        .drainRetryStore(store)
        .start(FailingConsumer.handler(database, "draining"));
    ask("insert into failing values (2) returning number");
    sendRound();
    sendRound();
    Patience.until("the draining member has retried", () -> attempts("draining") >= 3 * KEYS);
    assertEquals(0, stored.summary().keys(), "stored beside a member without the store");
    ServiceProcesses.leave(before);

    ReliableConsumer storing =
        FailingConsumer.builder(bowline, topic)
            .retryStore(store, Duration.ZERO)
            .start(FailingConsumer.handler(database, "storing"));
    Patience.until("keys are stored", () -> stored.summary().keys() > 0, stored::summary);
    storing.close(Patience.limit());

    String key = stored.waiting(1).getFirst().key().orElseThrow();
    sendRound();
    Patience.until(
        "the draining member has stored the later messages",
        () -> ids(stored.messages(key, Integer.MAX_VALUE)) == rounds - 1,
        stored::summary);
    ask("delete from failing returning number");
    Patience.until("the store is empty", () -> stored.summary().keys() == 0, stored::summary);

    members.start(LastRelease.classPath(), topic, "after");
    Patience.until(
        "the released member takes part",
        () -> {
          sendRound();
          return attempts("after") > 0;
        });
    awaitAllHandled();
    assertEquals(0, ask(OVERTAKEN), "first successes out of order");
  }

  @Test
  void aReleasedMemberSharesTheStoreWithANewOne() throws Exception {
    prepare();
    RetryStore store = JdbcRetryStore.in(database);
    StoredKeys stored = store.keys(topic, UpgradedService.group(topic));
    ask("insert into failing values (1) returning number");
    try (ServiceProcesses storing =
        new ServiceProcesses(FailingConsumer.Storing.class, broker, server)) {
      Process before = storing.start(LastRelease.classPath(), topic, "before");
      sendRound();
      Patience.until("all keys are stored", () -> stored.summary().keys() == KEYS, stored::summary);
      FailingConsumer.builder(bowline, topic)
          .retryStore(store, Duration.ZERO)
          .start(FailingConsumer.handler(database, "today"));
      Patience.until("the new member retries them", () -> attempts("today") >= KEYS);
      sendRound();
      sendRound();
      Patience.until("all wait", () -> stored.summary().messages() >= 3L * KEYS, stored::summary);
      ask("delete from failing returning number");
      awaitAllHandled();
      ServiceProcesses.leave(before);
    }
    assertEquals(0, ask(OVERTAKEN), "first successes out of order");
  }

  private void prepare() throws SQLException {
    topic = "retry-store-" + UUID.randomUUID();
    bowline.admin().ensure(TopicSpec.of(topic).lanes(4).groups(UpgradedService.group(topic)));
    database.setJdbcUrl(server.address());
    JdbcSchema.of(database).create();
    FailingConsumer.createTables(database);
  }

  /** Sends the next number of each key. */
  private void sendRound() {
    String number = "" + ++rounds;
    List<Message> round =
        IntStream.range(0, KEYS)
            .mapToObj(i -> Message.to(topic).key("k" + i).text(number))
            .toList();
    assertEquals(List.of(), producer.sendAll(round).join().unconfirmed());
  }

  private void awaitAllHandled() {
    String handled = "select count(*) from (" + SUCCESSES + ") successes";
    Patience.until(
        "all is handled", () -> ask(handled) == (long) KEYS * rounds, () -> ask(handled));
  }

  private static long ids(List<StoredMessage> rows) {
    return rows.stream().map(row -> row.content().id()).distinct().count();
  }

  private long attempts(String member) {
    return ask("select count(*) from attempts where member = '" + member + "'");
  }

  private long ask(String question) {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(question)) {
      return row.next() ? row.getLong(1) : -1;
    } catch (SQLException failure) {
      throw new AssertionError(question, failure);
    }
  }
}
