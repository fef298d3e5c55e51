// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.jdbc.JdbcOutbox;
import io.bowline.jdbc.JdbcSchema;
import io.bowline.message.Message;
import io.bowline.spring.BowlineListener;
import io.bowline.spring.TransactionalOutbox;
import io.bowline.testkit.Patience;
import io.bowline.testkit.servers.Servers;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the recipes of {@code stores.md} for a schema of one's own, and the mistakes near them. */
@ExtendWith(OutputCaptureExtension.class)
final class OwnSchemaIT {
  private static final String SAMPLE_ADDRESS = "jdbc:postgresql://db/shop?";
  private static final String HIDES = " hides ";

  private static final String ALL_IN_ONE_SCHEMA =
      """
      spring.datasource.url=jdbc:postgresql://db/shop?currentSchema=shop
      spring.flyway.default-schema=shop
      """;

  private static final String PATH_OF_ONE_SCHEMA =
      """
      alter role shop set search_path = shop;
      """;

  private static final String BOWLINE_APART =
      """
      spring.datasource.url=jdbc:postgresql://db/shop?currentSchema=public,messaging
      """;

  private static final String SCRIPT_PREFIX =
      """
      create schema if not exists messaging;
      set local search_path = messaging;
      """;

  private final String name = "shop-" + UUID.randomUUID();
  private final String address = createDatabase(name.replace('-', '_'));
  private final JdbcTemplate sql = new JdbcTemplate(new DriverManagerDataSource(address));
  private final Path migrations;

  @Entity(name = "bill")
  static class Bill {
    @Id String id = "";
  }

  @EnableAutoConfiguration
  static class Service {
    private final EntityManager entities;

    Service(EntityManager entities) {
      this.entities = entities;
    }

    @BowlineListener(topic = "orders", group = "billing", inbox = true)
    public void bill(String order) {
      Bill bill = new Bill();
      bill.id = order;
      entities.persist(bill);
    }
  }

  OwnSchemaIT(@TempDir Path migrations) {
    this.migrations = migrations;
  }

  private static String createDatabase(String name) {
    String server = Servers.postgres().address();
    new JdbcTemplate(new DriverManagerDataSource(server)).execute("create database " + name);
    return withDatabase(server, name);
  }

  private static String withDatabase(String server, String name) {
    return server.replaceFirst("(:\\d+/)\\w*", "$1" + name);
  }

  private void writeMigrations(String prefix) throws IOException {
    Files.writeString(
        migrations.resolve("V1__shop.sql"), "create table bill (id varchar(255) primary key)");
    Files.writeString(
        migrations.resolve("R__bowline_schema.sql"),
        prefix + new ClassPathResource("bowline/schema-postgresql.sql").getContentAsString(UTF_8));
  }

  private ConfigurableApplicationContext start(String properties, String... more) {
    Stream<String> common =
        Stream.of(
            "spring.config.name=none",
            "spring.application.name=shop",
            "spring.flyway.url=" + address,
            "spring.flyway.locations=filesystem:" + migrations,
            "spring.jpa.hibernate.ddl-auto=validate",
            "bowline.address=memory://" + name,
            "bowline.outbox.name=shop",
            "bowline.outbox.keep-sent=1d");
    return new SpringApplicationBuilder(Service.class)
        .web(WebApplicationType.NONE)
        .run(
            Stream.of(common, properties.lines(), Stream.of(more))
                .flatMap(lines -> lines)
                .map(line -> "--" + line.replace(SAMPLE_ADDRESS, address + "&"))
                .toArray(String[]::new));
  }

  private void assertBillsAnOrder(String properties, String schemaOfBills, String order) {
    try (var service = start(properties)) {
      append(service, order);
      awaitBill(schemaOfBills, order);
    }
  }

  private static void append(ConfigurableApplicationContext service, String order) {
    TransactionalOutbox outbox = service.getBean(TransactionalOutbox.class);
    Message message = Message.to("orders").key("anna").id(order).text(order);
    service.getBean(TransactionTemplate.class).executeWithoutResult(_ -> outbox.append(message));
  }

  private void awaitBill(String schema, String order) {
    String bills = "select id from " + schema + ".bill";
    Patience.until(
        order + " is billed", () -> sql.queryForList(bills, String.class).contains(order));
  }

  private List<String> schemasWithBowlinesTables() {
    return sql.queryForList(
        "select distinct schemaname from pg_tables where tablename like 'bowline%' order by 1",
        String.class);
  }

  @Test
  void allTablesCanLieInOneSchema(CapturedOutput log) throws IOException {
    writeMigrations("");
    String role =
        sql.queryForObject(
            "select current_user || ' in database ' || current_database()", String.class);
    sql.execute(PATH_OF_ONE_SCHEMA.replace("role shop", "role " + role));
    assertBillsAnOrder(
        "spring.datasource.url=" + address + "\nspring.flyway.default-schema=shop",
        "shop",
        "first");
    assertEquals(List.of("shop"), schemasWithBowlinesTables());

    // The tables of another service, which are not on the search path, hide nothing.
    JdbcSchema.of(new DriverManagerDataSource(address + "&currentSchema=public")).create();
    start(ALL_IN_ONE_SCHEMA, "bowline.create-tables=always").close();
    assertEquals(List.of(), linesWith(log, HIDES));
  }

  @Test
  void bowlinesTablesCanLieApartFromThoseOfTheService(CapturedOutput log) throws IOException {
    writeMigrations(SCRIPT_PREFIX);
    assertBillsAnOrder(BOWLINE_APART, "public", "first");
    writeMigrations(SCRIPT_PREFIX + "-- as after an upgrade\n");
    assertBillsAnOrder(BOWLINE_APART, "public", "second");

    assertEquals(List.of("messaging"), schemasWithBowlinesTables());
    assertEquals(List.of(), linesWith(log, HIDES));
  }

  @Test
  void theErrorNamesTheSchemaThatHasTheTablesBeforeAnyOtherCure(CapturedOutput log)
      throws IOException {
    writeMigrations("");
    start(
            "spring.datasource.url=" + address,
            "spring.flyway.default-schema=shop",
            "spring.jpa.properties.hibernate.default_schema=shop")
        .close();
    String warning = linesWith(log, "lacks Bowline's tables").get(0);
    assertTrue(warning.matches(".*in schema shop.*search_path.*create-tables.*"), warning);

    String error = errorOfOutboxAt(address);
    assertTrue(error.matches("(?s).*in schema shop.*search_path.*create\\(\\).*"), error);
  }

  @Test
  void theErrorNamesTheSchemaOnMariaDbAndH2Too() {
    String schema = "a_" + name.replace('-', '_'); // the error names the first few
    String mariaDb = Servers.mariaDb().address();
    String h2 = "jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1";
    new JdbcTemplate(new DriverManagerDataSource(mariaDb))
        .batchUpdate("create schema " + schema, "create schema empty_" + schema);
    new JdbcTemplate(new DriverManagerDataSource(h2)).execute("create schema " + schema);

    assertErrorNames(
        schema, withDatabase(mariaDb, schema), withDatabase(mariaDb, "empty_" + schema));
    assertErrorNames(schema.toUpperCase(Locale.ROOT), h2 + ";SCHEMA=" + schema, h2);
  }

  private static void assertErrorNames(String schema, String rightAddress, String wrongAddress) {
    JdbcSchema.of(new DriverManagerDataSource(rightAddress)).only("outbox").create();
    String error = errorOfOutboxAt(wrongAddress);
    assertTrue(error.contains(schema + ".") || error.contains(schema + ","), error);
    assertTrue(error.contains("do not create a second one"), error);
    assertEquals(
        0, JdbcOutbox.in(new DriverManagerDataSource(rightAddress), "shop").pending().rows());
  }

  private static String errorOfOutboxAt(String address) {
    JdbcOutbox outbox = JdbcOutbox.in(new DriverManagerDataSource(address), "shop");
    return String.valueOf(assertThrows(RuntimeException.class, outbox::pending).getMessage());
  }

  @Test
  void tablesThatHideOthersAreLoggedOnceWhenTheyAreCreated(CapturedOutput log) throws IOException {
    writeMigrations(SCRIPT_PREFIX);
    start(BOWLINE_APART, "bowline.create-tables=always").close();

    List<String> warnings = linesWith(log, HIDES);
    assertEquals(1, warnings.size(), warnings::toString);
    assertTrue(
        warnings.getFirst().matches(".*schema public hides .*schema messaging.*bowline_outbox.*"),
        warnings::toString);
  }

  @Test
  void theRemedyForHiddenTablesSendsTheirMessagesAndKeepsTheInbox() throws IOException {
    writeMigrations(SCRIPT_PREFIX);
    try (var service = start(BOWLINE_APART, "bowline.outbox.relay.enabled=false")) {
      append(service, "waiting");
    }
    assertBillsAnOrder(BOWLINE_APART + "bowline.create-tables=always", "public", "meanwhile");
    sql.update("delete from bill"); // so that a second effect would be seen

    sql.update("insert into messaging.bowline_inbox select * from public.bowline_inbox");
    sql.queryForList(
            "select tablename from pg_tables where schemaname = 'public' and tablename ~"
                + " '^bowline_'",
            String.class)
        .forEach(table -> sql.execute("drop table public." + table));

    try (var service = start(BOWLINE_APART)) {
      append(service, "meanwhile");
      append(service, "last");
      awaitBill("public", "last");
    }
    assertEquals(
        List.of("last", "waiting"),
        sql.queryForList("select id from bill order by id", String.class));
  }

  @Test
  void plainJavaIsWarnedOfThemToo(CapturedOutput log) throws IOException {
    writeMigrations(SCRIPT_PREFIX);
    start(BOWLINE_APART).close();
    JdbcSchema.of(new DriverManagerDataSource(address + "&currentSchema=public,messaging"))
        .create();
    assertEquals(1, linesWith(log, HIDES).size());
  }

  @Test
  void soIsAStartThatCreatesNothing(CapturedOutput log) throws IOException {
    writeMigrations(SCRIPT_PREFIX);
    start(BOWLINE_APART).close();
    sql.execute("create table bowline_inbox (like messaging.bowline_inbox including all)");
    start(BOWLINE_APART).close();
    assertEquals(1, linesWith(log, HIDES).size());
  }

  private static List<String> linesWith(CapturedOutput log, String text) {
    return log.getAll().lines().filter(line -> line.contains(text)).toList();
  }
}
