// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.flyway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.message.BowlineEvent;
import io.bowline.testkit.servers.Servers;
import java.util.Objects;
import java.util.UUID;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A bean reads and publishes while a service first starts on MariaDB. Bowline must create its
 * tables after Flyway's history, but before that bean's transaction.
 */
final class FirstStartWithFlywayIT {
  @BowlineEvent(topic = "openings", key = "shop", type = "shop.opened")
  record ShopOpened(String shop) {}

  @EnableAutoConfiguration
  static class Service {}

  static class FirstData {
    FirstData(TransactionTemplate transactions, JdbcTemplate jdbc, ApplicationContext context) {
      transactions.executeWithoutResult(_ -> {
        jdbc.queryForList("select * from flyway_schema_history");
        context.publishEvent(new ShopOpened("north"));
      });
    }
  }

  @DependsOn({"ownMigration", "bowlineTables"})
  static class FirstDataAfterTables extends FirstData {
    FirstDataAfterTables(
        TransactionTemplate transactions, JdbcTemplate jdbc, ApplicationContext context) {
      super(transactions, jdbc, context);
    }
  }

  @DependsOn("ownMigration")
  static class FirstDataAfterMigration extends FirstData {
    FirstDataAfterMigration(
        TransactionTemplate transactions, JdbcTemplate jdbc, ApplicationContext context) {
      super(transactions, jdbc, context);
    }
  }

  /** A migration that Spring Boot does not know of. */
  static class OwnFlyway {
    @Bean
    Object ownMigration(DataSource database) {
      return Flyway.configure().dataSource(database).load().migrate();
    }
  }

  @Test
  void theTablesFollowTheMigrationsOfSpringBoot() {
    assertStartStoresEvent(true, FirstData.class);
  }

  @Test
  void afterAMigrationOfTheApplicationTheErrorNamesARemedyThatWorks() {
    var failure =
        assertThrows(
            BeanCreationException.class,
            () -> assertStartStoresEvent(false, OwnFlyway.class, FirstDataAfterMigration.class));
    String error = String.valueOf(Objects.requireNonNull(failure.getCause()).getCause());
    assertTrue(error.contains("@DependsOn(\"bowlineTables\")"), error);

    assertStartStoresEvent(false, OwnFlyway.class, FirstDataAfterTables.class);
  }

  private static void assertStartStoresEvent(boolean bootRunsFlyway, Class<?>... beans) {
    String schema = "first_" + UUID.randomUUID().toString().replace("-", "");
    String server = Servers.mariaDb().address();
    new JdbcTemplate(new DriverManagerDataSource(server)).execute("create schema " + schema);
    try (var context =
        new SpringApplicationBuilder(Service.class)
            .sources(beans)
            .web(WebApplicationType.NONE)
            .run(
                "--spring.config.name=none",
                "--spring.application.name=shop",
                "--spring.datasource.url=" + server.replaceFirst("(:\\d+/)\\w*", "$1" + schema),
                "--spring.flyway.enabled=" + bootRunsFlyway,
                "--bowline.address=memory://" + schema.replace('_', '-'),
                "--bowline.create-tables=always",
                "--bowline.outbox.name=shop",
                "--bowline.outbox.relay.enabled=false")) {
      assertEquals(
          1,
          context.getBean(JdbcTemplate.class).queryForList("select id from bowline_outbox").size());
    }
  }
}
