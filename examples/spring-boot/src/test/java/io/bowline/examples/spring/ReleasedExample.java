// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static io.bowline.examples.spring.ReleasedService.released;
import static io.bowline.examples.spring.ReleasedService.requireStep;
import static java.util.stream.Collectors.joining;

import io.bowline.jdbc.JdbcSchema;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * The last release's Spring example, with its recommended configuration and its copies of the
 * scripts. Flyway owns the database, and the service has only the rights that the manual grants.
 */
final class ReleasedExample implements ReleasedService {
  private static final String MAIN = "examples/spring-boot/src/main/";
  private static final String SCRIPTS = "db/vendor/postgresql/";
  private static final String GRANTS = SCRIPTS + "afterMigrate.sql";
  private static final List<String> COPIES = List.of("R__bowline.sql", "R__bowline_resend.sql");

  private static final String OWN_GRANTS =
      """
      grant select, insert, update on customer, product, invoice to shop;
      grant usage on sequence invoice_id to shop;
      """;

  private final Project project;
  private final String database;
  private final String profile;

  ReleasedExample(Project project, String database, String profile) {
    this.project = project;
    this.database = database;
    this.profile = profile;
  }

  @Override
  public void install() throws IOException {
    project.copy(released(MAIN + "java"), "");
    project.copy(released(MAIN + "resources"), "");
    project.write(
        "db/migration/V2__customers.sql",
        SteadyOrders.CUSTOMERS.stream()
            .map(name -> "('" + name + "', '', 0)")
            .collect(joining(", ", "insert into customer values ", "")));
    project.write(
        GRANTS,
        OWN_GRANTS
            + Manual.sql(Files.readString(released("docs/operation/stores.md")), "grant")
            + "\ngrant select, insert, update, delete"
            + " on bowline_retry_lane, bowline_retry_key, bowline_retry_message to shop;");
    new JdbcTemplate(new DriverManagerDataSource(database)).execute("create user shop");
  }

  @Override
  public void prepareUpgrade() throws IOException {
    requireStep("delete your copies `R__bowline.sql` and `R__bowline_resend.sql`");
    for (String copy : COPIES) {
      project.delete(SCRIPTS + copy);
    }
    requireStep("add [the jar's location]");
    project.replace("application.yaml", "{vendor}", "{vendor},classpath:bowline/flyway/{vendor}");
    requireStep("`afterMigrate.sql`");
    project.write(GRANTS, OWN_GRANTS + String.join("\n", JdbcSchema.grants().forService("shop")));
  }

  @Override
  public void prepareWayBack() throws IOException {
    requireStep("Restore the Flyway copies");
    for (String copy : COPIES) {
      project.copy(released(MAIN + "resources/" + SCRIPTS + copy), SCRIPTS + copy);
    }
  }

  @Override
  public String mainClass() {
    return BeanShop.class.getName();
  }

  @Override
  public String databaseAddress() {
    return Operator.as("shop", database);
  }

  @Override
  public List<String> arguments() {
    return List.of("--spring.profiles.active=" + profile, "--spring.flyway.url=" + database);
  }

  @Override
  public String ordersQuery() {
    return "select concat(name, ':', n) from customer, generate_series(1, orders) n"
        + " order by name, n";
  }

  @Override
  public String invoicesQuery() {
    return "select concat(customer, ':', order_number) from invoice order by customer, id";
  }
}
