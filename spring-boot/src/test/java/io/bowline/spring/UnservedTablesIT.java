// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.Bowline;
import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.outbox.OutboxRelay;
import io.bowline.spring.outbox.AppendingService;
import io.bowline.testkit.Patience;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.Collections;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A service whose own routing leads appends to a table that the relay does not read. */
final class UnservedTablesIT {
  private static final Message ORDER = Message.to(Shop.TOPIC).key("anna").text("100");

  private final String tenant = "tenant_" + UUID.randomUUID().toString().replace("-", "");

  /** Runs work in the tenant's schema, as Hibernate's multi-tenancy does. */
  private void appendAsTenant(AppendingService service, String database, Runnable work) {
    String select = selectCommand(database);
    AppendingService.commit(
        service.jdbcBean,
        () -> {
          String usual =
              service.jdbc.queryForObject(
                  select.startsWith("use") ? "select schema()" : "select current_schema()",
                  String.class);
          service.jdbc.execute(select + tenant);
          work.run();
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void beforeCompletion() {
                  service.jdbc.execute(select + usual);
                }
              });
        });
  }

  private static String selectCommand(String database) {
    return database.equals("PostgreSQL") ? "set search_path = " : "use ";
  }

  /** Creates the tenant's tables, and returns a data source that always leads to them. */
  private DataSource createTenant(AppendingService service, String database) {
    service.jdbc.execute("create schema " + tenant);
    String url = service.context.getEnvironment().getRequiredProperty("spring.datasource.url");
    DataSource ofTenant =
        new DriverManagerDataSource(url) {
          @Override
          public Connection getConnection() throws SQLException {
            Connection connection = super.getConnection();
            try (Statement statement = connection.createStatement()) {
              statement.execute(selectCommand(database) + tenant);
            }
            return connection;
          }
        };
    JdbcSchema.of(ofTenant).create();
    return ofTenant;
  }

  private static String checkedHealth(AppendingService service) {
    service.context.getBean(JdbcOutbox.class).watchTables().checkAndLogMissingRelays();
    return ServiceHealthAggregator.of(service.context.getBean(MessagingComponents.class))
        .toString();
  }

  @ParameterizedTest
  @CsvSource({
    "PostgreSQL, one",
    "PostgreSQL, unkeyed list",
    "PostgreSQL, scheduled",
    "MariaDB, one"
  })
  void aSingleStrandedAppendAmongOthersIsReported(String database, String kind) {
    AppendingService.run(
        AppendingService.shopOn(database).property("bowline.outbox.scheduling", "true"),
        service -> {
          createTenant(service, database);
          AppendingService.commit(service.jpaBean, () -> service.outbox.append(ORDER));
          assertThat(checkedHealth(service)).doesNotContain("outbox tables");

          appendAsTenant(
              service,
              database,
              () -> {
                switch (kind) {
                  case "one" -> service.outbox.append(ORDER);
                  case "scheduled" -> service.outbox.schedule(ORDER, Instant.EPOCH);
                  default -> service.outbox.append(Collections.nCopies(2, Message.to(Shop.TOPIC)));
                }
              });
          AppendingService.commit(service.jpaBean, () -> service.outbox.append(ORDER));

          assertThat(checkedHealth(service))
              .contains("level=DEGRADED", "schema " + tenant, "BowlineDatabases")
              .doesNotContain("user=");
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"PostgreSQL", "MariaDB"})
  void aTableWithARelayOfItsOwnIsNotReported(String database) {
    AppendingService.run(
        AppendingService.shopOn(database),
        service -> {
          JdbcOutbox ofTenant =
              JdbcOutbox.in(createTenant(service, database), "trades").keySequences("shop");
          try (OutboxRelay relay =
              OutboxRelay.of(ofTenant, service.context.getBean(Bowline.class).producer("shop"))
                  .start()) {
            Patience.until("the relay has lanes", () -> relay.lanes() > 0);
            appendAsTenant(service, database, () -> service.outbox.append(ORDER));
            assertThat(checkedHealth(service)).doesNotContain("outbox tables");
          }
        });
  }
}
