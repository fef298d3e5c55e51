// SPDX-License-Identifier: Apache-2.0
package io.bowline.examples.flyway;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.bowline.jdbc.JdbcInbox;
import io.bowline.message.Received;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A team replaces its copies of the scripts of 1.10.0 by the jar's location. */
final class FlywayUpgradeIT {
  @ParameterizedTest
  @ValueSource(strings = {"postgresql", "mariadb"})
  void theHistoryStaysValidAndTheRowsStay(String vendor, @TempDir Path copies) throws Exception {
    DataSource database = new DriverManagerDataSource(Databases.create(vendor));
    JdbcTemplate sql = new JdbcTemplate(database);
    copyReleasedScripts(vendor, copies);
    migrate(database, "filesystem:" + copies);
    sql.update(
        "insert into bowline_inbox values (?, ?, 'orders', 'billing', 'old', 1)",
        new byte[16],
        new byte[16]);

    migrate(database, "classpath:bowline/flyway/" + vendor);

    AtomicInteger calls = new AtomicInteger();
    try (JdbcInbox inbox = JdbcInbox.in(database, "billing").purgeByHand().open()) {
      inbox
          .handler((_, _) -> calls.incrementAndGet())
          .handle(
              Received.of(
                  new Received.Origin("orders", 0, "0", "new"), null, Map.of(), new byte[0]));
    }
    assertEquals(1, calls.get());
    assertEquals(
        List.of("new", "old"),
        sql.queryForList("select message_id from bowline_inbox order by 1", String.class));
    assertEquals(
        List.of(), sql.queryForList("select 1 from bowline_retry_key, bowline_outbox_scheduled"));
  }

  private static void copyReleasedScripts(String vendor, Path folder) throws IOException {
    for (String name : List.of("R__bowline.sql", "R__bowline_resend.sql")) {
      Files.write(
          folder.resolve(name),
          new ClassPathResource("released/" + vendor + "/" + name).getContentAsByteArray());
    }
  }

  /** It validates first, as at a service's start. */
  private static void migrate(DataSource database, String location) {
    Flyway.configure()
        .dataSource(database)
        .locations(location)
        .failOnMissingLocations(true)
        .load()
        .migrate();
  }
}
