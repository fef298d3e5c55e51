// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.Bowline;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.producer.ReliableProducer;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import io.bowline.testkit.servers.Servers;
import io.bowline.testkit.servers.Signals;
import io.bowline.transport.TopicSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * In a backlog, a member joins, one freezes, one is cut off from the broker, and one leaves.
 * Today's handlers begin ahead of their inbox rows, and are called no more often than the last
 * release's.
 */
final class RepeatedCallsIT {
  private static final int BACKLOG = 1_200;

  @Test
  void onKafka() throws Exception {
    // Only the calls that were frozen are repeated, as in the last release.
    assertEquals(CountingMember.HANDLERS, countRepeatedCalls("kafka", true));
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"kafka", "rabbitmq", "rocketmq"})
  void besideTheLastRelease(String broker) throws Exception {
    int released = countRepeatedCalls(broker, false);
    int today = countRepeatedCalls(broker, true);
    assertTrue(today <= released, today + " calls were repeated, and before " + released);
  }

  private static int countRepeatedCalls(String brokerName, boolean isToday) throws Exception {
    String classPath = isToday ? System.getProperty("java.class.path") : LastRelease.classPath();
    BrokerServer broker =
        switch (brokerName) {
          case "kafka" -> Servers.kafka();
          case "rabbitmq" -> Servers.rabbitmq();
          default -> Servers.rocketmq();
        };
    String timeout =
        switch (brokerName) {
          case "kafka" -> "session.timeout.ms=6000";
          case "rabbitmq" -> "heartbeat=3";
          default -> "invisible=10s";
        };
    Optional<BrokerServer.Proxied> proxied = broker.proxied(); // RocketMQ's server has none
    try (BrokerServer server = LocalPostgres.startNew();
        HikariDataSource database = new HikariDataSource();
        Bowline bowline = Patience.connect(broker.address());
        ServiceProcesses members = new ServiceProcesses(CountingMember.class, broker, server)) {
      database.setJdbcUrl(server.address());
      Story story = new Story(bowline, database, isToday);
      story.run(
          (name, address) ->
              members.start(
                  classPath,
                  address + (address.contains("?") ? "&" : "?") + timeout,
                  story.topic,
                  name),
          broker.address(),
          proxied);
      return story.countRepeatedCalls();
    } finally {
      proxied.ifPresent(one -> one.proxy().thaw());
    }
  }

  private interface Starter {
    Process start(String name, String brokerAddress) throws IOException;
  }

  private static final class Story {
    final String topic = "calls-" + System.nanoTime();
    private final ReliableProducer producer;
    private final HikariDataSource database;
    private final boolean isToday;
    private int sent;

    Story(Bowline bowline, HikariDataSource database, boolean isToday) throws SQLException {
      this.database = database;
      this.isToday = isToday;
      JdbcSchema.of(database).create();
      try (Connection connection = database.getConnection()) {
        connection.createStatement().execute("create table effects (id text)");
      }
      bowline.admin().ensure(TopicSpec.of(topic).lanes(2).groups(topic));
      producer = bowline.producer("shop").open();
    }

    void run(Starter starter, String address, Optional<BrokerServer.Proxied> proxied)
        throws Exception {
      Process first =
          starter.start("first", proxied.map(BrokerServer.Proxied::address).orElse(address));
      awaitFullSpeed("first");
      Process second = starter.start("second", address);
      awaitFullSpeed("second");
      awaitFullSpeed("first");

      first.getOutputStream().write('\n');
      first.getOutputStream().flush();
      awaitInBacklog("the frozen calls are repeated", () -> countRepeatedCalls() > 0);
      assertTrue(Signals.resume(first.pid()));
      awaitFullSpeed("first");
      awaitFullSpeed("second");

      proxied.ifPresent(one -> one.proxy().freeze());
      int before = listCalls("second").size();
      awaitInBacklog(
          "the other goes on for 12 s", () -> listCalls("second").size() > before + 1_200);
      proxied.ifPresent(one -> one.proxy().thaw());
      ServiceProcesses.leave(first);
      Patience.until("all took effect", () -> countEffects("distinct id") == sent);
      ServiceProcesses.leave(second);
      assertEquals(sent, countEffects("id"));
    }

    /** Waits for further calls, which today must have begun ahead of their rows. */
    private void awaitFullSpeed(String member) {
      String mark = isToday ? "ahead " : "behind ";
      int before = listCalls(member).size();
      awaitInBacklog(
          member + " makes calls " + mark,
          () ->
              listCalls(member).stream().skip(before).filter(one -> one.startsWith(mark)).count()
                  > 100);
    }

    private void awaitInBacklog(String description, BooleanSupplier condition) {
      Patience.until(
          description,
          () -> {
            int end = countEffects("id") + BACKLOG;
            IntStream.range(sent, end)
                .mapToObj(n -> producer.send(Message.to(topic).key("key-" + n % 101).text("")))
                .toList()
                .forEach(receipt -> receipt.join());
            sent = Math.max(sent, end);
            return condition.getAsBoolean();
          });
    }

    private List<String> listCalls(String member) {
      try (Stream<String> log = Files.lines(Path.of("target", "upgrade", topic, member + ".log"))) {
        return log.filter(line -> line.startsWith("ahead ") || line.startsWith("behind ")).toList();
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }

    int countRepeatedCalls() {
      List<String> ids =
          Stream.concat(listCalls("first").stream(), listCalls("second").stream())
              .map(line -> line.substring(line.indexOf(' ')))
              .toList();
      return ids.size() - (int) ids.stream().distinct().count();
    }

    private int countEffects(String column) {
      try (Connection connection = database.getConnection();
          ResultSet row =
              connection
                  .createStatement()
                  .executeQuery("select count(" + column + ") from effects")) {
        row.next();
        return row.getInt(1);
      } catch (SQLException failure) {
        throw new AssertionError(failure);
      }
    }
  }
}
