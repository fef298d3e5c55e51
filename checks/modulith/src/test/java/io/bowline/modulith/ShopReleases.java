// SPDX-License-Identifier: Apache-2.0
package io.bowline.modulith;

import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.ObjIntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Deploys the two releases of the shop on one database, and places orders in them. */
final class ShopReleases implements AutoCloseable {
  /** Who orders from each running instance before, during and after the deployment. */
  static final List<String> CUSTOMERS = List.of("anna", "ben", "cleo", "anna", "ben", "anna");

  private final String broker;
  private final String brokerProperty;
  private final String database;
  private final JdbcTemplate jdbc;
  private final List<ConfigurableApplicationContext> instances = new ArrayList<>();
  private int lastOrder;

  /**
   * @param broker {@code kafka} or {@code rabbitmq}
   * @param brokerProperty Spring Boot's property with its address
   */
  ShopReleases(String broker, String brokerProperty) {
    this.broker = broker;
    this.brokerProperty = brokerProperty;
    String name = "modulith_" + UUID.randomUUID().toString().replace("-", "");
    String server = Servers.postgres().address();
    new JdbcTemplate(new DriverManagerDataSource(server)).execute("create database " + name);
    this.database = server.replaceFirst("(:\\d+/)\\w*", "$1" + name);
    this.jdbc = new JdbcTemplate(new DriverManagerDataSource(database));
  }

  /**
   * Replaces the release with Modulith by the one with Bowline, in a rolling deployment.
   *
   * @return the ids of all orders, ascending
   */
  List<Integer> moveToBowline() {
    ConfigurableApplicationContext old = startWithModulith();
    placeOrders(old);

    ConfigurableApplicationContext moved = startWithBowline();
    placeOrders(old, moved);
    awaitCompletedPublications();
    old.close();

    placeOrders(moved);
    awaitCompletedPublications();
    return IntStream.rangeClosed(1, lastOrder).boxed().toList();
  }

  private ConfigurableApplicationContext startWithModulith() {
    return start(io.bowline.modulith.before.Shop.class, "io\\.bowline\\..*");
  }

  private ConfigurableApplicationContext startWithBowline() {
    return start(
        io.bowline.modulith.after.Shop.class,
        "",
        "bowline.ported=true",
        "bowline.outbox.name=shop",
        "bowline.outbox.parallel-keys=true",
        "spring.flyway.locations=classpath:db/migration,classpath:bowline/tables/{vendor}");
  }

  /** The releases and the brokers share a class path, so each leaves out what it would not have. */
  private ConfigurableApplicationContext start(Class<?> shop, String absent, String... properties) {
    String otherBroker = broker.equals("kafka") ? ".*\\.(amqp|rabbitmq)\\..*" : ".*\\.kafka\\..*";
    String excluded =
        ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
            // Modulith's converter for RabbitMQ needs an older Boot, so the shop has its own.
            .filter(
                name -> name.matches(String.join("|", absent, otherBroker, ".*RabbitJackson.*")))
            .collect(Collectors.joining(","));
    ConfigurableApplicationContext instance =
        new SpringApplicationBuilder(shop)
            .bannerMode(Banner.Mode.OFF)
            .properties(
                "spring.application.name=shop",
                "spring.autoconfigure.exclude=" + excluded,
                "spring.datasource.url=" + database,
                "spring.modulith.runtime.flyway-enabled=true",
                "logging.level.root=warn",
                "bowline.connect-timeout=" + Patience.connect(),
                "broker=" + broker,
                brokerProperty)
            .properties(properties)
            .run();
    instances.add(instance);
    return instance;
  }

  @SuppressWarnings("unchecked") // each release has its own class
  private void placeOrders(ConfigurableApplicationContext... running) {
    for (String customer : CUSTOMERS) {
      for (ConfigurableApplicationContext instance : running) {
        ((ObjIntConsumer<String>) instance.getBean("orders")).accept(customer, ++lastOrder);
      }
    }
  }

  private void awaitCompletedPublications() {
    String open = "select listener_id from event_publication where completion_date is null";
    Patience.until(
        "no publication is open",
        () -> jdbc.queryForList(open).isEmpty(),
        () -> jdbc.queryForList(open));
  }

  /** The orders for which the listener within the shop has not run exactly once. */
  List<?> ordersWithoutOneMail() {
    return jdbc.queryForList("select * from orders where mails <> 1");
  }

  @Override
  public void close() {
    instances.forEach(ConfigurableApplicationContext::close);
  }
}
