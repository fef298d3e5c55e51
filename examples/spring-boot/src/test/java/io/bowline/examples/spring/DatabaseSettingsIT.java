// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.bowline.jdbc.JdbcSchema;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.BrokerServer;
import io.bowline.testkit.servers.LocalMariaDb;
import io.bowline.testkit.servers.LocalPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * The service starts on an empty database with the manual's addresses and rights. Flyway has the
 * login {@code migrator}, and the service the login {@code shop}, which may create no table.
 */
final class DatabaseSettingsIT {
  @Test
  void theRecommendedSettingsWorkOnPostgres(@TempDir Path grants) throws IOException, SQLException {
    try (BrokerServer server = LocalPostgres.startNew()) {
      execute(
          server,
          "create role migrator login",
          "create role shop login",
          "create database shop owner migrator");
      Files.writeString(
          grants.resolve("afterMigrate.sql"),
          String.join("\n", JdbcSchema.grants().forService("shop"))
              + "\ngrant select, insert, update on customer, product, invoice to shop;"
              + "\ngrant usage on sequence invoice_id to shop;");
      assertServiceWorks(
          server,
          "--spring.flyway.locations=classpath:db/migration,classpath:bowline/flyway/{vendor},filesystem:"
              + grants);
    }
  }

  @Test
  void theRecommendedSettingsWorkOnMariaDb() throws SQLException {
    try (BrokerServer server = LocalMariaDb.startNew()) {
      execute(
          server,
          "create database shop",
          "create user migrator",
          "create user shop",
          "grant all on shop.* to migrator",
          "grant select, insert, update, delete on shop.* to shop");
      assertServiceWorks(server);
    }
  }

  private static void execute(BrokerServer server, String... statements) {
    JdbcTemplate administrator = new JdbcTemplate(new DriverManagerDataSource(server.address()));
    List.of(statements).forEach(administrator::execute);
  }

  private static void assertServiceWorks(BrokerServer server, String... settings)
      throws SQLException {
    try (var service = start(server, settings)) {
      DataSource pool = service.getBean(DataSource.class);
      DataSource migrations = service.getBean(Flyway.class).getConfiguration().getDataSource();
      assertEquals(Duration.ofSeconds(60), networkTimeout(pool));
      assertEquals(Duration.ZERO, networkTimeout(migrations));

      service.getBean(Orders.class).place("anna", "espresso");

      JdbcTemplate jdbc = new JdbcTemplate(pool);
      String laneNumbers = "bowline_outbox_number where outbox <> ''";
      for (String table : List.of("invoice", "bowline_outbox_sent", laneNumbers)) {
        Patience.until(
            table + " has the order",
            () -> jdbc.queryForList("select 1 from " + table).size() == 1);
      }
      assertFalse(jdbc.queryForList("select 1 from bowline_gap_lane").isEmpty());
    }
  }

  private static ConfigurableApplicationContext start(BrokerServer server, String... settings) {
    String address = server.address().replaceFirst("/\\w+\\?user=\\w+", "/shop?tcpKeepAlive=true");
    Map<String, Object> variables = new HashMap<>(Manual.databaseVariables(address));
    variables.put("SPRING_DATASOURCE_USERNAME", "shop");
    variables.put("SPRING_FLYWAY_USER", "migrator");
    variables.put("BOWLINE_LISTENER_GAPSTORE", "true"); // the default only on a real broker
    variables.put("BROKER_ADDRESS", "memory://" + address.split(":", -1)[1]);
    variables.put("OPERATOR_PASSWORD", "on-call");
    StandardEnvironment environment = new StandardEnvironment();
    String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
    environment
        .getPropertySources()
        .replace(name, new SystemEnvironmentPropertySource(name, variables));
    List<String> arguments = new ArrayList<>(List.of(settings));
    arguments.add("--server.address=127.0.0.1");
    arguments.add("--server.port=0");
    arguments.add("--management.server.address=127.0.0.1");
    arguments.add("--management.server.port=0");
    arguments.add("--spring.datasource.hikari.connection-timeout=" + Patience.limit().toMillis());
    return new SpringApplicationBuilder(BeanShop.class)
        .environment(environment)
        .run(arguments.toArray(String[]::new));
  }

  private static Duration networkTimeout(DataSource database) throws SQLException {
    try (Connection connection = database.getConnection()) {
      return Duration.ofMillis(connection.getNetworkTimeout());
    }
  }
}
