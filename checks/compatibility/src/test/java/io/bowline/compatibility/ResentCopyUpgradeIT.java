// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.repair.engine.GroupResender;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.Servers;
import io.bowline.transport.TopicSpec;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Consumers of the last release treat resent copies as today's do. */
@Tag("long")
final class ResentCopyUpgradeIT {
  private final String topic = "copies-" + UUID.randomUUID().toString().substring(0, 8);

  @ParameterizedTest
  @ValueSource(strings = {"kafka", "rabbitmq", "rocketmq"})
  void otherGroupsSkipACopyAndItsOwnGroupAppliesItsTagFilter(String kind) throws Exception {
    String lastRelease = LastRelease.classPath();
    BrokerServer broker =
        switch (kind) {
          case "kafka" -> Servers.kafka();
          case "rabbitmq" -> Servers.rabbitmq();
          default -> Servers.rocketmq();
        };
    try (BrokerServer server = LocalPostgres.startNew();
        HikariDataSource database = new HikariDataSource();
        Bowline bowline = Patience.connect(broker.address());
        ServiceProcesses readers = new ServiceProcesses(TaggedReaders.class, broker, server)) {
      database.setJdbcUrl(server.address());
      JdbcSchema.of(database).create();
      try (Connection connection = database.getConnection();
          Statement statement = connection.createStatement()) {
        statement.execute("create table calls (what text)");
        bowline
            .admin()
            .ensure(TopicSpec.of(topic).lanes(1).groups(topic + "-billing", topic + "-mail"));
        sendTwoCopiesAndAnOrder(bowline);

        Process process = readers.start(lastRelease, topic, "released");
        List<String> last = List.of("billing last paid", "mail last paid");
        Patience.until("the last order", () -> readCalls(statement).containsAll(last));
        ServiceProcesses.leave(process);

        assertEquals(
            List.of("billing last paid", "billing wanted paid", "mail last paid"),
            readCalls(statement));
      }
    }
  }

  /** They have one key, so the order is handled after the copies. */
  private void sendTwoCopiesAndAnOrder(Bowline bowline) {
    try (GroupResender resender = new GroupResender(bowline::producer, topic, topic + "-billing");
        ReliableProducer shop = bowline.producer("shop").open()) {
      resender.send(order("wanted", "paid")).join();
      resender.send(order("unwanted", "cancelled")).join();
      shop.send(order("last", "paid")).join();
    }
  }

  private Message order(String id, String tag) {
    return Message.to(topic).key("anna").id(id).tag(tag).text(id);
  }

  private static List<String> readCalls(Statement statement) {
    try (ResultSet rows = statement.executeQuery("select what from calls order by what")) {
      List<String> calls = new ArrayList<>();
      while (rows.next()) {
        calls.add(rows.getString(1));
      }
      return calls;
    } catch (SQLException failure) {
      throw new IllegalStateException(failure);
    }
  }
}
