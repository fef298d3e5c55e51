// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/**
 * The service starts on an empty database with the manual's addresses and rights. Flyway has the
 * login {@code migrator}, and the service the login {@code shop}, which may create no table.
 */
final class DatabaseSettingsIT {
  private static final String PAGE = Manual.page("operation/stores.md");
  private static final String BASELINE = "spring.flyway.baseline-on-migrate=true";
  private static final int REPLICAS = 4;

  @Test
  void theRecommendedSettingsWorkOnPostgres(@TempDir Path grants) throws IOException, SQLException {
    try (BrokerServer server = LocalPostgres.startNew()) {
      execute(
          server,
          "create role migrator login",
          "create role shop login",
          "create database shop owner migrator");
      assertServiceWorks(server, "--spring.flyway.locations=" + writeGrants(grants));
    }
  }

  @Test
  void flywayTakesOverTheTablesThatTheServiceHasCreated(@TempDir Path grants)
      throws IOException, SQLException {
    try (BrokerServer server = LocalPostgres.startNew()) {
      execute(
          server,
          "create role migrator login",
          "create role shop login",
          "create database shop owner shop");
      DataSource own = new DriverManagerDataSource(shopAddress(server), "shop", "");
      new ResourceDatabasePopulator(new ClassPathResource("db/migration/V1__shop.sql"))
          .execute(own);
      JdbcSchema.of(own).create();

      new JdbcTemplate(new DriverManagerDataSource(shopAddress(server), "postgres", ""))
          .execute(Manual.sql(PAGE, "reassign owned"));

      assertTrue(PAGE.contains("`" + BASELINE + "`"));
      assertServiceWorks(
          server, "--spring.flyway.locations=" + writeGrants(grants), "--" + BASELINE);
    }
  }

  @Test
  void replicasThatStartTogetherCanAllRunTheGrants(@TempDir Path grants) throws Exception {
    ExecutorService replicas = Executors.newFixedThreadPool(REPLICAS);
    try (BrokerServer server = LocalPostgres.startNew()) {
      execute(
          server,
          "create role migrator login",
          "create role shop login",
          "create database shop owner migrator");
      String[] locations = writeGrants(grants).replace("{vendor}", "postgresql").split(",", -1);
      Callable<Boolean> start =
          () ->
              Flyway.configure()
                  .dataSource(shopAddress(server), "migrator", "")
                  .locations(locations)
                  .load()
                  .migrate()
                  .success;

      for (Future<Boolean> started : replicas.invokeAll(Collections.nCopies(20, start))) {
        assertTrue(started.get());
      }
    } finally {
      replicas.shutdownNow();
    }
  }

  /** Saves the manual's {@code afterMigrate.sql} in a folder, and returns Flyway's locations. */
  private static String writeGrants(Path folder) throws IOException {
    Files.writeString(
        folder.resolve("afterMigrate.sql"),
        String.join(
            "\n",
            Manual.sql(PAGE, "select pg_advisory"),
            String.join("\n", JdbcSchema.grants().forService("shop")),
            "grant select, insert, update on customer, product, invoice to shop;",
            "grant usage on sequence invoice_id to shop;"));
    return "classpath:db/migration,classpath:bowline/tables/{vendor},filesystem:" + folder;
  }

  private static String shopAddress(BrokerServer server) {
    return server.address().replaceFirst("/\\w+\\?user=\\w+", "/shop?tcpKeepAlive=true");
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
    String address = shopAddress(server);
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
