// SPDX-License-Identifier: Apache-2.0
package io.bowline.spring.outbox;

import static io.bowline.spring.outbox.AppendingService.commit;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcSchema;
import io.bowline.spring.Shop;
import io.bowline.spring.database.JpaServiceIT;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Appends of a service that uses several databases. */
final class RoutedAppendsIT {
  private static final ScopedValue<DataSource> TARGET = ScopedValue.newInstance();

  /** Routes as a library does, without Spring's class for that. */
  static class Routing {
    @Bean
    DataSource dataSource(Environment environment) {
      DataSource usual =
          new DriverManagerDataSource(environment.getRequiredProperty("spring.datasource.url"));
      return new DelegatingDataSource(usual) {
        @Override
        public Connection getConnection() throws SQLException {
          return TARGET.orElse(usual).getConnection();
        }
      };
    }
  }

  @Test
  void anAppendIsRefusedWhereNoRelayHasEverRun() {
    DataSource second = new DriverManagerDataSource(JpaServiceIT.emptySchema("MariaDB"));
    JdbcSchema.of(second).create();
    AppendingService.run(
        AppendingService.shopOn("MariaDB").with(Routing.class),
        service -> {
          Runnable order = () -> commit(service.jdbcBean, () -> service.append("anna", 1));
          assertThatThrownBy(() -> ScopedValue.where(TARGET, second).run(order))
              .hasMessageContaining("BowlineDatabases");
          assertEquals(
              List.of(), new JdbcTemplate(second).queryForList("select id from bowline_outbox"));

          order.run();
          assertEquals(List.of(1L), service.awaitSent());
        });
  }

  private static PlatformTransactionManager managerOfOtherDatabase(AppendingService service) {
    var manager =
        new DataSourceTransactionManager(
            new DriverManagerDataSource(JpaServiceIT.emptySchema("H2")));
    service.context.getAutowireCapableBeanFactory().initializeBean(manager, "other");
    return manager;
  }

  @Test
  void anAppendStaysInItsTransactionWhileOneOfAnotherDatabaseIsOpen() {
    AppendingService.run(
        AppendingService.shopOn("PostgreSQL"),
        service -> {
          TransactionTemplate other = new TransactionTemplate(managerOfOtherDatabase(service));
          commit(
              service.ofLibrary,
              () ->
                  other.executeWithoutResult(status -> {
                    service.append("anna", 1);
                    status.setRollbackOnly();
                  }));
          assertEquals(List.of(1L), service.awaitSent());
        });
  }

  @Test
  void onlyTheTimeoutOfItsOwnTransactionRefusesAnAppend() {
    AppendingService.run(
        AppendingService.shopOn("PostgreSQL"),
        service -> {
          PlatformTransactionManager other = managerOfOtherDatabase(service);
          runAfterTimeout(other, () -> commit(service.ofLibrary, () -> service.append("anna", 1)));
          Runnable insideOther = () -> commit(other, () -> service.appendDirectly("anna", 2));
          assertThatThrownBy(() -> runAfterTimeout(service.ofLibrary, insideOther))
              .hasStackTraceContaining("timeout of its transaction has passed");
          assertEquals(List.of(1L), service.awaitSent());
        });
  }

  private static void runAfterTimeout(PlatformTransactionManager manager, Runnable work) {
    TransactionTemplate expired = new TransactionTemplate(manager);
    expired.setTimeout(0);
    expired.executeWithoutResult(_ -> work.run());
  }

  /** A login that may only read stands in for the replica. */
  static class WithReplica {
    @Bean
    DataSource dataSource(Environment environment) {
      String url = environment.getRequiredProperty("spring.datasource.url");
      DataSource primary = new DriverManagerDataSource(url);
      String reader = "reader_" + Long.toHexString(url.hashCode());
      new JdbcTemplate(primary)
          .execute("create role " + reader + " login in role pg_read_all_data");
      var database = new LazyConnectionDataSourceProxy(primary);
      database.setReadOnlyDataSource(
          new DriverManagerDataSource(url.replace("user=postgres", "user=" + reader)));
      return database;
    }
  }

  @Test
  void anAppendAfterAReadOnAReplicaGoesToThePrimary() {
    Shop shop = AppendingService.shopOn("PostgreSQL").with(WithReplica.class);
    AppendingService.run(
        shop,
        service -> {
          TransactionTemplate reading = new TransactionTemplate(service.jdbcBean);
          reading.setReadOnly(true);
          reading.executeWithoutResult(_ -> {
            service.stored();
            TransactionSynchronizationManager.registerSynchronization(
                new TransactionSynchronization() {
                  @Override
                  public void afterCompletion(int outcome) {
                    service.append("anna", 1);
                  }
                });
          });
          assertEquals(List.of(1L), service.awaitSent());
        });
  }
}
