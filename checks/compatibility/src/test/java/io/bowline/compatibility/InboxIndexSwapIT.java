// SPDX-License-Identifier: Apache-2.0
package io.bowline.compatibility;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.zaxxer.hikari.HikariDataSource;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalPostgres;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The inbox's index is swapped and swapped back, while two versions race for the same messages. */
final class InboxIndexSwapIT {
  private static final String SCRIPT =
      "stores/jdbc/src/main/resources/bowline/index-inbox-by-%s-postgresql.sql";

  private final HikariDataSource database = new HikariDataSource();

  @Test
  void eachMessageTakesEffectOnceBesideAConsumerOfTheLastRelease() throws Exception {
    String lastRelease = LastRelease.classPath();
    try (BrokerServer server = LocalPostgres.startNew();
        database;
        ServiceProcesses services = new ServiceProcesses(RacingConsumer.class, server, server)) {
      database.setJdbcUrl(server.address());
      JdbcSchema.of(database).only("inbox").create();
      execute("create table effects (id text, service text)");
      services.start(lastRelease, "index-swap", "released");
      services.start(System.getProperty("java.class.path"), "index-swap", "today");
      awaitEffectsOfBoth();

      for (String order : List.of("time", "key")) {
        String script = Files.readString(LastRelease.ROOT.resolve(SCRIPT.formatted(order)));
        for (String statement : script.split("\n\n", -1)) {
          execute(statement);
          awaitEffectsOfBoth();
        }
      }

      assertEquals(0, ask("select count(*) - count(distinct id) from effects"), "repeated");
      assertEquals(0, ask("select max(id::int) + 1 - count(*) from effects"), "lost");
    }
  }

  private void awaitEffectsOfBoth() {
    for (String service : List.of("released", "today")) {
      String effects = "select count(*) from effects where service = '" + service + "'";
      long before = ask(effects);
      Patience.until(service + " handles messages", () -> ask(effects) > before + 10);
    }
  }

  private void execute(String sql) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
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
