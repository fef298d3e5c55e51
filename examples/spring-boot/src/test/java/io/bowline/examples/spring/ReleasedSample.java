// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static io.bowline.examples.spring.ReleasedService.released;
import static io.bowline.examples.spring.ReleasedService.requireStep;

import java.io.IOException;
import java.util.List;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * The Spring service in the last release's README, with Bowline's defaults. It gets a route for
 * orders, and Actuator. Its entities record no customer and no order, so the defaults of further
 * columns do that.
 */
final class ReleasedSample implements ReleasedService {
  private static final String LOGINS =
      "examples/spring-boot/src/main/java/io/bowline/examples/spring/Logins.java";

  /** The lock makes the numbers of a customer's purchases follow their commits. */
  private static final String ROUTE =
      """
      package shop;

      import org.springframework.jdbc.core.JdbcTemplate;
      import org.springframework.transaction.annotation.Transactional;
      import org.springframework.web.bind.annotation.*;

      @RestController
      class Orders {
        private final Shop shop;
        private final JdbcTemplate sql;

        Orders(Shop shop, JdbcTemplate sql) {
          this.shop = shop;
          this.sql = sql;
        }

        @Transactional
        @PostMapping("/customers/{name}/orders")
        public void place(@PathVariable String name) {
          sql.queryForList(
              "select set_config('shop.customer', ?, true), pg_advisory_xact_lock(hashtext(?))",
              name, name);
          shop.place(name);
        }
      }
      """;

  private final Project project;
  private final String database;
  private final String broker;

  ReleasedSample(Project project, String database, String broker) {
    this.project = project;
    this.database = database;
    this.broker = broker;
  }

  @Override
  public void install() throws IOException {
    project.addSampleOf(released("README.md"), broker, database);
    project.write("Orders.java", ROUTE);
    project.copy(released(LOGINS), "Logins.java");
    project.replace("Logins.java", "package io.bowline.examples.spring", "package shop");
    new JdbcTemplate(new DriverManagerDataSource(database))
        .batchUpdate(
            "create table purchase (id bigint primary key, number bigserial,"
                + " customer text default nullif(current_setting('shop.customer', true), ''))",
            "create table invoice (id bigint primary key, number bigserial, purchase_id bigint)");
  }

  @Override
  public void prepareUpgrade() {
    requireStep("`bowline.create-tables=always`");
  }

  @Override
  public String mainClass() {
    return "shop.Shop";
  }

  @Override
  public String databaseAddress() {
    return database;
  }

  @Override
  public List<String> arguments() {
    return List.of(
        "--spring.flyway.enabled=false",
        "--management.endpoints.web.exposure.include=health,prometheus",
        "--management.endpoint.health.show-details=always");
  }

  @Override
  public String ordersQuery() {
    return "select concat(customer, ':', id) from purchase order by customer, number";
  }

  @Override
  public String invoicesQuery() {
    return "select concat(customer, ':', purchase_id) from invoice"
        + " left join purchase on purchase.id = purchase_id order by customer, invoice.number";
  }
}
