// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.spring;

import static io.bowline.examples.spring.ReleasedService.released;
import static io.bowline.examples.spring.ReleasedService.requireStep;
import static java.util.stream.Collectors.joining;

import io.bowline.jdbc.JdbcSchema;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * The last release's Spring example, with its recommended configuration. Flyway owns the database,
 * and the service has only the rights that the last release grants.
 */
final class ReleasedExample implements ReleasedService {
  private static final String MAIN = "examples/spring-boot/src/main/";
  private static final String OWN_GRANTS =
      """
      select pg_advisory_xact_lock(hashtext('afterMigrate'));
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
    project.write("db/migration/afterMigrate.sql", OWN_GRANTS + readReleasedGrants());
    new JdbcTemplate(new DriverManagerDataSource(database)).execute("create user shop");
  }

  /** What the last release's {@code bowline tables grants --service shop} prints. */
  private static String readReleasedGrants() throws IOException {
    List<URL> libraries = new ArrayList<>();
    for (String library : Libraries.ofLastRelease()) {
      libraries.add(Path.of(library).toUri().toURL());
    }
    try (var release =
        new URLClassLoader(libraries.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Object grants =
          release
              .loadClass(JdbcSchema.class.getName())
              .getMethod("grants", String[].class)
              .invoke(null, (Object) new String[0]);
      Method forService = grants.getClass().getMethod("forService", String.class);
      List<?> statements = (List<?>) forService.invoke(grants, "shop");
      return statements.stream().map(String::valueOf).collect(joining("\n"));
    } catch (ReflectiveOperationException failure) {
      throw new LinkageError("The last release prints its grants in another way", failure);
    }
  }

  @Override
  public void prepareUpgrade() {
    requireStep("take the scripts [from the jar]");
    requireStep("the grants stay as they are");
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
