// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.bowline.jdbc.JdbcSchema;
import io.bowline.testkit.Patience;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A service whose database answers, and lacks Bowline's tables. */
final class MissingTablesTest {
  private static final String ACTUATOR = "org.springframework.boot.actuate";
  private static final String SPRING_TEST = "org.springframework.test.context";

  private final String name = "tables-" + UUID.randomUUID();

  @EnableAutoConfiguration(
      excludeName = {
        "org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration",
        "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration"
      })
  static class Service {
    final List<String> billed = new CopyOnWriteArrayList<>();

    @BowlineListener(topic = "orders", group = "billing", deadLetters = "dead", inbox = true)
    void bill(String order) {
      billed.add(order);
    }

    @Bean
    @ConditionalOnProperty("migrates")
    ApplicationRunner migration(DataSource database) {
      return _ -> JdbcSchema.of(database).create();
    }

    @Bean
    @ConditionalOnProperty("old-tables")
    InitializingBean migrationWithoutLaneNumbers(DataSource database) {
      return () -> {
        JdbcSchema.of(database).create();
        new JdbcTemplate(database).execute("drop table bowline_outbox_number");
      };
    }
  }

  private ConfigurableApplicationContext start(String setting, String... absentPackages) {
    SpringApplication application = new SpringApplication(Service.class);
    application.setRegisterShutdownHook(false);
    application.setResourceLoader(
        new DefaultResourceLoader(new FilteredClassLoader(absentPackages)));
    return application.run(
        "--spring.application.name=shop",
        "--spring.datasource.url=jdbc:h2:mem:" + name,
        "--bowline.database.tables=ids", // so that the needed ones are not created
        "--bowline.address=memory://" + name,
        "--bowline.topics[0].name=orders",
        "--bowline.topics[0].groups=billing",
        "--bowline.topics[0].dead-letters=dead",
        "--bowline.outbox.name=" + name,
        setting);
  }

  private static ReadinessState readiness(ConfigurableApplicationContext context) {
    return context.getBean(ApplicationAvailability.class).getReadinessState();
  }

  private static void assertWorks(ConfigurableApplicationContext context) {
    Patience.until("it is ready", () -> readiness(context) == ReadinessState.ACCEPTING_TRAFFIC);
    new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
        .executeWithoutResult(
            _ -> context.getBean(TransactionalOutbox.class).append("orders", "anna", "1"));
    Patience.until("it is billed", () -> context.getBean(Service.class).billed.contains("1"));
  }

  private static void assertWaitsForTables(ConfigurableApplicationContext context) {
    assertEquals(ReadinessState.REFUSING_TRAFFIC, readiness(context));
    MessagingComponents parts = context.getBean(MessagingComponents.class);
    Patience.until(
        "each part has been tried",
        () -> parts.pendingStarts().stream().allMatch(one -> one.lastFailure().isPresent()));
    assertThat(ServiceHealthAggregator.of(parts).details().values())
        .hasSize(2)
        .allSatisfy(part ->
            assertThat(part.toString())
                .contains("NOT STARTED", "schema-h2.sql", "bowline.create-tables=always"));
    JdbcSchema.of(context.getBean(DataSource.class)).create();
    assertWorks(context);
  }

  @Test
  void aRunnerMayCreateThem() {
    try (ConfigurableApplicationContext context = start("--migrates=true", ACTUATOR, SPRING_TEST)) {
      assertWorks(context);
    }
  }

  @Test
  void theStartOfAnOutboxFailsIfNothingCouldReportThatItIsNotReady() {
    assertThat(
            assertThrows(
                RuntimeException.class, () -> start("--none", ACTUATOR, SPRING_TEST).close()))
        .hasMessageContainingAll(
            "bowline_outbox", "schema-h2.sql", "create-tables=always", "create-tables=never");
  }

  @Test
  void theTableForKeptMessagesIsNeededUnlessNoneAreKept() {
    assertThat(
            assertThrows(
                RuntimeException.class,
                () -> start("--old-tables=true", ACTUATOR, SPRING_TEST).close()))
        .hasMessageContainingAll("bowline_outbox_number", "schema-h2.sql");
    String keepsNothing =
        "--spring.application.json={\"old-tables\": true, \"bowline.outbox.keep-sent\": \"0\"}";
    try (ConfigurableApplicationContext context = start(keepsNothing, ACTUATOR, SPRING_TEST)) {
      assertWorks(context);
    }
  }

  @Test
  void aServiceThatNamesAMigrationWaitsForIt() {
    try (ConfigurableApplicationContext context =
        start("--bowline.create-tables=never", ACTUATOR, SPRING_TEST)) {
      assertWaitsForTables(context);
    }
  }

  @Test
  void aTestMayCreateThemAfterTheStart() {
    try (ConfigurableApplicationContext context = start("--none", ACTUATOR)) {
      assertWaitsForTables(context);
    }
  }

  @Test
  void aServiceWithActuatorIsNotReadyUntilTheyExist() {
    try (ConfigurableApplicationContext context = start("--none", SPRING_TEST)) {
      assertWaitsForTables(context);
    }
  }
}
